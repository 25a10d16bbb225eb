# Disables a former employee's user account on every host. The user's files are kept, and the rollback enables the account again.
# Active login sessions are not terminated.
runbook_id: rb-leaver
title: Disable a former employee's account
owner: operations
match: {ticket_prefix: "LEAVE-"}
environments: [dev, staging, prod]
inputs:
  - {name: account, default: robin, pattern: "[a-z_][a-z0-9_-]{0,31}"}
  - {name: hosts, type: hosts, default: role=web, description: "Host names (web-1, web-2) or labels (role=web)"}

hosts: "{{inputs.hosts}}"
rollout: {at_once: 10}

prechecks:
  - name: Check that the account exists
    command: [getent, passwd, "{{inputs.account}}"]

steps:
  - name: Disable the account
    become: root
    command: [chage, --expiredate, "0", "{{inputs.account}}"]
    rollback: {command: [chage, --expiredate, "-1", "{{inputs.account}}"]}
