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
    command: [/bin/mkdir, reports]
    blast_radius: low
    rollback: {command: [/bin/rmdir, reports]} # On hosts and clusters, use "rollback: auto".
postchecks:
  - {name: Verify disk usage, command: [/usr/bin/df, -h, "{{inputs.path}}"], idempotent: true}
