# shellcheck shell=dash
# Locates a run's saved copies, and performs the request in CAVRA_CHANGE. A login certificate does not cover the request, so it can name only
# entries and steps of this run.

umask 077
if [ "$me" = 0 ]; then base=/var/lib/cavra-saved; else base=/var/tmp/cavra-saved-$me; fi
# On a full disk, root keeps the state of services here.
memory_base=/run/cavra-saved

locate_run() {
  run=$base/$1
  if [ "$me" = 0 ] && [ -d "$memory_base/$1" ]; then run=$memory_base/$1; fi
}

locate_run "$run_key"
# The private copies of the other runs in an undo.
private_elsewhere=''

# has_room DIRECTORY BYTES: whether this user can create a few files there, or in the nearest parent that exists.
has_room() {
  local directory="$1"
  while [ ! -d "$directory/" ]; do directory=${directory%/*}; done
  [ -w "$directory/" ] && has_capacity "$directory" "$2"
}

has_capacity() {
  local free
  # shellcheck disable=SC2046
  set -- "$2" $(stat -f -c '%S %b %a %f %c %d' -- "$1/")
  [ $# = 7 ] && [ "$3" != 0 ] || return 0
  # Root can use the reserved blocks, except for up to 4,096 that ext4 keeps for itself.
  free=$(($5 - ($3 < 163840 ? $3 / 40 : 4096)))
  [ "$me" = 0 ] && [ "$free" -gt "$4" ] || free=$4
  [ $((free * $2)) -ge "$1" ] && { [ "$6" = 0 ] || [ "$7" -ge 24 ]; }
}

can_save_in_memory() {
  [ "$me/${has_only_services-}" = 0/yes ]
}

check_base() {
  [ "${run%/*}" != "$memory_base" ] || [ -e "$base" ] || return 0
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

# The file `step` has a suffix if the entry holds more than copies, or lacks a file's content (ADR 41).
read_step() {
  local name
  for name in step step.uncopied step.containers step.checkouts step.local; do
    if read -r entry_step count 2>/dev/null <"$entry/$name"; then return 0; fi
  done
  return 1
}

is_private_copy() {
  if contains "$private_elsewhere" "$1"; then return 0; fi
  [ -e "$run/private" ] && contains "$(cat -- "$run/private")" "$1"
}

# for_each_record FUNCTION: calls it for each `record` of the entry, last first, so that children come before their parents.
for_each_record() {
  local number record allows_shared
  read_step || fail "the saved copies in $entry are missing"
  number=$((count + 1))
  while [ $((number -= 1)) -gt 0 ]; do
    select_record
    "$1"
  done
}

select_record() {
  record=$entry/$number allows_shared=''
  [ ! -e "$record.foreign" ] || allows_shared=yes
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

# Removes the run directory $1, and the tags that have kept its images.
# shellcheck disable=SC2016
remove_run='[ ! -e "$1/images" ] || xargs docker rmi <"$1/images" >/dev/null 2>&1; rm -rf -- "$1"'

set_expiry() {
  write_lines "$1/expires" $((now + lifetime))
  if [ "$me" = 0 ] && [ -d /run/systemd/system ]; then
    systemd-run -q --unit="cavra-saved-${1##*/}" --on-active="$lifetime" sh -c "$remove_run" sh "$1" >/dev/null 2>&1
  fi
}

main() {
  case $CAVRA_CHANGE in *[!a-z0-9\ ,-]*) fail 'the request is invalid' ;; esac
  # shellcheck disable=SC2086
  set -- $CAVRA_CHANGE
  case " $requests " in *" $1 "*) "$@" ;; *) fail "this step cannot $1" ;; esac
}
