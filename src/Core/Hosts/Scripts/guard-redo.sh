# shellcheck shell=dash
# Takes an undo back for a lockout guard, from the log of guard-undo.sh.

# note_service NAME TIMING ACTION: writes what returns the service to its present state. The guard itself handles sshd.
note_service() {
  case ${1%.*} in ssh | sshd) return ;; esac
  read_service_state "$1"
  case $service_state/$3 in
    inactive/*) say stop "$1" ;;
    */reload | */restart) say "$3" "$1" ;;
    */stop) say start "$1" ;;
  esac
}

flush() {
  scope=undo
  select_runs all "$undone_steps" -
  rm -rf -- "$undo_log"
  mkdir -p -- "$undo_log" || fail "cannot create $undo_log"
  check_base
  write_lines "$undo_log/expires" $(($(date +%s) + 604800))
  write_lines "$undo_log/entries" "$entries"
  write_lines "$undo_log/healthy" "$healthy"
  write_lines "$undo_log/services" "$(for_each note_service "$services")"
  for entry in $entries; do
    [ ! -e "$entry/enabled" ] || list_enablement >"$undo_log/enabled"
  done
  find "$undo_log" -exec sync -- "$base" {} +
}

say_state() {
  case $2 in */.cavra-moved-*) return ;; esac
  describe "$2"
  say "$1" "$2" "$state" "$stamp" "$details"
}

# say_states TAG CHANGE PATH SOURCE
say_states() {
  say_state "$1" "$3"
  [ "$2" != moved ] || say_state "$1" "$4"
}

# Takes the arguments of `take_back`. A change is already back if an interrupted revert has used up its source.
redo_change() {
  case $1 in
    tree | marked) take_back "$@"; return ;;
    replaced) [ "$3" = - ] || [ -e "$3" ] || [ -L "$3" ] || return 0 ;;
    moved) [ -e "$2" ] || return 0 ;;
  esac
  say_states before "$@"
  take_back "$@"
  say_states after "$@"
  sync -- "$2" "${2%/*}/" 2>/dev/null
}

# One failure must not keep the other files from coming back, because any of them may end the lockout.
redo_changes() {
  local number=0
  while [ -e "$undo_log/change.$((number + 1))" ]; do number=$((number + 1)); done
  [ "$number" != 0 ] || say unchanged
  while [ "$number" != 0 ]; do
    (for_each redo_change "$(cat -- "$undo_log/change.$number")"; : >"$undo_log/change.$number")
    [ ! -s "$undo_log/change.$number" ] || failure="$(cut -f 2 "$undo_log/change.$number") was not put back"
    number=$((number - 1))
  done
  sync -- "$undo_log"
}

# redo_service VERB NAME
redo_service() {
  [ "$1" = stop ] || named=$named$newline$2
  [ -e "$undo_log/change.1" ] || return 0
  change_service "$1" "$2" || failure=$problem
}

stop_for_redo() {
  [ "$1" != stop ] || change_service stop "$2"
}

# Services cannot be awaited while the host starts or shuts down.
list_redone_services() {
  case $(systemctl is-system-running) in running | degraded) cat -- "$undo_log/services" ;; esac
}

revert() {
  local failure='' redone
  [ -d "$undo_log" ] || fail "$undo_log is missing"
  entries=$(cat -- "$undo_log/entries") healthy=$(cat -- "$undo_log/healthy") named='' staged=''
  redone=$(list_redone_services)
  for_each stop_for_redo "$redone"
  redo_changes
  entry=$undo_log
  restore_enablement
  reload_systemd
  for_each redo_service "$redone"
  [ -z "$named" ] || recover_services
  [ -z "$failure" ] || fail "$failure"
  rm -rf -- "$undo_log"
}

# Runs when the undo is confirmed.
release() {
  entries=$(cat -- "$undo_log/entries")
  for entry in $entries; do
    [ ! -e "$entry/done" ] || close_entry
  done
  rm -rf -- "$undo_log"
}
