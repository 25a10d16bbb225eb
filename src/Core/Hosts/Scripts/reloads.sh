# shellcheck shell=dash
# Repeats the commands with which steps made a server read its files, such as `nginx -s reload`. ReloadCall defines their text.

# Each line is "COMMAND required|optional". A command is optional if its step failed, because it may never have worked.
reloads=''

# add_reload COMMAND NEED: a command runs once, at the place of its last use.
add_reload() {
  local line rest='' need="$2" IFS="$newline"
  for line in $reloads; do
    if [ "${line%"$tab"*}" != "$1" ]; then rest=$rest$newline$line; elif [ "${line##*"$tab"}" = required ]; then need=required; fi
  done
  reloads=$rest$newline$1$tab$need
}

# add_later_reload NAME VERB
add_later_reload() {
  [ "$2" != run ] || add_reload "$1" required
}

plan_reloads() {
  local entry oldest_first='' command need restores='' newer_trees=''
  reloads=''
  for entry in $entries; do
    [ ! -e "$entry/commands" ] || oldest_first="$entry $oldest_first"
  done
  for entry in $oldest_first; do
    if [ -e "$entry/commands.ran" ]; then need=required; else need=optional; fi
    while IFS= read -r command; do add_reload "$command" "$need"; done <"$entry/commands"
  done
  for_each add_later_reload "$restarts"
  [ -n "$reloads" ] || return 0
  classify_entries
  if is_run_intact; then reloads=''; fi
}

say_reload() {
  say reload "$1"
}

# run_as_its_user TEXT: without a user in the text, the login user ran the command.
run_as_its_user() (
  command=${1% (as *} user=${SUDO_USER:-${DOAS_USER:-root}}
  if [ "$command" != "$1" ]; then user=${1##* (as } && user=${user%")"}; fi
  umask 022
  unset TZ LC_ALL
  if [ "$me" != 0 ] || [ "$user" = root ]; then exec sh -c "$command"; fi
  # BusyBox's setpriv cannot change the user.
  setpriv --version >/dev/null 2>&1 || exec su -s /bin/sh -c "$command" "$user"
  home=$(getent passwd "$user" | cut -d : -f 6)
  exec env "HOME=$home" "USER=$user" "LOGNAME=$user" setpriv --reuid="$user" --regid="$(id -g -- "$user")" --init-groups -- sh -c "$command"
)

# run_reload COMMAND NEED: the messages go to a file, because a daemon would keep a pipe open.
run_reload() {
  if run_as_its_user "$1" </dev/null >"$run/output" 2>&1; then say note "ran again: $1"; return; fi
  problem="the files are restored, but $1 failed: $(tail -n 1 "$run/output" | cut -c 1-300)"
  [ "$2" = optional ] || fail "$problem"
  say note "$problem"
}
