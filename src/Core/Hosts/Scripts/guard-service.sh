# shellcheck shell=dash
# The part of a lockout guard that systemd runs. It needs no worker, network, sudo or PAM.

run_as_rollback_user() {
  local home
  home=$(getent passwd "$rollback_user" | cut -d: -f6)
  [ "$rollback_user" = root ] || set -- setpriv --reuid="$rollback_user" --regid="$(id -g -- "$rollback_user")" --init-groups "$@"
  (
    umask 022
    cd -- "$(getent passwd "$login_user" | cut -d: -f6)" 2>/dev/null || cd /
    exec timeout -k 5 "$rollback_seconds" env -i PATH="$PATH" HOME="$home" USER="$rollback_user" LOGNAME="$rollback_user" "$@"
  )
}

run_rollback() {
  run_as_rollback_user env CAVRA_CHANGE="$1" /bin/sh <"$record/rollback.$step"
}

# Sets `entrance`, `shell_id` and `exit_code`. Fails until the command's shell has announced itself.
read_entrance() {
  shell_id='' exit_code=''
  for entrance in "$live/step-$step".*; do
    [ -s "$entrance" ] || continue
    { read -r shell_id; read -r exit_code; } <"$entrance"
    case $shell_id$exit_code in '' | *[!0-9]*) return 1 ;; *) return 0 ;; esac
  done
  return 1
}

# Sets `groups` to the service's process lists, with either version of control groups.
find_groups() {
  local root group
  groups=''
  group=$(systemctl show --value -p ControlGroup "$service")
  case $group in */"$service") ;; *) return 1 ;; esac
  for root in /sys/fs/cgroup /sys/fs/cgroup/unified /sys/fs/cgroup/systemd; do
    [ ! -e "$root$group/cgroup.procs" ] || groups="$groups $root$group/cgroup.procs"
  done
  [ -n "$groups" ]
}

read_uptime() {
  IFS=. read -r uptime _ </proc/uptime
}

# wait_until SECONDS COMMAND...: ends the service, and so starts the revert, if the command does not succeed in time.
wait_until() {
  local deadline
  read_uptime
  deadline=$((uptime + $1))
  shift
  until "$@"; do
    read_uptime
    [ "$uptime" -le "$deadline" ] || exit 0
    sleep 0.1
  done
}

has_command_ended() {
  [ ! -d "/proc/$shell_id" ] || ! read_entrance || [ -n "$exit_code" ]
}

# The main process. It takes the command's shell into the service, and ends when the time to confirm has passed.
watch_command() {
  local group
  # A trap waits for `sleep`, which would otherwise stay in the service.
  trap 'exit 0' TERM
  find_groups || exit
  wait_until "$entry_seconds" read_entrance
  [ "$(stat -c %u "/proc/$shell_id")" = "${entrance##*.}" ] || exit
  for group in $groups; do echo "$shell_id" >"$group" || exit; done
  : >"$record/entered"
  sync -- "$record"
  : >"$entrance.$shell_id"
  wait_until $((command_seconds + confirm_seconds)) has_command_ended
  wait_until "$confirm_seconds" test -e "$live/held.$step"
  wait_until "$hold_seconds" test -e "$live/joined"
  rm -f -- "$live/joined"
  exec /bin/sh "$record/program" watch_command
}

# Fails if no other process is left in the service.
signal_processes() {
  local process status=1
  while read -r process; do
    if [ "$process" != $$ ] && [ "$process" != 0 ] && kill "-$1" "$process" 2>/dev/null; then status=0; fi
  done <"${groups##* }"
  return "$status"
}

# A command that outlasts the rollback could lock the host again.
stop_command() {
  local signal
  find_groups || return 0
  for signal in TERM 0 0 0 0 0 KILL KILL KILL KILL; do
    signal_processes "$signal" || return 0
    sleep 0.5
  done
}

restart_socket_alone() {
  systemctl daemon-reload && timeout 30 systemctl restart "${ssh_unit%.*}.socket"
}

restart_listener() {
  if is_ssh_socket "${ssh_unit%.*}.socket"; then restart_ssh_socket "$ssh_unit"; else restart_socket_alone; fi
}

has_restored_ssh() {
  [ -e "$record/uses-ssh" ] && ! grep -qx unchanged "$output" && [ -z "$(list_ssh_errors)" ]
}

# recover_ssh live|boot
recover_ssh() {
  ! is_shutting_down || return 0
  if [ "$1" = boot ]; then
    # sshd starts after this, but its socket was generated from the unconfirmed files.
    if [ -e "$record/socket-was-active" ] && has_restored_ssh; then restart_socket_alone; fi
  elif [ -e "$record/socket-was-active" ]; then
    if ! systemctl is-active -q "${ssh_unit%.*}.socket" || has_restored_ssh; then restart_listener; fi
  elif [ -e "$record/ssh-was-active" ]; then
    ! systemctl is-active -q "$ssh_unit" || has_restored_ssh || return 0
    systemctl reset-failed "$ssh_unit"
    systemctl restart "$ssh_unit"
  fi
}

# Restores the steps newest first, each as its own user.
restore_steps() {
  local step rollback_user report status=0 is_unchanged=yes
  while read -r step rollback_user; do
    report=$(run_rollback revert 2>&1)
    printf '%s\n' "$report" | grep -vx unchanged
    printf '%s\n' "$report" | grep -qx unchanged || is_unchanged=''
    printf '%s\n' "$report" | grep -qx end || status=1
  done
  [ -z "$is_unchanged" ] || say unchanged
  return "$status"
}

is_shutting_down() {
  [ "$(systemctl is-system-running)" = stopping ]
}

# take_back live|boot
take_back() {
  local status=0
  if [ "$1" = live ]; then stop_command; else touch "$record/booted"; fi
  [ -e "$record/entered" ] || return 0
  find_ssh_unit
  systemctl reset-failed "$ssh_unit" 2>/dev/null
  if [ "$rollback_kind" = auto ]; then
    tac -- "$record/steps" | restore_steps >"$output" || status=1
  else
    run_rollback revert >"$output" 2>&1 || status=$?
    [ "$status" = 0 ] || echo "the rollback exited with code $status" >>"$output"
  fi
  recover_ssh "$1" || status=1
  return "$status"
}

# finish live|boot: runs when the service ends for any reason, and at the next boot if it could not.
finish() {
  decide reverted
  if is_confirmed; then
    [ -z "$is_undo" ] || run_rollback release >/dev/null
  elif [ ! -e "$record/restored" ]; then
    if take_back "$1"; then
      touch "$record/restored"
      echo "reverted the unconfirmed change $key"
    elif is_shutting_down; then
      return
    fi
  fi
  disarm
}

disarm() {
  rm -rf -- "$boot_link" "$boot_unit" "$record"/rollback.* "$record/program" "$live"
}
