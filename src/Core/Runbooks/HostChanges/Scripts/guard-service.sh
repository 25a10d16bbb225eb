# shellcheck shell=dash disable=SC2034,SC2154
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
  run_as_rollback_user env CAVRA_CHANGE="$1" /bin/sh <"$record/rollback"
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

# The main process. It takes the command's shell into the service, and ends when the time to confirm has passed.
watch_command() {
  local group tries=$((entry_seconds * 10))
  find_groups || exit
  until read_entrance; do
    [ $((tries -= 1)) -gt 0 ] || exit 0
    sleep 0.1
  done
  [ "$(stat -c %u "/proc/$shell_id")" = "${entrance##*.}" ] || exit
  for group in $groups; do echo "$shell_id" >"$group" || exit; done
  : >"$record/entered"
  sync -- "$record"
  : >"$entrance.$shell_id"
  while [ -d "/proc/$shell_id" ] && read_entrance && [ -z "$exit_code" ]; do sleep 0.5; done
  exec sleep "$confirm_seconds"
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

# `sshd -t` is no condition for a stopped sshd, because it fails once /run/sshd has gone.
recover_ssh() {
  [ -e "$record/ssh-was-active" ] && ! is_shutting_down || return 0
  if systemctl is-active -q "$ssh_unit"; then
    [ "$rollback_kind/$uses_ssh" = auto/yes ] && ! grep -qx unchanged "$output" && [ -z "$(list_errors sshd -t)" ] || return 0
  fi
  systemctl reset-failed "$ssh_unit"
  systemctl restart "$ssh_unit"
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
  run_rollback revert >"$output" 2>&1 || status=$?
  if [ "$rollback_kind" = auto ]; then
    grep -qx end "$output" || status=1
  elif [ "$status" != 0 ]; then
    echo "the rollback exited with code $status" >>"$output"
  fi
  [ "$1" = boot ] || recover_ssh || status=1
  return "$status"
}

# finish live|boot: runs when the service ends for any reason, and at the next boot if it could not.
finish() {
  decide reverted
  if ! is_confirmed && [ ! -e "$record/restored" ]; then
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
  rm -rf -- "$boot_link" "$boot_unit" "$record/rollback" "$record/program" "$live"
}
