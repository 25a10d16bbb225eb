# Lists failed systemd units on the worker's machine. If there are any, it shows the status and recent logs of the first one. It makes no changes.
runbook_id: rb-failed-units
title: Triage failed systemd units
owner: operations
match: {ticket_prefix: "UNIT-"}
environments: [dev, staging, prod]

steps:
  - name: Find failed units
    id: find
    connector: host
    command: |
      failed=$(systemctl list-units --failed --plain --no-legend 2>/dev/null) || echo "this machine has no service manager to ask"
      echo "failed: $(echo "$failed" | grep -c .)"
      echo "first: $(echo "$failed" | head -n 1 | cut -d ' ' -f 1)"
    outputs:
      - {name: count, pattern: '^failed: (\d+)'}
      - {name: unit, pattern: '^first: ([A-Za-z0-9@._-]*)'}
    idempotent: true

  - name: Show status and logs of the first failed unit
    when: int(steps.find.count) > 0
    connector: host
    command: |
      systemctl status --no-pager --lines 0 {{steps.find.unit}} || true
      journalctl --no-pager -o short-iso -n 40 -u {{steps.find.unit}}
    idempotent: true
