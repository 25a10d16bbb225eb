# Plans a module with a cloud's read login, shows the plan to approvers, and applies exactly that plan.
# Copy this file next to your own module, and name the module in `folder`. For Terraform, replace `tofu` with `terraform`.
runbook_id: rb-terraform-apply
title: Apply an OpenTofu or Terraform plan
owner: operations
match: {ticket_prefix: "TERRAFORM-"}
environments: [dev, staging, prod]
inputs:
  - {name: cloud, default: aws-prod, pattern: "[a-z0-9][a-z0-9-]*", description: "Name of the cloud in Cavra's inventory"}
  - {name: workspace, default: default, pattern: "[A-Za-z0-9][A-Za-z0-9_.-]*", description: "Workspace whose state the plan changes"}

steps:
  - name: Apply the module
    connector: terraform
    target: "cloud/{{inputs.cloud}}"
    folder: terraform
    command: [tofu, apply, "-workspace={{inputs.workspace}}"]
