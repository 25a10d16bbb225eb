# shellcheck shell=dash
# Reads and controls services, with or without systemd.

has_systemd() {
  [ -d /run/systemd/system ]
}

# control VERB NAME
control() {
  if ! has_systemd; then
    env -u TZ -u LC_ALL service "$2" "$1"
  elif needs_socket_restart "$1" "$2"; then
    restart_ssh_socket "$2"
  else
    systemctl --no-ask-password "$1" -- "$2"
  fi </dev/null
}

show_unit() {
  systemctl show --value -p "$2" -- "$1"
}

# Sets `service_state` to active, inactive, or unstable for a unit that waits for its automatic restart. `service_run` changes with each start,
# and `service_change` also with each reload. Both are - if they are unknown.
read_service_state() {
  service_state='' service_run=- service_change=-
  if has_systemd; then read_unit_state "$1"; else read_daemon_state "$1"; fi
}

read_unit_state() {
  local line IFS="$newline"
  for line in $(systemctl show -p ActiveState,SubState,InvocationID,StateChangeTimestampMonotonic -- "$1"); do
    case $line in
      SubState=auto-restart*) service_state=unstable ;;
      ActiveState=activ* | ActiveState=reloading | ActiveState=refreshing) service_state=${service_state:-active} ;;
      ActiveState=*) service_state=${service_state:-inactive} ;;
      InvocationID=?*) service_run=${line#*=} ;;
      StateChange*) service_change=${line#*=} ;;
    esac
  done
  [ -n "$service_state" ] || fail "cannot read the state of $1"
}

read_daemon_state() {
  local file pid=''
  control status "$1" >/dev/null 2>&1
  case $? in
    0) service_state=active ;;
    1 | 2 | 3) service_state=inactive; return ;;
    *) fail "'service $1 status' does not report whether the service is running" ;;
  esac
  for file in "/run/$1.pid" "/run/$1/$1.pid"; do
    [ ! -f "$file" ] || read -r pid _ 2>/dev/null <"$file"
  done
  case $pid in '' | *[!0-9]*) ;; *) [ ! -d "/proc/$pid" ] || service_run=$pid ;; esac
}

list_running_units() {
  has_systemd || return 0
  systemctl list-units --type=service,socket,timer,path,target --state=active,reloading --plain --no-legend --full | awk '{ print $1 }'
}

# check_service NAME VERB: sets `unit` to the service's full name. Fails with a `problem` if the verb cannot be rolled back.
check_service() {
  local properties=''
  unit=$1
  case $2 in daemon-reload | run) return 0 ;; esac
  if [ "$1" = ssh ] && has_systemd && [ "$(show_unit ssh LoadState)" = not-found ]; then set -- sshd "$2"; fi
  if has_systemd && properties=$newline$(systemctl show -p Id,Type,RemainAfterExit,Transient -- "$1"); then
    unit=${properties#*"${newline}Id="}
    unit=${unit%%"$newline"*}
  fi
  if is_protected_service "${unit%.*}"; then
    problem="$unit $protected_reason"
  elif [ "$2" = enable ] || [ "$2" = disable ]; then
    ! has_systemd || return 0
    problem="the host does not run systemd, so $unit cannot be ${2}d"
  elif contains "$properties" Type=oneshot && contains "$properties" RemainAfterExit=no; then
    problem="$unit runs a job (Type=oneshot), whose work cannot be undone"
  elif [ "$2" = stop ] && contains "$properties" Transient=yes; then
    problem="$unit is a transient unit, which cannot be started again"
  else
    return 0
  fi
  return 1
}

# Enabling and disabling change links with any name, also those of a unit's aliases and its SysV script.
list_enablement() {
  set +f
  find /etc/systemd/system /etc/rc[0-6S].d/ -type l ! -name cavra-guard-boot.service -printf '%p\t%l\n' 2>/dev/null | sort
  set -f
}
