# Plans an OpenTofu module with a cloud's read login, shows the plan to approvers, and applies exactly that plan.
# Copy this file next to your own module, and name the module in `folder`. For Terraform, replace `tofu` with `terraform`.
runbook_id: rb-terraform-apply
title: Apply an OpenTofu or Terraform plan
owner: operations
match: {ticket_prefix: "TERRAFORM-"}
environments: [dev, staging, prod]
inputs:
  - {name: cloud, default: aws-prod, pattern: "[a-z0-9][a-z0-9-]*", description: "Name of the cloud in Cavra's inventory"}

steps:
  - name: Plan
    id: plan
    target: "cloud/{{inputs.cloud}}"
    login: read
    folder: terraform
    on_failure: fail
    timeout: 15m
    command: |
      set -eu
      jq --version >/dev/null
      cp -R . /work/module
      cd /work/module
      tofu init -input=false -no-color >&2
      if ! jq -e '.backend.type // "local" | . != "local"' .terraform/terraform.tfstate >/dev/null 2>&1; then
        echo "The module needs a remote backend. Local state would be deleted when the run ends." >&2
        exit 1
      fi

      # If the backend cannot be reached after an apply, the state is written here.
      mkdir /work/recovery
      ln -s /work/recovery/errored.tfstate /work/module/errored.tfstate

      # The read login cannot take the lock. The apply takes it, and refuses a plan whose state has changed.
      status=0
      tofu plan -input=false -no-color -lock=false -detailed-exitcode -out=/work/plan >&2 || status=$?
      [ "$status" -eq 0 ] || [ "$status" -eq 2 ]

      tofu show -json /work/plan >/tmp/plan.json
      jq -r '.resource_changes[]? | select(.change.actions | index("delete"))
        | (if .change.actions == ["delete"] then "DESTROY " else "REPLACE " end) + .address' /tmp/plan.json >/work/losses
      tofu show -no-color /work/plan >/work/changes
      if [ "$status" -eq 0 ]; then echo unchanged; elif [ -s /work/losses ]; then echo destructive; else echo safe; fi
    outputs: [{name: kind, pattern: "unchanged|destructive|safe"}]

  # The preview is repeated just before the apply, so the approval binds the plan file's digest.
  - name: Apply the plan
    when: steps.plan.kind == 'safe'
    target: "cloud/{{inputs.cloud}}"
    command: [tofu, -chdir=/work/module, apply, -input=false, -no-color, /work/plan]
    preview: {command: "cat /work/losses /work/changes && sha256sum /work/plan"}
    irreversible: true
    on_failure: fail
    timeout: 45m
    grace: 10m
    keep: ["recovery/*"]

  - name: Apply the plan, which destroys or replaces resources
    when: steps.plan.kind == 'destructive'
    destructive: true
    blast_radius: medium
    target: "cloud/{{inputs.cloud}}"
    command: [tofu, -chdir=/work/module, apply, -input=false, -no-color, /work/plan]
    preview: {command: "cat /work/losses /work/changes && sha256sum /work/plan"}
    irreversible: true
    on_failure: fail
    timeout: 45m
    grace: 10m
    keep: ["recovery/*"]
