# Checks a TLS certificate on each host and fails if it expires soon. The runbook is read-only, so it needs no approval outside prod.
runbook_id: rb-tls-check
title: Check for expiring TLS certificates
owner: operations
match: {ticket_prefix: "TLS-"}
environments: [dev, staging, prod]
inputs:
  - {name: hosts, type: hosts, default: role=web, description: "Host names (web-1, web-2) or labels (role=web)"}
  - {name: certificate, default: /etc/web/tls.crt, pattern: "/[A-Za-z0-9/._-]+"}
  - {name: seconds, type: integer, default: 1209600, description: "Fail if the certificate expires within this many seconds. The default is 14 days."}

hosts: "{{inputs.hosts}}"
rollout: {at_once: 10, stop_after: 100%}

steps:
  - name: Check the expiration date
    command: [openssl, x509, -in, "{{inputs.certificate}}", -noout, -subject, -enddate, -checkend, "{{inputs.seconds}}"]
