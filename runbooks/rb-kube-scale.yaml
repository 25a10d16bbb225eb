# Scales a deployment. Approvers see the change as a diff. If the pods do not become ready, the previous replica count is restored.
runbook_id: rb-kube-scale
title: Scale a Kubernetes deployment
owner: operations
match: {ticket_prefix: "KUBE-SCALE-"}
environments: [dev, staging, prod]
inputs:
  - {name: cluster, default: demo, pattern: "[a-z0-9][a-z0-9-]*", description: "Name of the cluster in Cavra's inventory"}
  - {name: namespace, default: shop, pattern: "[a-z0-9][a-z0-9-]*", description: "Namespace of the deployment"}
  - {name: deployment, default: web, pattern: "[a-z0-9][a-z0-9.-]*", description: "Name of the deployment to scale"}
  - {name: replicas, default: "3", pattern: "[1-9][0-9]?", description: "Number of pods, from 1 to 99"}

cluster: "{{inputs.cluster}}"
namespace: "{{inputs.namespace}}"

steps:
  - name: Scale the deployment
    command: [kubectl, scale, "deployment/{{inputs.deployment}}", "--replicas={{inputs.replicas}}"]
    preview: auto
    rollback: auto

postchecks:
  - name: Wait until the pods are ready
    command: [kubectl, rollout, status, "deployment/{{inputs.deployment}}", --timeout=2m]
    on_failure: rollback
