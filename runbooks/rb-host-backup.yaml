# Archives a directory on each host and saves the archives as artifacts of the run. No files are left on the hosts.
# List and download the archives with `cavra run files ID`.
runbook_id: rb-host-backup
title: Back up a configuration directory
owner: operations
match: {ticket_prefix: "BACKUP-"}
environments: [dev, staging, prod]
inputs:
  - {name: hosts, type: hosts, default: role=web, description: "Host names (web-1, web-2) or labels (role=web)"}
  - {name: folder, default: web, pattern: "[a-z0-9][a-z0-9._-]*", description: "Name of the directory in /etc"}

hosts: "{{inputs.hosts}}"
rollout: {at_once: 5}

steps:
  - name: Create the archive
    become: root
    cwd: /var/backups
    command: [tar, -czf, "/var/backups/{{inputs.folder}}.tgz", -C, /etc, "{{inputs.folder}}"]
    timeout: 30m
    keep: ["{{inputs.folder}}.tgz"]
    rollback: {command: [rm, -f, "/var/backups/{{inputs.folder}}.tgz"]}
  - name: Delete the archive from the host
    become: root
    command: [rm, -f, "/var/backups/{{inputs.folder}}.tgz"]
    rollback: {command: [tar, -czf, "/var/backups/{{inputs.folder}}.tgz", -C, /etc, "{{inputs.folder}}"]}
