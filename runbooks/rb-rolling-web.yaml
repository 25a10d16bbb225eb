# Restarts the web servers behind a load balancer, one at a time. Each server is removed from the load balancer, restarted, checked and added back
# before the next one starts. If a server fails, it and the earlier servers are rolled back in reverse order, and the remaining servers are not
# changed. On the demo hosts (`./cavra demo hosts`), the load balancer keeps one state file per server.
runbook_id: rb-rolling-web
title: Restart all web servers behind a load balancer
owner: operations
match: {ticket_prefix: "RW-"}
environments: [dev, staging, prod]
inputs:
  - {name: servers, type: hosts, default: role=web}
  - {name: balancer, type: hosts, default: role=lb}

prechecks:
  - name: Check the load balancer pool
    hosts: "{{inputs.balancer}}"
    command: [grep, -c, ready, -r, /etc/lb/backends]

steps:
  - name: Restart the web servers
    hosts: "{{inputs.servers}}"
    rollout: {at_once: 1}
    steps:
      - name: Remove from the load balancer
        hosts: "{{inputs.balancer}}"
        command: [sed, -i, s/ready/drained/, "/etc/lb/backends/{{host.name}}"]
        rollback: auto
      - name: Restart
        command: [service, web, restart]
        timeout: 1m
        rollback: auto
      - name: Check service status
        command: [service, web, status]
        retry: {max_attempts: 3, backoff: 2s}
        on_failure: rollback
      - name: Add back to the load balancer
        hosts: "{{inputs.balancer}}"
        command: [sed, -i, s/drained/ready/, "/etc/lb/backends/{{host.name}}"]
        rollback: auto
