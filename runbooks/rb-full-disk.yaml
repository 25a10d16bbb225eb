# Shows disk usage and compresses old logs in place. It needs no free space on the full disk, deletes nothing and can be rolled back.
# Try it on the demo hosts (`./cavra demo hosts`), where /data is full on web-3.
runbook_id: rb-full-disk
title: Free disk space by compressing old logs
owner: operations
match: {ticket_prefix: "VOLUME-"}
environments: [dev, staging, prod]
inputs:
  - {name: hosts, type: hosts, default: web-3, description: "Host names (web-3) or labels (role=web)"}
  - {name: folder, default: /data/logs, pattern: "/[A-Za-z0-9/._-]+", description: "Log directory. The newest log is not compressed."}

hosts: "{{inputs.hosts}}"

prechecks:
  - name: Check disk usage
    command: [df, -h, "{{inputs.folder}}"]
    lock: false
    idempotent: true

steps:
  # Each log is compressed to a temporary file on another disk, which then overwrites the original.
  - name: Compress old logs
    command: |
      set -eu
      cd {{inputs.folder}}
      new=$(mktemp)
      ls -t | grep -v '[.]gz$' | tail -n +2 | while read -r log; do
        gzip -c "$log" > "$new"
        cp "$new" "$log"
        mv "$log" "$log.gz"
      done
      df -h .
    blast_radius: medium
    timeout: 10m
    rollback:
      command: |
        set -eu
        cd {{inputs.folder}}
        new=$(mktemp)
        for log in *.gz; do
          gzip -dc "$log" > "$new"
          cp "$new" "$log"
          mv "$log" "${log%.gz}"
        done
      conditions: [manual]

postchecks:
  - name: Verify that usage is below 90%
    command: test "$(df --output=pcent {{inputs.folder}} | tail -n 1 | tr -dc 0-9)" -lt 90
    lock: false
    idempotent: true
