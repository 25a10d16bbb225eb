runbook_id: rb-new
title: Describe what this runbook does
owner: sre
environments: [dev, staging, prod]
inputs:
  - {name: path, required: true, pattern: "/[A-Za-z0-9/_-]+", description: Directory to work on}
prechecks:
  - {name: Check disk usage, command: [/usr/bin/df, -h, "{{inputs.path}}"], idempotent: true}
steps:
  - name: Make the change
    command: [/bin/echo, "changed {{inputs.path}}"]
    blast_radius: low
    rollback: {command: [/bin/echo, "rolled back"], conditions: [failure, manual]}
postchecks:
  - {name: Verify disk usage, command: [/usr/bin/df, -h, "{{inputs.path}}"], idempotent: true}
