# Runs the first checks that an on-call engineer would run, on the worker's machine. It makes no changes and also works on machines without systemd.
runbook_id: rb-host-health
title: "Check host health: disks, load, memory, failed units and logs"
owner: operations
match: {ticket_prefix: "HOST-"}
environments: [dev, staging, prod]

steps:
  - name: Show disk usage
    connector: host
    command: df -hP -x tmpfs -x devtmpfs -x squashfs -x overlay
    idempotent: true

  - name: Show load, memory and top processes
    connector: host
    command: |
      uptime
      free -h
      ps -eo pid,pcpu,pmem,etime,comm --sort=-pcpu | head -n 11
    idempotent: true

  - name: List failed units
    connector: host
    command: systemctl list-units --failed --no-pager 2>/dev/null || echo "this machine has no service manager to ask"
    idempotent: true

  - name: Show recent logs
    connector: host
    command: |
      lines=$(journalctl --quiet -n 20 --no-pager -o short-iso 2>/dev/null) || lines=
      if [ -n "$lines" ]; then
        echo "$lines"
      else
        for log in /var/log/syslog /var/log/messages $(ls -t /var/log/*.log); do
          if [ -r "$log" ]; then echo "== $log"; tail -n 20 "$log"; break; fi
        done
      fi
    idempotent: true
