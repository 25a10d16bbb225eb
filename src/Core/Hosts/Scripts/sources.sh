# shellcheck shell=dash
# Reports when each path in CAVRA_CHANGE last changed, followed by the host's time. It changes nothing. Unlike the modification time, the status
# change time cannot be set, and a rename updates it too.
visit() {
  local times
  if [ -d "$1" ] && [ ! -x "$1" ]; then say warning "$source"; fi
  [ -L "$1" ] || [ -f "$1" ] || [ -d "$1" ] || return 0
  times=$(stat -c '%y/%z' -- "$1") || fail "cannot examine $1"
  # A new entry updates both times of a directory, and does not affect the source.
  if [ ! -L "$1" ] && [ -d "$1" ] && [ "${times%/*}" = "${times#*/}" ]; then return; fi
  times=${times#*/}
  say changed "$source" "${times% +0000}"
}

report_source() {
  source=$1
  case $1 in /*) resolve "$1" follow ;; *) resolve "$PWD/$1" follow ;; esac
}

main() {
  local now
  for_each report_source "$CAVRA_CHANGE"
  now=$(date '+%Y-%m-%d %H:%M:%S.%N')
  # BusyBox may lack %N.
  case $now in *.?????????) ;; *) now=${now%.*} ;; esac
  say clock "$now"
}
