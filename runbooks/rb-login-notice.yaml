# Shows a maintenance notice to everyone who logs in to the hosts. The rollback restores the previous message. The steps run as root because root owns
# /etc/motd. If sudo denies a command, nothing is changed and the step shows the sudoers rule to add.
runbook_id: rb-login-notice
title: Set a login notice on hosts
owner: operations
match: {ticket_prefix: "NOTICE-"}
environments: [dev, staging, prod]
inputs:
  - {name: hosts, type: hosts, default: role=web, description: "Host names (web-1, web-2) or labels (role=web)"}
  - {name: notice, type: file, description: "File with the message to show at login"}

hosts: "{{inputs.hosts}}"
rollout: {at_once: 10, stop_after: 1}

steps:
  - name: Install the notice
    become: root
    command: [install, -m, "644", "{{inputs.notice}}", /etc/motd]
    preview: auto
    rollback: auto
