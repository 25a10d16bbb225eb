runbook_id: rb-new
title: Describe what this runbook does
owner: sre
environments: [dev, staging, prod]
inputs:
  - {name: path, required: true, pattern: "/[A-Za-z0-9/_-]+", description: Directory to work on}
# You set confidence_score yourself (0 to 1). In dev and staging, 0.95 or higher can approve a step automatically.
prechecks:
  - {name: Check disk usage, command: [/usr/bin/df, -h, "{{inputs.path}}"], idempotent: true, confidence_score: 0.99}
steps:
  - name: Make the change
    command: [/bin/echo, "changed {{inputs.path}}"]
    blast_radius: low
    rollback: {command: [/bin/echo, "rolled back"], conditions: [failure, manual]}
postchecks:
  - {name: Verify disk usage, command: [/usr/bin/df, -h, "{{inputs.path}}"], idempotent: true, confidence_score: 0.99}
