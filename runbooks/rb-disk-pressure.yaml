# Frees space on a volume that is filling up. The runbook creates its own scratch volume in /work, the run's private directory, so it is safe to run
# anywhere. To use the same steps on a real volume, list its path in `writable`.
runbook_id: rb-disk-pressure
title: Free space on a full volume
description: |
  Creates a scratch volume with log files, finds the largest files and compresses rotated logs. After approval, it also empties a debug dump.
owner: sre
match: {ticket_prefix: "DISK-", service: storage}
environments: [dev, staging]
inputs:
  - name: limit_kib
    type: integer
    default: 4096
    pattern: "[1-9][0-9]{2,5}"
    description: Usage in KiB above which the volume counts as full.
worker_requirements: {capabilities: [shell], network_segment: any}

prechecks:
  - name: Create the scratch volume
    auto_approve_threshold: 0 # The step affects only sample data, so it needs no approval outside prod.
    command: |
      set -eu
      mkdir -p volume/log
      seq 1 200000 > volume/log/app.log.2
      seq 200001 400000 > volume/log/app.log.1
      seq 400001 401000 > volume/log/app.log
      seq 1 350000 > volume/debug.dump
      echo "made $(du -sk volume | cut -f 1) KiB in $(find volume -type f | wc -l) files"
    timeout: 30s
    idempotent: true
    expect: {exit_code: 0, stdout_matches: "made [0-9]+ KiB in 4 files"}

  - name: Check disk usage
    command: |
      set -eu
      used=$(du -sk volume | cut -f 1)
      df -h /work
      echo "used $used KiB of {{inputs.limit_kib}} KiB"
      # Nothing to do is a finding too: then the run stops here.
      test "$used" -gt {{inputs.limit_kib}} && echo "pressure: over the limit"
    idempotent: true
    expect: {exit_code: 0, stdout_matches: "over the limit"}

steps:
  - name: Find the largest files
    command: find volume -type f -printf '%s %p\n' | sort -rn | head -n 5
    idempotent: true
    expect: {exit_code: 0, stdout_matches: "debug.dump"}

  - name: Compress rotated logs
    auto_approve_threshold: 0
    command: |
      set -eu
      gzip -f volume/log/app.log.1 volume/log/app.log.2
      ls -l volume/log
    timeout: 60s
    blast_radius: low
    requires_rollback: true
    rollback:
      # Only files that were already compressed need to be restored.
      command: for file in volume/log/*.gz; do test ! -e "$file" || gunzip -f "$file"; done
      conditions: [failure, manual]
    expect: {exit_code: 0, stdout_matches: "app.log.1.gz"}

  # Critical steps always require approval. The dump is first copied outside the volume so that the step can be rolled back.
  - name: Empty the debug dump
    command: |
      set -eu
      cp volume/debug.dump kept.dump
      truncate -s 0 volume/debug.dump
      echo "debug.dump has $(stat -c %s volume/debug.dump) bytes, its copy $(stat -c %s kept.dump)"
    blast_radius: medium
    critical: true
    requires_rollback: true
    rollback:
      command: test ! -e kept.dump || cp kept.dump volume/debug.dump
      conditions: [failure, manual]
    expect: {exit_code: 0, stdout_matches: "debug.dump has 0 bytes"}

postchecks:
  - name: Verify disk usage
    command: |
      set -eu
      used=$(du -sk volume | cut -f 1)
      echo "used $used KiB of {{inputs.limit_kib}} KiB"
      test "$used" -le {{inputs.limit_kib}} && echo "pressure: gone"
    idempotent: true
    expect: {exit_code: 0, stdout_matches: "pressure: gone"}
