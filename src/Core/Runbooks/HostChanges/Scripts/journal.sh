# shellcheck shell=dash disable=SC2034,SC2154
# Locates a run's saved copies, and performs the request in CAVRA_CHANGE. A login certificate does not cover the request, so it can name only
# entries and steps of this run.

umask 077
if [ "$me" = 0 ]; then base=/var/lib/cavra-saved; else base=/var/tmp/cavra-saved-$me; fi
run=$base/$run_key

has_systemd() {
  [ -d /run/systemd/system ]
}

check_base() {
  if [ -L "$base" ] || [ ! -d "$base" ] || [ ! -O "$base" ]; then fail "$base must be a directory that belongs to the step's user"; fi
}

write_lines() {
  local file="$1"
  shift
  printf '%s\n' "$@" >"$file" || fail "too little space in $base"
}

mark() {
  true >"$entry/$1" || fail "too little space in $base"
}

write_record() {
  write_lines "$1" "$2" "$state" "$stamp" "$details"
}

read_record() {
  { IFS= read -r path && IFS= read -r saved_state && read -r saved_stamp && IFS= read -r saved_details; } <"$1" || fail "$1 is damaged"
}

main() {
  case $CAVRA_CHANGE in *[!a-z0-9\ ,-]*) fail 'the request is invalid' ;; esac
  # shellcheck disable=SC2086
  set -- $CAVRA_CHANGE
  case " $requests " in *" $1 "*) "$@" ;; *) fail "this step cannot $1" ;; esac
}
