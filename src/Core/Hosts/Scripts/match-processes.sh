# shellcheck shell=sh
# Lists and signals processes. The functions take SIGNAL ids ID... or SIGNAL search PGREP_ARGUMENT...
# A process is identified by its ID, its start time and the boot, because IDs are reused.

# read_process ID: sets key, started and session. It starts no program, so that a signal can follow at once.
read_process() {
  fields=''
  { while IFS= read -r line; do fields=$line; done <"/proc/$1/stat"; } 2>/dev/null
  [ -n "$fields" ] || return 1
  # The process's name can contain anything, and ends at the last parenthesis.
  # shellcheck disable=SC2086
  set -- "$1" ${fields##*) }
  session=$5 started=${21} key=$1:${21}:$boot
}

# Sets ids. Fails if one of them is not a single process.
select_processes() {
  set -f
  read -r boot </proc/sys/kernel/random/boot_id && read_process $$ || return
  own_session=$session selection=$2
  shift 2
  if [ "$selection" = ids ]; then ids=$*; else ids=$(pgrep "$@") || [ $? = 1 ] || return; fi
  for id in $ids; do
    case $id in 0* | *[!0-9]*) return 1 ;; esac
  done
}

list_processes() {
  select_processes "$@" || return
  booted=$(sed -n 's/^btime //p' /proc/stat)
  ticks=$(getconf CLK_TCK) || ticks=100
  for id in $ids; do
    if ! read_process "$id" || [ "$session" = "$own_session" ]; then continue; fi
    uid=$(awk '$1 == "Uid:" { print $3 }' "/proc/$id/status")
    user=$(id -nu "$uid") || user=$uid
    unit=$(tr / '\n' <"/proc/$id/cgroup" | awk '/^[!-~]+\.(service|scope)$/ { unit = $0 } END { print unit }')
    since=$(date -u -d "@$((booted + started / ticks))" '+%Y-%m-%d %H:%M:%S UTC')
    name=$(head -c 4096 "/proc/$id/cmdline" | tr '\0\n' '  ')
    [ -n "$name" ] || name="[$(tr -d '\n' <"/proc/$id/comm")]"
    say entry "$key" 0 "PID $id, user $user, unit ${unit:-none}, started $since" "${name% }"
  done
}

# The key "checked" stands for all matches. Unlike the typed command, this never signals the step's own shell.
limit_processes() {
  if ! select_processes "$@"; then
    echo 'no signal was sent, because the processes cannot be identified' >&2
    return 1
  fi
  # shellcheck disable=SC2086
  keys=$(printf ' %s ' $approved)
  has_sent='' has_failed=''
  for id in $ids; do
    if ! read_process "$id"; then
      [ "$selection" = search ] || echo "kill: ($id) - No such process" >&2
    elif [ "$session" != "$own_session" ]; then
      case $keys in
        *" $key "* | ' checked ') if kill "-$1" "$id"; then has_sent=yes; else has_failed=yes; fi ;;
        *) echo "no signal was sent to $id, because it is not one of the approved processes" >&2 ;;
      esac
    fi
  done
  [ -n "$has_sent" ] && { [ "$selection" = search ] || [ -z "$has_failed" ]; }
}
