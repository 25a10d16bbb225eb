# Collects logins and sudo commands from hosts for `cavra host audit`. It makes no changes. The SSH user must be able to read the system log, which
# requires the group adm on Debian and Ubuntu, or systemd-journal on Red Hat.
# The query for logins omits --system, because a persistent journal stores each user's sudo commands in that user's own file.
runbook_id: rb-host-logins
title: Collect host login records
owner: security
match: {ticket_prefix: "AUDIT-"}
environments: [dev, staging, prod]
inputs:
  - {name: hosts, type: hosts, default: all, description: "Host names (web-1, web-2) or labels (role=web)"}
  - {name: days, type: integer, default: 2, pattern: "[1-9][0-9]{0,2}", description: Number of days to include}

hosts: "{{inputs.hosts}}"
rollout: {at_once: 20, stop_after: 100}

steps:
  - name: Read the system log
    command: |
      newest=$(journalctl --system --quiet --no-pager --output=short-iso --utc --lines=1 2>/dev/null) || newest=
      if [ -n "$newest" ]; then
        # The first and the last line say how far the log reaches.
        journalctl --system --quiet --no-pager --output=short-iso --utc 2>/dev/null | head -n 1
        journalctl --quiet --no-pager --output=short-iso --utc --since="{{inputs.days}} days ago" \
          --identifier=sshd --identifier=sshd-session --identifier=dropbear --identifier=sudo --identifier=sudo-rs --identifier=login
        echo "$newest"
        exit 0
      fi
      read=
      for log in /var/log/auth.log* /var/log/secure*; do
        if [ -r "$log" ]; then
          read=yes
          zgrep -a -h -E 'sshd|dropbear|sudo|login|session (opened|closed)|CRON|crond' "$log" || [ $? -eq 1 ]
        elif [ -e "$log" ]; then
          echo "unreadable log file: $log"
        fi
      done
      if [ -z "$read" ]; then echo "this account may read no log of logins: neither the journal nor a file" >&2; exit 1; fi
    timeout: 5m
    idempotent: true
