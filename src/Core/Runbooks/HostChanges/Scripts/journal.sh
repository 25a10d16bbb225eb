# shellcheck shell=dash disable=SC2034,SC2154
# Locates a run's saved copies, and performs the request in CAVRA_CHANGE. A login certificate does not cover the request, so it can name only
# entries and steps of this run.

umask 077
if [ "$me" = 0 ]; then base=/var/lib/cavra-saved; else base=/var/tmp/cavra-saved-$me; fi
run=$base/$run_key
# The private copies of the other runs in an undo.
private_elsewhere=''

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

# An entry that lacks a file's content has another name for `step`. Level 8 scripts would delete the only copy, and so cannot find the entry.
read_step() {
  { read -r entry_step count <"$entry/step" || read -r entry_step count <"$entry/step.uncopied"; } 2>/dev/null
}

is_private_copy() {
  if contains "$private_elsewhere" "$1"; then return 0; fi
  [ -e "$run/private" ] && contains "$(cat -- "$run/private")" "$1"
}

# for_each_record FUNCTION: calls it for each `record` of the entry, last first, so that children come before their parents.
for_each_record() {
  local number record
  read_step || fail "the saved copies in $entry are missing"
  number=$((count + 1))
  while [ $((number -= 1)) -gt 0 ]; do
    record=$entry/$number
    "$1"
  done
}

# Sets `metadata` to a state without its digest.
read_metadata() {
  local IFS="$tab"
  # shellcheck disable=SC2086
  set -- $1
  metadata="$1 $2 $3 $4 $6"
}

has_same_metadata() {
  read_metadata "$1"
  set -- "$metadata" "$2"
  read_metadata "$2"
  [ "$1" = "$metadata" ]
}

set_expiry() {
  write_lines "$1/expires" $((now + lifetime))
  if [ "$me" = 0 ] && [ -d /run/systemd/system ]; then
    systemd-run -q --unit="cavra-saved-${1##*/}" --on-active="$lifetime" rm -rf -- "$1" >/dev/null 2>&1
  fi
}

main() {
  case $CAVRA_CHANGE in *[!a-z0-9\ ,-]*) fail 'the request is invalid' ;; esac
  # shellcheck disable=SC2086
  set -- $CAVRA_CHANGE
  case " $requests " in *" $1 "*) "$@" ;; *) fail "this step cannot $1" ;; esac
}
