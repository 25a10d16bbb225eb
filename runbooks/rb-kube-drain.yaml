# Prepares a node for maintenance. Evictions cannot be undone, so they have their own irreversible step. If that step fails, for example because of a
# PodDisruptionBudget, the rollback makes the node schedulable again.
runbook_id: rb-kube-drain
title: Drain a Kubernetes node
owner: operations
match: {ticket_prefix: "KUBE-DRAIN-"}
environments: [dev, staging, prod]
inputs:
  - {name: cluster, default: demo, pattern: "[a-z0-9][a-z0-9-]*", description: "Name of the cluster in Cavra's inventory"}
  - {name: node, default: node-1, pattern: "[a-z0-9][a-z0-9.-]*", description: "Name of the node to drain"}

cluster: "{{inputs.cluster}}"

prechecks:
  - name: List the pods on the node
    command: [kubectl, get, pods, --all-namespaces, "--field-selector=spec.nodeName={{inputs.node}}"]

steps:
  - name: Stop scheduling pods on the node
    command: [kubectl, cordon, "{{inputs.node}}"]
    preview: auto
    rollback: auto
  - name: Evict the pods
    command: [kubectl, drain, "{{inputs.node}}", --ignore-daemonsets, --timeout=4m]
    irreversible: true
    on_failure: rollback

postchecks:
  - name: Show the nodes
    command: [kubectl, get, nodes]
