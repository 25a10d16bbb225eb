runbook_id: rb-new-decision
title: Delete old files if there are any
owner: sre
environments: [dev, staging, prod]
prechecks:
  - name: Count old files
    id: count
    command: find /tmp -maxdepth 1 -mtime +7 | wc -l
    outputs: [{name: files, pattern: "([0-9]+)"}]
    idempotent: true
steps:
  # Requires approval. Skipped when no old files were found.
  - name: Delete old files
    when: int(steps.count.files) > 0
    command: [/bin/echo, "would delete {{steps.count.files}} files"]
    blast_radius: medium
    critical: true
    approval: {quorum: 1 of approver}
    irreversible: true
