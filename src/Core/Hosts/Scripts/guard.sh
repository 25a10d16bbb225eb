# shellcheck shell=dash
# The worker's requests to a lockout guard, which run as root. GuardScript defines the settings, and ADR 41 lists the files of the record.
# A host has one guard at a time, because a revert could otherwise overwrite another guarded change. The steps of a unit share one:
# each but the last holds it, and the next joins it.

set -u
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
umask 077
record=/var/lib/cavra-saved/guard-$key
# A written rollback could print secrets, so its output stays in memory.
if [ "$rollback_kind" = auto ]; then output=$record/output; else output=$live-$key.log; fi
service=cavra-guard.service boot_service=cavra-guard-boot.service
boot_unit=/etc/systemd/system/$boot_service boot_link=/etc/systemd/system/multi-user.target.wants/$boot_service
entry_seconds=60 record_lifetime=604800

say() {
  local IFS='	'
  printf '%s\n' "$*"
}

fail() {
  say error "$(printf %s "$1" | tr -s '[:cntrl:]' ' ' | cut -c -300)"
  exit 0
}

# Confirming and reverting compete to create this link.
decide() {
  ln -s -- "$1" "$record/verdict" 2>/dev/null && sync -- "$record"
}

is_confirmed() {
  [ "$(readlink -- "$record/verdict")" = confirmed ]
}

find_ssh_unit() {
  ssh_unit=sshd.service
  [ "$(systemctl show --value -p LoadState ssh.service)" != loaded ] || ssh_unit=ssh.service
}

# Line numbers are left out, because an edit moves an old error. With -f, visudo accepts the file modes that sudo accepts.
list_errors() {
  local text
  command -v "$1" >/dev/null || return 0
  text=$("$@" 2>&1) || printf '%s\n' "${text:-failed}" | sed -E "/parsed OK/d; s/(line |:)[0-9]+//g; s/^/$1: /"
}

# The test needs /run/sshd, which systemd removes whenever sshd ends.
list_ssh_errors() {
  [ -n "$(list_errors sshd -t)" ] || return 0
  mkdir -m 755 /run/sshd 2>/dev/null
  list_errors sshd -t
}

list_configuration_errors() {
  list_ssh_errors
  list_errors visudo -c -f /etc/sudoers
}

write_boot_unit() {
  # A written rollback may restart sshd, and must follow the units that load firewall rules.
  local order=After=network.target
  [ "$rollback_kind" = written ] || order='Before=ssh.service sshd.service'
  printf '%s\n' '[Unit]' 'Description=Revert a change that Cavra has not confirmed' "$order" \
    '[Service]' Type=oneshot KillMode=process "ExecStart=-/bin/sh $record/program finish boot" >"$boot_unit"
}

write_record() {
  rm -rf -- "$record"
  mkdir -p -- "$record" || return
  echo $(($(date +%s) + record_lifetime)) >"$record/expires" || return
  list_configuration_errors >"$record/errors"
  find_ssh_unit
  if systemctl is-active -q "$ssh_unit"; then : >"$record/ssh-was-active"; fi
  if systemctl is-active -q "${ssh_unit%.*}.socket"; then : >"$record/socket-was-active"; fi
}

# Adds the step's rollback to the record, and its settings to the program.
add_step() {
  if [ "$rollback_kind/$uses_ssh" = auto/yes ]; then : >"$record/uses-ssh"; fi
  printf '%s\n' "$rollback" >"$record/rollback.$step" || fail "cannot write $record"
  printf '%s\n' "$program" '"$@"' >"$record/program.new" || fail "cannot write $record"
  [ "$rollback_kind" = written ] || problem=$(run_rollback flush | sed -n 's/^error.//p')
  [ -z "$problem" ] || fail "$problem"
  sync -- "$record"/*
  { echo "$step $rollback_user" >>"$record/steps" && mv -- "$record/program.new" "$record/program"; } || fail "cannot write $record"
}

check_host() {
  [ -d /run/systemd/system ] || refuse_host 'the host does not run systemd'
  problem=$(run_as_rollback_user true 2>&1) || refuse_host "the host cannot run the rollback as $rollback_user: $problem"
  problem=''
}

refuse_host() {
  say verdict none
  fail "$1"
}

check_start() {
  if systemctl show --value -p ActiveState "$service" "$boot_service" | grep -qE '^(de)?activ'; then
    fail 'an earlier guarded change on the host is still undecided. Try again in a minute'
  fi
  if [ "$rollback_kind/$uses_ssh/$activation/$hold_seconds" = auto/yes//0 ] && [ -n "$(list_ssh_errors)" ]; then
    fail "'sshd -t' already fails, so sshd would not start with the present files. Correct them in a step of their own"
  fi
}

# The command's shell writes its process ID and its exit code to the file for its user.
open_entrance() {
  local user
  for user in "$login_user" "$command_user"; do
    install -m 600 -o "$user" /dev/null "$live/step-$step.$(id -u -- "$user")" || return
  done
}

arm() {
  check_host
  check_start
  trap 'rm -rf -- "$record"' EXIT
  write_record || fail "cannot write $record"
  add_step
  # The guard ends the command's processes itself, because those of a confirmed change or of the rollback must stay.
  problem=$(systemd-run -q --collect --unit="$service" --description='Revert a change unless Cavra confirms it' -p KillMode=process \
    -p TimeoutStopSec=$((rollback_seconds + 120)) \
    -p "ExecStopPost=/bin/sh $record/program finish live" /bin/sh "$record/program" watch_command 2>&1) || fail "$problem"
  trap 'systemctl stop "$service"; disarm; forget' EXIT
  problem=$(exec 2>&1; umask 022; mkdir -p -- "$live" "${boot_link%/*}" && : >"$live/$key" && write_boot_unit \
    && ln -sf -- "$boot_unit" "$boot_link" && open_entrance) || fail "$problem"
  sync -- "$record"/* "$record" "${record%/*}" "$boot_unit" "${boot_unit%/*}" "${boot_link%/*}"
  systemctl is-active -q "$service" || fail "$service has failed. See its journal"
  trap - EXIT
}

check_undecided() {
  if [ ! -e "$live/$key" ] || [ -L "$record/verdict" ]; then fail 'the host restarted, or the deadline passed'; fi
}

join() {
  check_host
  check_undecided
  add_step
  sync -- "$record/steps" "$record"
  problem=$(exec 2>&1; open_entrance && touch "$live/joined") || fail "$problem"
}

# The files need not be valid until the unit's last step.
hold() {
  check_command expected
  touch "$live/held.$step" || fail "cannot write $live"
}

check_command() {
  check_undecided
  read_entrance
  [ -n "$exit_code" ] || fail 'the command did not end'
  [ "$1" = any ] || [ "$exit_code" = "$expected_code" ] || fail "the command exited with code $exit_code"
}

# A login alone would confirm a broken file that is not loaded yet, or that concerns another user.
check_change() {
  check_command "$1"
  # The lines that quote a file are left out, because it can be private.
  problem=$(list_configuration_errors | grep -vxFf "$record/errors") && fail "$(printf '%s\n' "$problem" | grep -m 1 '^[a-z]*: /' \
    || echo "${problem%%:*} rejects the new configuration")"
}

# The command's own reload or restart is enough, unless systemd listens for sshd.
activate() {
  check_change any
  find_ssh_unit
  [ -n "$activation" ] || [ -e "$record/socket-was-active" ] || return 0
  # An error that was already there would end sshd.
  if [ -n "$(list_ssh_errors)" ]; then
    say note "sshd has not loaded the change, because 'sshd -t' still fails"
  elif [ -e "$record/socket-was-active" ]; then
    problem=$(restart_listener 2>&1) || fail "$problem"
    say note "restarted ${ssh_unit%.*}.socket, which listens for sshd"
  elif systemctl is-active -q "$ssh_unit"; then
    [ "$activation" = reload ] || systemctl daemon-reload
    problem=$(systemctl "$activation" "$ssh_unit" 2>&1) || fail "$problem"
    say note "${activation}ed sshd"
  else
    say note 'sshd has not loaded the change, because it is not running'
  fi
}

# confirm expected|any: the argument says which exit codes of the command count.
confirm() {
  is_confirmed || check_change "$1"
  decide confirmed
  report
}

revert() {
  [ -d "$record" ] || { say verdict none; return; }
  decide reverted
  report
}

report() {
  [ ! -e "$live/$key" ] || systemctl stop "$service" 2>/dev/null
  if [ -e "$record/program" ] && grep -qsF "$record/" "$boot_unit"; then systemctl start "$boot_service"; fi
  if is_confirmed; then say verdict confirmed; return; fi
  [ -e "$record/entered" ] || say unchanged
  [ ! -e "$record/booted" ] || say note 'the host has restarted'
  if [ "$rollback_kind" = auto ]; then
    sed -nE 's/^error/note/; /^(before|after|note|unchanged)/p' "$output"
  else
    tail -n 20 "$output" | cut -c -200 | sed -nE 's/[[:cntrl:]]/ /g; s/^./note	&/p'
  fi 2>/dev/null
  echo
  if [ -e "$record/restored" ]; then say verdict reverted; else say verdict failed; fi
}

forget() {
  [ ! -e "$live/$key" ] || fail 'the guard is still running'
  rm -rf -- "$record" "$output"
  rmdir -- "${record%/*}" 2>/dev/null
  # systemd remembers the unit if it was reloaded or booted in the meantime.
  [ -z "$(systemctl list-units --all --no-legend "$boot_service")" ] || systemctl daemon-reload
}

main() {
  case $CAVRA_CHANGE in
    arm | join | hold | activate | 'confirm expected' | 'confirm any' | revert | forget) $CAVRA_CHANGE ;;
    *) fail 'the request is invalid' ;;
  esac
}
