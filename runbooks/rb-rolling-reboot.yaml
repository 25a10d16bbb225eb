# Patches and reboots the servers behind a load balancer, one at a time. Each server is removed from the load balancer, rebooted and added back
# before the next one starts. If a server does not come back, the run pauses: that server stays out of the load balancer, and the others keep
# serving requests. Repair the server, then continue with `cavra run directive RUN retry --reason TEXT`. On the demo hosts (`./cavra demo hosts`),
# the load balancer keeps one state file per server.
runbook_id: rb-rolling-reboot
title: Patch and reboot servers behind a load balancer
owner: operations
match: {ticket_prefix: "PATCH-"}
environments: [dev, staging, prod]
inputs:
  - {name: servers, type: hosts, default: role=web}
  - {name: balancer, type: hosts, default: role=lb}
  - {name: patch, type: boolean, default: false, description: "Install package updates before rebooting"}
  - {name: restart, default: "+1", pattern: "now|[+][1-3]", description: "When to reboot: now, or +1 to +3 minutes so that users can log out"}

steps:
  - name: Reboot the servers
    hosts: "{{inputs.servers}}"
    rollout: {at_once: 1}
    steps:
      - name: Remove from the load balancer
        hosts: "{{inputs.balancer}}"
        command: [sed, -i, s/ready/drained/, "/etc/lb/backends/{{host.name}}"]
        on_failure: pause
        rollback: {command: [sed, -i, s/drained/ready/, "/etc/lb/backends/{{host.name}}"], conditions: [manual]}

      - name: Install patches
        when: inputs.patch
        become: root
        command: [apt-get, -y, upgrade]
        irreversible: true
        timeout: 30m
        on_failure: pause

      # The marker file is in memory, so it disappears when the host reboots.
      - name: Create a reboot marker
        command: [touch, /dev/shm/restarts]
        on_failure: pause
        rollback: {command: [rm, -f, /dev/shm/restarts], conditions: [manual]}

      - name: Reboot
        become: root
        command: [shutdown, -r, "{{inputs.restart}}"]
        irreversible: true
        on_failure: pause

      - name: Wait for the reboot
        command: [test, "!", -e, /dev/shm/restarts]
        idempotent: true
        # Retries for more than five minutes, to cover both the shutdown delay and the boot time.
        retry: {max_attempts: 10, backoff: 30s}
        on_failure: pause

      - name: Check service status
        command: [service, web, status]
        retry: {max_attempts: 5, backoff: 5s}
        on_failure: pause

      - name: Add back to the load balancer
        hosts: "{{inputs.balancer}}"
        command: [sed, -i, s/drained/ready/, "/etc/lb/backends/{{host.name}}"]
        on_failure: pause
        rollback: {command: [sed, -i, s/ready/drained/, "/etc/lb/backends/{{host.name}}"], conditions: [manual]}
