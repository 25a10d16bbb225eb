#!/bin/sh
# Runs one command of OpenTofu or Terraform in a step's sandbox. The module is in $disk. Whatever can contain
# a secret is in $work, which is in memory. The steps of an apply share both directories.
# shellcheck disable=SC2154 # The settings define the variables and the with_* functions, which append arguments to a command.
set -eu
# shellcheck source=/dev/null
. "${0%/*}/settings"

disk=${shared:-$(mktemp -d /work/terraform.XXXXXX)}
work="$memory/${disk##*/}"

fail() {
  echo "$*" >&2
  exit 1
}

tool() { "$program" "-chdir=$directory" "$@"; }

# OpenTofu reads variables for the backend and for encryption too. Terraform accepts none in these commands.
helper() { if [ "$program" = tofu ]; then with_variables "$@"; else "$@"; fi; }

show_plan() { tool show "$@" "$work/plan"; }

# Shows a command's output only if it fails.
quietly() { "$@" >"$work/log" 2>&1 || fail "$(cat "$work/log")"; }

# A drop-in's archive has the module under files/, and the caller's variables under sealed/. Its variable files are links to those.
unpack() {
  target="$disk${folder:+/files/$folder}"
  rm -rf "$work"
  mkdir -p "$target" "$work/sealed" /work/recovery
  # Piped input can be a pipe, in which tar detects no compression.
  if [ -z "$folder" ]; then set -- -z -P "--transform=s,^sealed/,$work/sealed/,"; else set --; fi
  quietly env -i PATH=/usr/bin:/bin tar -x -p -m -o "$@" -f "$archive" -C "$target"
  [ -z "$folder" ] || printf %s "$folder" >"$work/sealed/start"
}

enter() {
  start=$(cat "$work/sealed/start") || fail "The worker no longer has the plan. Start a new run."
  cd "$disk/files/$start" || exit 1
  [ -d "$directory" ] || fail "The step's files have no directory $directory."
  for file in "$work"/sealed/env/*; do
    case "${file##*/}" in
      TF_VAR_* | TF_HTTP_* | TF_ENCRYPTION | AWS_REGION | AWS_DEFAULT_REGION | GOOGLE_PROJECT | GOOGLE_REGION | GOOGLE_ZONE | ARM_SUBSCRIPTION_ID)
        value=$(cat "$file" && echo .)
        export "${file##*/}=${value%.}"
        ;;
    esac
  done
  [ -n "$workspace" ] || workspace=$(cat "$directory/.terraform/environment" 2>/dev/null) || workspace=default
  unset TF_DATA_DIR
  export TF_WORKSPACE="$workspace" TF_CLI_ARGS=-no-color TF_INPUT=0 TF_IN_AUTOMATION=1 CHECKPOINT_DISABLE=1
}

read_setting() { sed -n "/^ *\"$1\": \"/{s/^[^:]*: \"//;s/\",\{0,1\}\$//p;q;}" "$directory/.terraform/terraform.tfstate" 2>/dev/null || true; }

initialize() {
  set --
  for file in "$directory"/.terraform/cavra-backend/*; do
    case "$file" in
      *'/*') ;;
      *.setting) set -- "$@" "-backend-config=$(cat "$file")" ;;
      *) set -- "$@" "-backend-config=.terraform/cavra-backend/${file##*/}" ;;
    esac
  done
  # init records the backend's settings in this file.
  mkdir -p "$directory/.terraform"
  [ -e "$directory/.terraform/terraform.tfstate" ] || ln -sf "$work/backend" "$directory/.terraform/terraform.tfstate"
  quietly with_backend helper tool init "$@"

  # init has just verified the providers. Each later command would read them all again, which takes seconds.
  [ ! -f "$directory/.terraform.lock.hcl" ] || sed -i '/^ *hashes = \[$/,/^ *\]$/d' "$directory/.terraform.lock.hcl"

  type=$(read_setting type)
  [ "${type:-local}" != local ] || fail "The module needs a remote backend. Local state would be deleted when the run ends."
  location=
  for name in storage_account_name container_name bucket prefix key path namespace secret_suffix schema_name; do
    value=$(read_setting "$name")
    [ -z "$value" ] || location="${location:+$location/}$value"
  done
  location="$type:$location"
  [ "${expected_location:-$location}" = "$location" ] || fail "The module's state is at $location, but the request named $expected_location."

  # If the backend cannot be reached after a change, the state is written here.
  ln -sf /work/recovery/errored.tfstate "$directory/errored.tfstate"
}

# These commands refuse a workspace from the environment, and must work although the selected one no longer exists.
initialize_for_workspaces() {
  unset TF_WORKSPACE
  rm -f "$directory/.terraform/environment"
  initialize
  printf %s "$workspace" >"$directory/.terraform/environment"
}

list_workspaces() {
  if helper tool workspace list >"$work/workspaces" 2>"$work/log"; then
    sed -n 's/^[* ] //p' "$work/workspaces" >"$work/names"
  else
    grep -q 'not supported' "$work/log" || fail "$(cat "$work/log")"
    : >"$work/names"
  fi
}

has_resources() {
  (export TF_WORKSPACE="$1" && helper tool state list) >"$work/resources" 2>"$work/log" || grep -q 'No state file' "$work/log" || return 2
  [ -s "$work/resources" ]
}

guard_state() {
  [ -z "$is_new_state" ] || return 0
  list_workspaces
  others=$(grep -vxF -e "$workspace" "$work/names") || return 0
  status=0
  has_resources "$workspace" || status=$?
  [ "$status" -ne 0 ] || return 0
  [ "$status" -eq 1 ] || fail "$(cat "$work/log")"
  for other in $others; do
    status=0
    has_resources "$other" || status=$?
    [ "$status" -eq 1 ] || fail "The state of the workspace $workspace is empty, but the workspace $other is in use, so nothing was planned." \
      "Select the workspace that you mean (in a runbook, with -workspace=NAME). If this state is new, add -new-state."
  done
}

# The read login cannot take the state's lock. An apply takes it, and refuses a plan whose state has changed.
plan() { with_arguments tool plan -lock=false "$@"; }

render_plan() {
  helper show_plan >"$work/changes" || fail "The plan cannot be shown."
  digest=$(sha256sum <"$work/changes" | cut -d ' ' -f 1)
}

# The tool's own console reads the JSON, so that a worker needs no other program.
list_losses() {
  mkdir "$work/json"
  helper show_plan -json >"$work/json/plan.json" || fail "The plan cannot be shown."
  changes='flatten([for name, value in jsondecode(file("plan.json")) : value if name == "resource_changes"])'
  word='contains(c.change.actions, "forget") ? "FORGET" : contains(c.change.actions, "create") ? "REPLACE" : "DESTROY"'
  is_loss='length(setsubtract(c.change.actions, ["no-op", "read", "create", "update"])) > 0'
  printf '%s\n' "base64encode(join(\"\", [for c in $changes : format(\"%s %s\\n\", $word, c.address) if $is_loss]))" |
    env -i PATH="$PATH" HOME="$work/json" CHECKPOINT_DISABLE=1 "$program" "-chdir=$work/json" console >"$work/json/losses"
  grep -qx '"[A-Za-z0-9+/=]*"' "$work/json/losses" || fail "Cavra cannot tell what the plan destroys."
  tr -d '"' <"$work/json/losses" | base64 -d >"$work/losses"
}

report() { echo "$1" >"/work/terraform_${work##*-}"; }

prepare_apply() {
  status=0
  plan -detailed-exitcode "-out=$work/plan" >"$work/output" || status=$?
  [ "$status" -eq 2 ] || cat "$work/output"
  [ "$status" -eq 0 ] || [ "$status" -eq 2 ] || exit 1
  [ "$status" -eq 2 ] || [ -n "$expected_digest" ] || { report unchanged && return; }

  render_plan
  [ "${expected_digest:-$digest}" = "$digest" ] || fail "Saved plan is stale: the state or its resources have changed since. Plan again."
  [ "$status" -eq 2 ] || { report unchanged && return; }
  list_losses
  {
    cat "$work/losses"
    echo "State: $location, workspace $workspace"
    echo "Module: $(realpath --relative-to="$disk/files" "$directory"), from $origin"
    # A request shows only the start of a long plan.
    sed -n '/^Plan: /p' "$work/changes"
    ! grep -q '"provisioners":\[' "$work/json/plan.json" || echo "The module has provisioners. They can run commands that the plan does not show."
    cat "$work/changes"
  } >"$work/review"
  rm -r "$work/json"
  if [ -s "$work/losses" ]; then report destructive; else report safe; fi
}

only_plan() {
  echo "State: $location, workspace $workspace" >&2
  [ -n "$prints_digest" ] || with_arguments exec "$program" "-chdir=$directory" plan -lock=false
  status=0
  plan "-out=$work/plan" || status=$?
  [ "$status" -eq 0 ] || [ "$status" -eq 2 ] || exit 1
  render_plan
  echo "Plan digest: $digest" >&2
  exit "$status"
}

# The tool replaces this script, so that it alone gets an interrupt, and can save the state.
apply() {
  run_apply() { exec "$program" "-chdir=$directory" apply "$@" "$work/plan"; }

  # A plan file holds neither ephemeral values nor the key that decrypts it.
  if cat "$directory"/*.tf "$directory"/*.tofu 2>/dev/null | grep -Eq '^[^#/]*(ephemeral *= *true|key_provider +")'; then
    with_variables with_arguments run_apply
  fi
  with_arguments run_apply
}

command -v "$program" >/dev/null || fail "This worker lacks $program. Install it under /usr, which is all that steps see."
case "$verb:${shared:+shared}" in
  show:shared)
    [ -f "$work/plan" ] || fail "The worker no longer has the plan. Start a new run."
    cat "$work/review"
    printf '\nPlan file: sha256:%s\n' "$(sha256sum <"$work/plan" | cut -d ' ' -f 1)"
    ;;
  apply:shared)
    enter
    apply
    ;;
  plan:shared)
    unpack
    enter
    initialize
    guard_state
    prepare_apply
    ;;
  *:shared)
    unpack
    enter
    initialize_for_workspaces
    if with_arguments tool workspace select 2>/dev/null; then report unchanged; else report missing; fi
    ;;
  *)
    unpack
    enter
    case "$verb" in workspace*) initialize_for_workspaces ;; *) initialize ;; esac
    case "$verb" in plan | import) guard_state ;; esac
    [ "$verb" != plan ] || only_plan
    # shellcheck disable=SC2086 # A verb can have two words.
    with_arguments exec "$program" "-chdir=$directory" $verb
    ;;
esac
