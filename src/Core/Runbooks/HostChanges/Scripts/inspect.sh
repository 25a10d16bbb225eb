# shellcheck shell=dash disable=SC2034,SC2154
# Reports what the worker needs to calculate a preview. It runs as the login user and changes nothing.

visited='' directories=''

# A preview does not show attributes.
list_attributes() {
  :
}

visit() {
  if contains "$visited" "$1"; then return; fi
  visited=$visited$newline$1
  examine "$1"
  # Hashing a large file would take longer than a preview should.
  if [ "$size" -gt "$max_bytes" ]; then summarize "$1" /dev/null; state=$kind$tab$mode$tab$uid$tab$gid$tab-$tab-; else summarize "$1"; fi
  say current "${1:-/}" "$state" "$stamp" "$details"
  case $kind in
    file) say_content "$1" "$size" ;;
    directory) directories=$directories$newline${1:-/} ;;
  esac
}

# An ACL on a directory can decide the mode of new files.
say_acls() {
  local line IFS="$newline"
  # shellcheck disable=SC2045,SC2086
  for line in $(ls -ldn -- $directories); do
    case $line in ??????????+*) say acl "/${line#* /}" ;; esac
  done
}

# look_up passwd|group NAME
look_up() {
  local entry IFS=:
  entry=$(getent "$1" "$2" 2>/dev/null || awk -F: -v key="$2" '$1 == key || $3 == key { print; exit }' "/etc/$1")
  [ -n "$entry" ] || return 0
  # shellcheck disable=SC2086
  set -- "$1" $entry
  if [ "$1" = group ]; then say group "$2" "$4"; return; fi
  say user "$2" "$4" "$5" "$(id -G -- "$2")"
  look_up group "$5"
}

item() {
  case $1 in
    service) ;;
    user) look_up passwd "$2" ;;
    group) look_up group "$2" ;;
    *)
      resolve "$2" follow
      [ -z "$3" ] || resolve "$2/$3" follow
      ;;
  esac
}

main() {
  local tools=gnu
  cp --version >/dev/null 2>&1 || tools=busybox
  say host "$me" "$(umask)" "$host_locale" "$tools"
  look_up passwd "$me"
  visit ''
  list_items
  say_acls
}
