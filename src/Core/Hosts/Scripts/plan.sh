# shellcheck shell=dash
# Decides what a restore does with services. It changes nothing. `services` has a line "NAME first|later ACTION" for each, in the order in which
# to start them. `first` means that the service stops before its files are restored.

# list_restart NAME VERB: adds the line that a step would have recorded to `repeated`. A service that is down stays down.
list_restart() {
  [ "$2" != run ] || return 0
  read_service_state "$1"
  [ "$service_state" != inactive ] || return 0
  if has_systemd; then set -- "$(show_unit "$1" Id)" "$2"; fi
  repeated="$repeated$1 $2 active$newline"
}

# Services that the run left stopped start in reverse order. The others follow in the order in which the run last started them.
list_service_actions() {
  local entry
  set --
  for entry in $entries; do
    [ -e "$entry/services" ] || continue
    set -- "$entry/services" "$@"
    [ ! -e "$entry/running" ] || set -- "$entry/running" "$@"
  done
  [ "$#$repeated" = 0 ] || printf '%s' "$repeated" | awk -v OFS="$tab" '
    NF == 1 { if (!($1 in first)) first[$1] = "active"; next }
    !($1 in first) { first[$1] = $3 }
    { position[$1] = $2 == "stop" ? -NR : NR }
    $2 != "attempt" { used[$1] = 1 }
    $3 == "inactive" || $2 == "stop" { stopped[$1] = 1 }
    $2 == "reload" { reloaded[$1] = 1 }
    $2 == "restart" { restarted[$1] = 1 }
    END {
      for (name in position) {
        if (first[name] == "inactive") action = used[name] ? "stop" : "leave"
        else if (first[name] == "unstable") action = "resume"
        else if (stopped[name] || restarted[name]) action = "restart"
        else action = reloaded[name] ? "reload" : "start"
        print position[name], name, (stopped[name] ? "yes" : "no"), action
      }
    }' "$@" - | sort -n
}

# list_difference FILE OTHER: prints the lines that only the first has.
list_difference() {
  awk 'FILENAME == ARGV[1] { seen[$0]; next } !($0 in seen)' "$2" "$1"
}

# Sets `expected` to the units that ran before the steps or the restore, and `started` to those that the steps started.
read_running_units() {
  local entry oldest='' unit gained=''
  healthy=$newline$(list_running_units)
  expected=$healthy started=''
  # An interrupted restore has left its own list.
  [ ! -e "$run/running" ] || expected=$expected$newline$(cat -- "$run/running")
  for entry in $entries; do
    if [ ! -e "$entry/services" ] || [ ! -e "$entry/running.after" ]; then continue; fi
    oldest=$newline$(cat -- "$entry/running")
    gained="$gained $(list_difference "$entry/running.after" "$entry/running")"
    # By the time of an undo, people may have stopped other units on purpose.
    if [ "$scope" = undo ]; then
      expected=$expected$newline$(list_difference "$entry/running" "$entry/running.after")
    else
      expected=$expected$oldest
    fi
  done
  for unit in $gained; do contains "$oldest" "$unit" || started=$started$newline$unit; done
}

# is_linked_to_cause UNIT PROPERTIES
is_linked_to_cause() {
  local other
  for other in $(show_unit "$1" "$2"); do
    if contains "$causes" "$other"; then return 0; fi
  done
  return 1
}

has_failed_unit() {
  systemctl is-failed -q -- "$1"
}

depends_on_cause() {
  case "$displaced " in *" $1 "*) return 0 ;; esac
  is_linked_to_cause "$1" Requires,Requisite,BindsTo,PartOf,StopPropagatedFrom,Conflicts,ConflictedBy && return
  has_failed_unit "$1" && is_linked_to_cause "$1" Wants,After
}

is_down_by_accident() {
  has_failed_unit "$1" || depends_on_cause "$1"
}

# collect_units TEST: sets `collected` to the expected units that are down and pass the test. Each one becomes a cause for the others.
collect_units() {
  local unit previous=-
  collected=''
  while [ "$previous" != "$collected" ]; do
    previous=$collected
    for unit in $expected; do
      if contains "$running$causes" "$unit" || ! "$1" "$unit"; then continue; fi
      collected=$collected$newline$unit causes=$causes$newline$unit
    done
  done
}

# Sets `affected` to the expected units that are down because of the named ones, and `bystanders` to those that have failed without depending on
# them. Those may only lack a declared dependency, so a restore tries to start them, but succeeds without them.
find_affected_units() {
  local unit running collected causes="$named$started" displaced=''
  affected='' bystanders=''
  has_systemd || return 0
  running=$newline$(list_running_units)
  for unit in $causes; do displaced="$displaced $(show_unit "$unit" Conflicts)"; done
  collect_units depends_on_cause
  affected=$collected
  collect_units is_down_by_accident
  bystanders=$collected
}

# Succeeds if stopping the unit would also stop one that the run did not start.
is_needed_by_others() {
  local other
  has_systemd || return 1
  for other in $(show_unit "$1" RequiredBy,BoundBy); do
    if contains "$healthy" "$other" && ! contains "$started$named" "$other"; then return 0; fi
  done
  return 1
}

# Sets `config_test` for the servers that can check their configuration while they run.
find_config_test() {
  [ "$me" = 0 ] || return 1
  case ${1%.service} in
    nginx) config_test='nginx -tq' ;;
    ssh | sshd | ssh.socket | sshd.socket) config_test='sshd -t' ;;
    apache2 | httpd) config_test='apachectl -t' ;;
    haproxy) config_test='haproxy -c -f /etc/haproxy/haproxy.cfg' ;;
    *) return 1 ;;
  esac
  if has_systemd; then
    case $(show_unit "$1" ExecStart) in *nginx*' -'[cp]' '* | *' -f '*' -f '*) return 1 ;; esac
  fi
  has "${config_test%% *}"
}

classify_restored_path() {
  read_change || return 0
  case $path in /etc/*) restores=${restores:-settings} ;; *) restores=data ;; esac
}

# Sets `restores` to `settings` or `data` if the entries restore any.
classify_entries() {
  local entry
  for entry in $entries; do
    [ -e "$entry/restored" ] || for_each_record classify_restored_path
    for_each_tree classify_tree
    if [ -s "$entry/checkouts.after" ] && [ ! -e "$entry/restored" ]; then restores=${restores:-settings}; fi
  done
}

# Succeeds if the rollback of the whole run, or the whole undo, restores no file that a service could have read.
is_run_intact() {
  local number=0 entry
  if [ "${selection-}" = alone ]; then
    for entry in $entries; do
      if [ -e "$entry/restored" ] && [ ! -e "$entry/intact" ]; then return 1; fi
    done
    [ -z "$restores" ]
    return
  fi
  [ "$scope" = run ] || return 1
  while entry=$run/$((number += 1)) && [ -d "$entry" ]; do
    [ -e "$entry/intact" ] || return 1
  done
}

name_service() {
  named=$named$newline$2
}

# plan_service POSITION NAME WAS_STOPPED ACTION
plan_service() {
  local action="$4" timing=later
  case $action in
    restart | reload) if is_run_intact; then action=start; fi ;;
    stop) if is_needed_by_others "$2"; then action=leave; fi ;;
  esac
  # A service may overwrite its files while it stops. Those with a configuration test do not, and can stay up if the test fails.
  case $action/$3/$restores in
    stop/* | restart/yes/data) timing=first ;;
    restart/yes/settings | restart/no/data) find_config_test "$2" || timing=first ;;
  esac
  services=$services$newline$2$tab$timing$tab$action
}

plan_services() {
  local actions restores='' repeated='' newer_trees=''
  services='' named='' affected='' healthy=''
  for_each list_restart "$restarts"
  actions=$(list_service_actions)
  [ -n "$actions" ] || return 0
  classify_entries
  if is_run_intact; then restarts=''; fi
  read_running_units
  for_each name_service "$actions"
  for_each plan_service "$actions"
}

# say_left_service TAG NAME
say_left_service() {
  say "$1" "$2 stays as it is, because the run did not start it or other units now need it"
}

say_service() {
  read_service_state "$1"
  if [ "${3-}" = leave ]; then say_left_service warning "$1"; else say service "$1" "$service_state" "${3:-start}"; fi
}

say_bystander() {
  say_service "$1" later try
}

say_restart() {
  [ "$2" != run ] || return 0
  read_service_state "$1"
  say repeat "$1" "$2" "$service_state"
}

say_services() {
  for_each say_restart "$restarts"
  [ -n "$services" ] || return 0
  find_affected_units
  for_each say_service "$services$affected"
  for_each say_bystander "$bystanders"
}
