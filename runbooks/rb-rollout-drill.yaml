# A drill for your team and your Cavra instance. It changes one host at a time, fails on purpose on one of them, and rolls back the changed hosts in
# reverse order. Each rollback prints one line and renames the test file to drill.rolled-back.
runbook_id: rb-rollout-drill
title: "Drill: roll back a partly completed rollout"
owner: operations
match: {ticket_prefix: "FLEET-"}
environments: [dev, staging]
inputs:
  - {name: hosts, type: hosts, default: all, description: "Host names (web-1, web-2) or labels (role=web), or all"}
  - {name: fails_on, default: web-2, pattern: "[A-Za-z0-9][A-Za-z0-9.-]*", description: "Host on which the step should fail"}

hosts: "{{inputs.hosts}}"
rollout: {at_once: 1, stop_after: 1}

steps:
  - name: Write a test file
    command: |
      set -eu
      date > drill
      test "$(hostname)" != {{inputs.fails_on}}
    rollback:
      command: mv drill drill.rolled-back && echo "taken back on $(hostname)"
      conditions: [failure, manual]
