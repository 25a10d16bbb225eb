# shellcheck shell=dash
# Finds out what a step did to services. An entry's file `services` has a line "NAME VERB STATE" for each planned use of a service. Recording
# keeps only the lines of what happened.

# save_service NAME VERB
save_service() {
  check_service "$1" "$2" || fail "$problem"
  case $2 in
    daemon-reload) mark reload ;;
    run) printf '%s\n' "$1" >>"$entry/commands" ;;
    enable | disable) list_enablement >"$entry/enabled" ;;
    *)
      read_service_state "$unit"
      [ -e "$entry/running" ] || list_running_units >"$entry/running"
      echo "$unit $2 $service_state" >>"$entry/services" && say "$unit" "$2" "$service_state" "$service_run" "$service_change" "$hint" >>"$entry/units"
      ;;
  esac || fail "too little space in $base"
}

# observe_service NAME VERB STATE RUN CHANGE: compares a service with its saved state.
observe_service() {
  local verb="$2"
  read_service_state "$1"
  say service "$1" "$2" "$service_state"
  case $3/$service_state in
    inactive/inactive)
      # A start that fails can still have stopped a conflicting unit.
      [ "$2" != stop ] || return 0
      [ "$5" != "$service_change" ] || grep -qvxFf "$entry/running.after" "$entry/running" || return 0
      verb=attempt
      ;;
    active/active) [ "$4" != "$service_run" ] || observe_running_service "$@" || return 0 ;;
  esac
  observed=$observed$newline"$1 $verb $3"
}

# The service was not seen to stop. Fails if the verb did not take place.
observe_running_service() {
  [ "$2" != start ] || return 1
  if has_systemd; then
    verb=reload
    [ "$2" != stop ] && [ "$5" != "$service_change" ]
  elif [ "$outcome" != complete ] && [ "$2" != reload ]; then
    [ "$service_run" = - ] && write_lines "$entry/uncertain" "$1"
  fi
}

record_services() {
  local observed=''
  list_running_units >"$entry/running.after" || fail "too little space in $base"
  for_each observe_service "$(cat -- "$entry/units")"
  if [ -n "$observed" ]; then write_lines "$entry/services" "${observed#?}"; else rm -f -- "$entry/services"; fi
}

record_enablement() {
  list_enablement >"$entry/enabled.after" || fail "too little space in $base"
  [ -n "$(comm -3 "$entry/enabled" "$entry/enabled.after")" ] || rm -f -- "$entry/enabled"
}

stop_leading_service() {
  if [ "$2$has_failed" = stop ]; then control stop "$1" >/dev/null 2>&1 || has_failed=yes; fi
}

# quiesce ENTRY: performs the stops with which the command begins, because a service may write its files while it stops. The entry then covers
# only these stops, and the worker saves the files again.
quiesce() {
  local has_failed=''
  open_entry "$1"
  write_lines "$entry/step" "$step 0"
  set +f
  rm -f -- "$entry"/[0-9]* "$entry"/trees*
  set -f
  write_lines "$entry/units" "$(grep "${tab}s\$" "$entry/units")"
  for_each stop_leading_service "$(cat -- "$entry/units")"
  record_entry unknown
}

# Reports the services that end within a second of their start. systemctl has returned by then, without an error.
watch_services() {
  local unit runs=''
  has_systemd || return 0
  # shellcheck disable=SC2013
  for unit in $(awk '{ verb[$1] = $2 } END { for (name in verb) if (verb[name] ~ /^(start|restart|attempt)$/) print name }' "$entry/services"); do
    read_service_state "$unit"
    runs=$runs$newline$unit$tab$service_run
  done
  [ -n "$runs" ] || return 0
  sleep 1
  for_each say_if_stopped "$runs"
}

# say_if_stopped NAME RUN
say_if_stopped() {
  read_service_state "$1"
  [ "$service_state$service_run" = "active${2-}" ] || say stopped "$1"
}
