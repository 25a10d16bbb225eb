# Restarts a service on one host at a time, starting with a canary. The first failure stops the rollout, and the rollback restores the service on every
# host that was restarted.
runbook_id: rb-rolling-restart
title: Rolling restart of a service over SSH
owner: operations
match: {ticket_prefix: "ROLL-"}
environments: [dev, staging, prod]
inputs:
  - {name: hosts, type: hosts, default: role=web, description: "Host names (web-1, web-2) or labels (role=web)"}
  - {name: service, default: web, pattern: "[A-Za-z0-9][A-Za-z0-9@._-]*", description: "Name of the service to restart"}

hosts: "{{inputs.hosts}}"
rollout: {at_once: 1, canary: 1, stop_after: 1}

prechecks:
  - name: Check service status
    command: [service, "{{inputs.service}}", status]
    rollout: {at_once: 10, stop_after: 100%}
    lock: false
    idempotent: true

steps:
  - name: Restart the service
    command: [service, "{{inputs.service}}", restart]
    blast_radius: medium
    timeout: 2m
    rollback: auto

postchecks:
  - name: Verify that the service is running
    command: [service, "{{inputs.service}}", status]
    rollout: {at_once: 10, stop_after: 100%}
    lock: false
    idempotent: true
