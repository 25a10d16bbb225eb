# shellcheck shell=dash disable=SC2034,SC2154
# Saves and restores the state of services. An entry's file `services` has a line "NAME VERB STATE" for each use of a service.

# control VERB NAME
control() {
  if has_systemd; then systemctl --no-ask-password "$1" -- "$2"; else env -u TZ -u LC_ALL service "$2" "$1"; fi </dev/null
}

read_service_state() {
  local status=0
  if has_systemd; then
    case $(systemctl is-active -- "$1") in
      active | activating | reloading | refreshing) ;;
      '') fail "cannot read the state of $1" ;;
      *) status=3 ;;
    esac
  else
    control status "$1" >/dev/null 2>&1 || status=$?
  fi
  case $status in
    0) service_state=active ;;
    1 | 2 | 3) service_state=inactive ;;
    *) fail "'service $1 status' does not report whether the service is running" ;;
  esac
}

show_unit() {
  systemctl show --value -p "$2" -- "$1"
}

# save_service NAME VERB
save_service() {
  local name="$1" dependent
  if [ "$2" = daemon-reload ]; then mark reload; return; fi
  if has_systemd; then
    name=$(show_unit "$1" Id) || fail "systemd does not know $1"
  fi
  if is_protected_service "${name%.*}"; then fail "$name $protected_reason"; fi
  case $2 in
    enable | disable)
      has_systemd || fail "the host does not run systemd, so $name cannot be ${2}d"
      list_enablement >"$entry/enabled" || fail "too little space in $base"
      return
      ;;
  esac
  if has_systemd && [ "$(show_unit "$name" Type)$(show_unit "$name" RemainAfterExit)" = oneshotno ]; then
    fail "$name runs a job (Type=oneshot), whose work cannot be undone"
  fi
  read_service_state "$name"
  echo "$name $2 $service_state" >>"$entry/services" || fail "too little space in $base"
  if [ "$2" != stop ] || ! has_systemd; then return; fi
  # Stopping a unit also stops those that need it, and starting it does not bring them back.
  for dependent in $(show_unit "$name" RequiredBy,BoundBy,ConsistsOf); do
    read_service_state "$dependent"
    if [ "$service_state" = active ] && ! grep -qxF -- "$dependent stop active" "$entry/services"; then save_service "$dependent" stop; fi
  done
}

# Enabling and disabling change links with any name, also those of a unit's aliases and its SysV script.
list_enablement() {
  set +f
  find /etc/systemd/system /etc/rc[0-6S].d/ -type l -printf '%p\t%l\n' 2>/dev/null | sort
  set -f
}

# Prints "remove|create PATH TARGET" for each link that a rollback changes.
list_enablement_changes() {
  local after=-
  [ -e "$entry/enabled" ] || return 0
  [ ! -e "$entry/ended" ] || after=$entry/enabled.after
  list_enablement | comm -13 "$entry/enabled" "$after" | sed "s/^/remove$tab/"
  list_enablement | comm -23 "$entry/enabled" "$after" | sed "s/^/create$tab/"
}

restore_enablement() {
  local line IFS="$newline"
  for line in $(list_enablement_changes); do
    IFS=$tab
    # shellcheck disable=SC2086
    set -- $line
    if [ "$(readlink -- "$2")" = "$3" ]; then
      [ "$1" = create ] || attempt "$2" rm -f -- "$2"
    elif [ "$1" = create ]; then
      [ -d "${2%/*}" ] || attempt "$2" mkdir -m 755 -- "${2%/*}"
      attempt "$2" ln -sT -- "$3" "$2"
    fi
    say note "${1}d the link $2"
  done
}

# Prints "NAME STOP_FIRST ACTION" for each service of the selected entries, in the order of first use.
plan_services() {
  local entry
  set --
  for entry in $entries; do
    [ ! -e "$entry/services" ] || set -- "$entry/services" "$@"
  done
  [ $# = 0 ] || awk '
    !($1 in first) { first[$1] = $3; order[++count] = $1 }
    $3 == "inactive" || $2 == "stop" { stopped[$1] = 1 }
    $2 == "reload" { reloaded[$1] = 1 }
    $2 == "restart" { restarted[$1] = 1 }
    END {
      for (i = 1; i <= count; i++) {
        name = order[i]
        action = first[name] == "inactive" ? "stop" : (stopped[name] || restarted[name]) ? "restart" : reloaded[name] ? "reload" : "start"
        print name, (stopped[name] ? "yes" : "no"), action
      }
    }' "$@"
}

# for_each_service FUNCTION
for_each_service() {
  local function="$1"
  # shellcheck disable=SC2086
  set -- $services
  while [ $# != 0 ]; do
    read_service_state "$1"
    "$function" "$1" "$2" "$3"
    shift 3
  done
}

say_service() {
  say service "$1" "$service_state" "$3"
}

# The messages go to a file, because a daemon would keep a pipe open.
change_service() {
  (umask 022; control "$1" "$2") >"$run/output" 2>&1 || fail "cannot $1 $2: $(head -n 1 "$run/output")"
}

stop_service() {
  if [ "$2" = yes ] && [ "$service_state" = active ]; then change_service stop "$1"; fi
}

activate_service() {
  local action="$3" expected=active
  [ "$action" != stop ] || expected=inactive
  if has_systemd; then systemctl reset-failed -- "$1" >/dev/null 2>&1; fi
  case $service_state/$action in
    inactive/stop | active/start) ;;
    inactive/*) action=start; change_service start "$1" ;;
    *) change_service "$action" "$1" ;;
  esac
  read_service_state "$1"
  [ "$service_state" = "$expected" ] || fail "$1 is $service_state after '$action', but was $expected before the run"
  say note "$1: state restored ($expected, by $action)"
}
