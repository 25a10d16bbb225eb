# shellcheck shell=dash
# Reports before an approval why `save` would refuse a step. It changes nothing, and reads no file's content.

# Everyone who can view the run sees the reason, so it names no file that took privileges to find.
fail() {
  [ "$(id -u -- "$login")" = "$me" ] || set -- "${2:-one of its paths cannot be saved}"
  say error "$1"
  exit 0
}

save_service() {
  check_service "$1" "$2" 2>/dev/null || refuse "$problem"
}

check_path() {
  local use
  number=$((number + 1))
  eval "use=\$use_$number"
  examine_saved "$1"
  [ "$kind" != special ] || refuse_found "$1" 'is a device, socket or pipe'
  [ "$kind" = file ] || return 0
  if [ ! -r "$1" ] || { [ ! -w "$1" ] && [ ! -O "$1" ]; }; then fail "the step's user cannot read and write $1"; fi
  case $is_chained${use%%m*} in *[!a]*) check_limits "$1" ;; esac
}

# check HINTS [guarded]
check() {
  local number=0 hints="$1," entry="${base%/*}" is_check=yes allows_shared="${can_save_shared-}"
  [ "${2-}" != guarded ] || allow_access_files
  list_items
  [ -z "$trees" ] || check_trees
  for_each check_path "$saved"
  has_room "$base" $((total + 65536 + count * 24576)) || can_save_in_memory || refuse "too little space in $entry"
}
