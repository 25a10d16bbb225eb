# Sends an HTTP request to the service on each host, ten hosts at a time, and prints the response time. A failed host does not stop the other checks.
runbook_id: rb-service-health
title: Check service health on every host
owner: operations
match: {ticket_prefix: "API-"}
environments: [dev]
inputs:
  - {name: hosts, type: hosts, default: role=web, description: "Host names (web-1, web-2) or labels (role=web)"}
  - {name: url, default: "https://localhost/", pattern: "https?://[A-Za-z0-9./:_-]+", description: "URL to request from each host"}

hosts: "{{inputs.hosts}}"
rollout: {at_once: 10, stop_after: 100%}

steps:
  - name: Send an HTTP request
    command: [curl, --insecure, --silent, --show-error, --fail, --max-time, "10", --output, /dev/null, --write-out, "%{http_code} after %{time_total} s\n", "{{inputs.url}}"]
    lock: false
    idempotent: true
