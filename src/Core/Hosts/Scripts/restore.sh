# shellcheck shell=dash
# Restores the saved entries of a run. Every stage can be repeated after an interruption.

# An undo can set these lists. Each line of the first two is "DIRECTORY STEPS REQUIRED_STEPS", for the runs to restore after this one and for
# those that earlier calls restore. Each line of the third is "SERVICE VERB", for a later restart or reload to repeat.
# The fourth has the Compose projects that were deployed later.
# Each line of the fifth is "DIRECTORY STEP PATH...", for a later change that stays.
older_runs='' assumed_runs='' restarts='' redeployments='' staying_steps=''

# with_containers FUNCTION: containers-restore.sh replaces this wherever the entries can have containers.
with_containers() {
  :
}

# with_checkouts FUNCTION: checkout-plan.sh replaces this in the same way.
with_checkouts() {
  :
}

# with_staying FUNCTION: merge.sh replaces this in an undo with `staying_steps`.
with_staying() {
  :
}

# select_entries STEP|all|alone STEPS: sets `entries`, newest first. A step that used a service takes all STEPS with it, so that the service is
# activated once, with all files restored. `alone` is like `all`, in an undo whose other steps restore nothing for the services here.
select_entries() {
  local number=0 own='' all='' entry_step name takes_all=''
  found='' newer=''
  case $1 in all | alone) takes_all=yes ;; esac
  [ ! -e "$base" ] || check_base
  while entry=$run/$((number += 1)) && [ -d "$entry" ]; do
    read_step || continue
    found=$found$newline$entry_step
    [ ! -e "$entry/done" ] || continue
    case ,$2, in
      *",$entry_step,"*) all="$entry $all" newer='' ;;
      *) [ -z "$all" ] || [ -e "$entry/manual" ] || newer="$entry $newer"; continue ;;
    esac
    [ "$entry_step" = "$1" ] || continue
    own="$entry $own"
    for name in services enabled reload targets commands; do
      [ ! -e "$entry/$name" ] || takes_all=yes
    done
  done
  if [ -n "$takes_all" ]; then entries=$all; else entries=$own; fi
  if [ -n "$entries" ] && [ "$entries" = "$all" ]; then say last; fi
}

require_steps() {
  local number IFS=,
  for number in ${1#-}; do
    contains "$found" "$number" || fail "the saved copies of step $number are missing from $run. They have expired or were removed"
  done
}

# add_run DIRECTORY STEPS [REQUIRED_STEPS]: adds another run's entries to `selected`.
add_run() {
  local run entries newer
  locate_run "$1"
  select_entries all "$2"
  require_steps "${3-}"
  selected=$selected$entries
  [ ! -e "$run/private" ] || private_elsewhere=$private_elsewhere$newline$(cat -- "$run/private")
}

# select_runs STEP STEPS REQUIRED_STEPS
select_runs() {
  local selected=''
  selection=$1
  select_entries "$1" "$2"
  require_steps "$3"
  for_each add_run "$assumed_runs"
  [ -z "$assumed_runs" ] || newer=$selected
  selected=$entries
  for_each add_run "$older_runs"
  entries=$selected
  with_staying select_staying_steps
  [ "$scope" != undo ] || { find_superseded_records; find_dangling_links; }
  with_staying merge_shared_files
  plan_reloads
  plan_services
  with_containers plan_containers
  with_checkouts plan_checkouts
}

# Activating a service writes to the run's directory, which a user who only repeats a restart does not have.
create_run_directory() {
  [ -d "$base" ] || mkdir -- "$base" 2>/dev/null
  check_base
  mkdir -- "$run" 2>/dev/null || fail "cannot create $run"
  now=$(date +%s) lifetime=86400
  set_expiry "$run"
}

stop_at_conflicts() {
  find_conflicts
  if [ "$token" = - ] || [ "$token" = "$1" ]; then return; fi
  say_changes
  say end
  exit 0
}

reload_systemd() {
  local entry
  if [ "$me" != 0 ] || ! has_systemd; then return; fi
  for entry in $entries; do
    if [ -e "$entry/reload" ] || [ -e "$entry/enabled" ]; then attempt 'the configuration of systemd' systemctl daemon-reload; return; fi
  done
}

prepare_record() {
  check_restorable
  pending_paths=$pending_paths$newline$path
}

# Checks all that can be checked while nothing has changed.
prepare_restore() {
  local pending_paths='' path='' newer_trees=''
  for entry in $entries; do
    [ ! -e "$entry/restored" ] || continue
    # An operator has confirmed that the interrupted command has ended.
    if [ ! -e "$entry/ended" ]; then
      problem=$(record_entry unknown)
      [ -e "$entry/ended" ] || fail "${problem##*"$tab"}"
      plan_services
      with_containers plan_containers
      with_checkouts plan_checkouts
    fi
    for_each_record prepare_record
    for_each_tree prepare_tree
  done
  for_each check_before_stop "$services"
}

close_entry() {
  mark 'done'
  set +f
  rm -f -- "$entry"/*.copy "$entry"/*.link "$entry"/local.*/before/*.copy
  set -f
}

end_failed_restore() {
  # The connection may be gone, and the services must come back all the same.
  trap '' HUP PIPE TERM
  local IFS=" $tab$newline"
  exec 7<&- 8<&-
  [ -z "$staged" ] || rm -rf -- "$staged"
  [ -z "$services" ] || recover_services
  with_containers recover_containers
}

# survey STEP STEPS REQUIRED_STEPS SCOPE [FOLLOWS_OTHER_USER]: reports what `restore` would do once the newer entries are restored.
survey() {
  scope=$4 follows_other_user=${5-}
  select_runs "$@"
  assumed=$newer
  find_conflicts
  with_staying protect_staying_changes
  say_changes
}

# restore STEP STEPS REQUIRED_STEPS SCOPE TOKEN: the token accepts the conflicts that an earlier call reported. The scope is `undo`, `run` if
# this user's entries are all that the run can roll back, or else `part`.
restore() {
  scope=$4 assumed='' staged='' stops=''
  select_runs "$@"
  stop_at_conflicts "$5"
  [ -z "$services$reloads" ] || [ -d "$run" ] || create_run_directory
  prepare_restore
  trap 'exit 143' HUP PIPE TERM
  trap end_failed_restore EXIT
  [ -z "$services" ] || printf '%s\n' "$healthy" 2>/dev/null >>"$run/running"
  for_each list_first_stop "$services"
  with_containers halt_containers
  for_each stop_service "$stops"
  if [ -n "$stops" ] && [ "$token" = - ]; then stop_at_conflicts "$5"; fi
  for entry in $entries; do
    [ -e "$entry/restored" ] || for_each_record check_writers
  done
  for entry in $entries; do
    [ -e "$entry/restored" ] || restore_entry
  done
  reload_systemd
  [ -z "$services" ] || activate_services
  with_containers restore_containers
  for_each run_reload "$reloads"
  trap - EXIT
  with_staying finish_merge
  for entry in $entries; do close_entry; done
  [ -z "$entries$services" ] || rm -f -- "$run/running"
}
