# shellcheck shell=dash
# Stops and starts services for a restore, and confirms that they stay up.

# The services that this call has started or restarted, and those that it has reloaded.
launched='' reloaded=''
# The bystanders that this call has found. See find_affected_units.
unrelated=''

# change_service VERB NAME: the messages go to a file, because a daemon would keep a pipe open.
change_service() {
  if has_systemd; then systemctl --no-ask-password reset-failed -- "$2" >/dev/null 2>&1; fi
  if (umask 022; control "$1" "$2") >"$run/output" 2>&1; then return; fi
  problem="cannot $1 $2: $(head -n 1 "$run/output")"
  return 1
}

# Fails with a `problem` if a running service would not start again.
can_start_again() {
  local program
  if find_config_test "$1" && ! problem=$(umask 022; $config_test 2>&1); then
    problem="$1 was left running, because '$config_test' fails: ${problem%%"$newline"*}"
    return 1
  fi
  has_systemd || return 0
  problem="$1 was left running, because its unit or program is missing or masked"
  program=$(show_unit "$1" ExecStart,RootDirectory,RootImage)
  case $program in
    *"$newline/"* | /*) ;;
    *path=/*)
      program=${program#*path=}
      program=${program%% ; *}
      [ -x "$program" ] || [ "$me" != 0 ] || contains "$pending_paths" "$program" || return 1
      ;;
  esac
  [ "$(show_unit "$1" LoadState)" = loaded ] || contains "$pending_paths" "/etc/systemd/system/$1"
}

# The next three functions take a line of `services`.
check_before_stop() {
  read_service_state "$1"
  [ "$service_state" = active ] || return 0
  has_systemd || healthy=$healthy$newline$1
  [ "$2$3" = firstrestart ] || return 0
  can_start_again "$1" || fail "$problem"
}

list_first_stop() {
  [ "$2" != first ] || stops=$newline$1$stops
}

list_wanted_service() {
  local other
  case $3 in
    leave) say_left_service note "$1" ;;
    stop) say note "$1: state restored (inactive, by stop)" ;;
    resume) systemctl start --no-block -- "$1"; say note "$1: left to systemd, which was already restarting it before the run" ;;
    *)
      wanted_units=$wanted_units$newline$1
      has_systemd || return 0
      # A restart also restarts these.
      for other in $(show_unit "$1" RequiredBy,BoundBy,ConsistsOf); do
        if contains "$healthy" "$other" && ! contains "$named$started" "$other"; then dependents=$dependents$newline$other; fi
      done
      ;;
  esac
}

stop_service() {
  read_service_state "$1"
  [ "$service_state" = inactive ] || change_service stop "$1" || fail "$problem"
}

# Adds the unit to `ordered`, after the wanted units that systemd starts before it.
order_unit() {
  local other
  if contains "$visited" "$1"; then return; fi
  visited=$visited$newline$1
  if has_systemd; then
    for other in $(show_unit "$1" After); do
      if contains "$wanted_units" "$other"; then order_unit "$other"; fi
    done
  fi
  ordered=$ordered$newline$1
}

# A failure is only noted, so that the other services still start.
activate_service() {
  local action=start
  read_service_state "$1"
  if [ "$service_state" = unstable ]; then
    action=restart
  elif [ "$service_state" = active ]; then
    if contains "$actions" "$1${tab}later${tab}restart"; then action=restart; fi
    if contains "$actions" "$1${tab}later${tab}reload"; then action=reload; fi
    if [ "$action" != start ] && ! can_start_again "$1"; then refusal=${refusal:-$problem}; return; fi
  fi
  case $service_state/$action in
    # With systemd, this waits for a start that is under way.
    active/start) ! has_systemd || control start "$1" >/dev/null 2>&1 ;;
    */reload) reloaded=$reloaded$newline$1; change_service reload "$1" || refusal=${refusal:-$problem} ;;
    *)
      launched=$newline$1$launched
      if change_service "$action" "$1" || contains "$unrelated" "$1"; then return; fi
      start_problem=${start_problem:-$problem}
      read_service_state "$1"
      [ "$service_state" != active ] || refusal=${refusal:-$problem}
      ;;
  esac
}

note_service_run() {
  read_service_state "$1"
  runs=$runs$newline$1$tab$service_run
}

check_service_run() {
  read_service_state "$1"
  [ "$service_state$service_run" = "active$2" ] || down=$down$newline$1
}

note_bystander() {
  contains "$unrelated" "$1" || unrelated=$unrelated$newline$1
}

# start_units ACTIONS: activates `wanted_units` and the affected ones, and sets `down` to those that did not stay up. The second round is for a
# service that needs another without declaring it.
start_units() {
  local actions="$1" visited ordered runs pending_paths=''
  find_affected_units
  for_each note_bystander "$bystanders"
  for _ in 1 2; do
    wanted_units=$wanted_units$affected$bystanders visited='' ordered='' runs='' down='' start_problem=''
    for_each order_unit "$wanted_units"
    for_each activate_service "$ordered"
    wanted_units=$ordered actions=''
    for_each note_service_run "$ordered"
    if [ -n "$launched" ]; then sleep 3; elif [ -n "$ordered" ]; then sleep 1; fi
    for_each check_service_run "$runs"
    find_affected_units
    for_each note_bystander "$bystanders"
    down=$down$affected$bystanders
    [ -n "$down" ] || return 0
  done
}

say_active() {
  local how='still running'
  ! contains "$unrelated" "$1" || return 0
  if contains "$reloaded" "$1"; then how=reloaded; fi
  if contains "$launched" "$1"; then how='started again'; fi
  say note "$1: state restored (active, $how)"
}

say_unrelated() {
  if contains "$down" "$1"; then
    say note "$1 is DOWN and does not start. It does not depend on the restored services, so the restore stays"
  else
    say note "$1 had failed, and is running again"
  fi
}

activate_services() {
  local wanted_units='' dependents='' refusal='' unit
  for_each list_wanted_service "$services"
  wanted_units=$wanted_units$dependents
  start_units "$services"
  for unit in $down; do
    contains "$unrelated" "$unit" || fail "${start_problem:-$unit does not stay up, but was running before the run}"
  done
  [ -z "$refusal" ] || fail "$refusal"
  for_each say_active "$wanted_units"
  for_each say_unrelated "$unrelated"
}

# After a failed restore, brings back the services that were healthy when it began, with the files that they had then.
recover_services() {
  local unit wanted_units='' refusal='' expected="$healthy" started='' is_needed=''
  find_affected_units
  for unit in $named $affected $launched; do
    contains "$healthy" "$unit" || continue
    wanted_units=$wanted_units$newline$unit
    ! contains "$unrelated" "$unit" || continue
    read_service_state "$unit"
    if [ "$service_state" != active ] || contains "${down-}" "$unit"; then is_needed=yes; fi
  done
  [ -n "$is_needed" ] || return 0
  if [ -n "$changes" ]; then
    for unit in $launched; do change_service stop "$unit"; done
    if (for_each take_back "$changes"); then say reverted; else say note "only some of the step's files were put back"; fi
    (reload_systemd)
    for unit in $reloaded; do change_service reload "$unit"; done
  fi
  start_units ''
  for unit in $wanted_units; do
    if contains "$down" "$unit"; then say note "$unit is DOWN and does not start"; else say note "$unit is running again"; fi
  done
}
