# Runs an unmodified Ansible playbook. The playbooks directory is saved with the runbook, and the approval covers its digest.
# Try it on the demo hosts (`./cavra demo hosts`).
runbook_id: rb-web-playbook
title: Configure web servers with Ansible
owner: operations
match: {ticket_prefix: "PLAY-"}
environments: [dev, staging, prod]
inputs:
  - {name: root, default: /var/www, pattern: "[A-Za-z0-9/._-]+", description: "Document root of the web servers"}

steps:
  - name: Apply the configuration and restart
    connector: ansible
    folder: playbooks
    hosts: role=web
    # One wave runs the playbook as ansible-playbook does. To update a few hosts at a time, use 'serial' in the play.
    rollout: {at_once: 100%}
    command: [web.yml, -e, "web_root={{inputs.root}}"]
    # Approvers see this diff for each host. If a host's diff changes after approval, the step does not run on that host.
    preview: {command: [web.yml, --check, --diff, -e, "web_root={{inputs.root}}"]}
    timeout: 10m
    on_failure: rollback
    rollback: {command: [web.yml]}
