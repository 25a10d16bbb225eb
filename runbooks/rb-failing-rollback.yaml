# A drill that shows what happens when a change fails. The second step fails on purpose because it requires the old setting. The first step's
# rollback then restores that setting. The run finishes as failed, with the reason rolled_back.
runbook_id: rb-failing-rollback
title: "Drill: roll back a failed change"
owner: sre
match: {ticket_prefix: "DRILL-"}
environments: [dev, staging]
worker_requirements: {capabilities: [shell], network_segment: any}

prechecks:
  - name: Write the initial setting
    auto_approve_threshold: 0 # The step affects only sample data, so it needs no approval outside prod.
    command: echo "version=1" > setting && cat setting
    expect: {exit_code: 0, stdout_matches: "version=1"}

steps:
  - name: Change the setting
    auto_approve_threshold: 0
    command: echo "version=2" > setting && cat setting
    blast_radius: low
    requires_rollback: true
    rollback:
      command: echo "version=1" > setting && grep -x "version=1" setting
      conditions: [failure, manual]
    expect: {exit_code: 0, stdout_matches: "version=2"}

  - name: Start with the new setting (fails on purpose)
    command: |
      echo "starting with $(cat setting)"
      grep -q -x "version=1" setting || { echo "cannot read this version" >&2; exit 1; }
    blast_radius: low
    on_failure: rollback

postchecks:
  - name: Verify the change (never reached)
    command: grep -x "version=2" setting
