# Restarts the pods of a deployment and waits for the new ones. If they do not become ready, the rollback returns to the previous pod template.
runbook_id: rb-kube-restart
title: Restart a Kubernetes deployment
owner: operations
match: {ticket_prefix: "KUBE-RESTART-"}
environments: [dev, staging, prod]
inputs:
  - {name: cluster, default: demo, pattern: "[a-z0-9][a-z0-9-]*", description: "Name of the cluster in Cavra's inventory"}
  - {name: namespace, default: shop, pattern: "[a-z0-9][a-z0-9-]*", description: "Namespace of the deployment"}
  - {name: deployment, default: web, pattern: "[a-z0-9][a-z0-9.-]*", description: "Name of the deployment to restart"}

cluster: "{{inputs.cluster}}"
namespace: "{{inputs.namespace}}"

prechecks:
  - name: Show the deployment
    command: [kubectl, get, "deployment/{{inputs.deployment}}", --output=wide]

steps:
  - name: Restart the pods
    command: [kubectl, rollout, restart, "deployment/{{inputs.deployment}}"]
    blast_radius: medium
    rollback: auto

postchecks:
  - name: Wait until the new pods are ready
    command: [kubectl, rollout, status, "deployment/{{inputs.deployment}}", --timeout=2m]
    on_failure: rollback
