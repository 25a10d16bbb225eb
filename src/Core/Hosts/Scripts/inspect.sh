# shellcheck shell=dash
# Reports what the worker needs to calculate a preview. It runs as the login user and changes nothing.

visited='' directories='' files=''

# A preview needs no checksum of attributes.
list_attributes() {
  :
}

visit() {
  if contains "$visited" "$1"; then return; fi
  visited=$visited$newline$1
  describe "$1"
  say current "${1:-/}" "$state" "$stamp" "$details"
  case $kind in
    file) files=$files$newline$1; say_content "$1" "$size"; say_attributes "$1" ;;
    directory) directories=$directories$newline${1:-/} ;;
  esac
}

say_attributes() {
  local names=''
  if has getfattr; then
    names=$(getfattr -h -m - -- "$1" 2>/dev/null)
  elif has getcap && [ -n "$(getcap "$1" 2>/dev/null)" ]; then
    names=${newline}security.capability
  fi
  if contains "$names" security.capability; then say capabilities "$1"; fi
  case $names in *"${newline}user."*) say attributes "$1" ;; esac
  if contains "$names" system.posix_acl_access; then say acl "$1"; fi
}

say_file_systems() {
  local IFS="$newline"
  # shellcheck disable=SC2086
  set -- $directories /var/lib/ /var/tmp/
  stat -c "device$tab%n$tab%d" -- "$@" 2>/dev/null
  stat -f -c "space$tab%n$tab%a$tab%S" -- "$@" 2>/dev/null
}

# A file can lose its ACL, and that of a directory can decide the mode of new files.
say_acls() {
  local line IFS="$newline"
  # shellcheck disable=SC2045,SC2086
  for line in $(ls -ldn -- $directories $files); do
    case $line in ??????????+*) say acl "/${line#* /}" ;; esac
  done
}

say_mounts() {
  resolve "$1" keep
  if cut -d ' ' -f 5 /proc/self/mountinfo 2>/dev/null | sed 's/\\040/ /g; s,.*,:&/,' | grep -qF ":$resolved/"; then say mounts "$resolved"; fi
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
    service) check_service "$2" "$3" 2>/dev/null || say refusal "$2" "$3" "$problem" ;;
    user) look_up passwd "$2" ;;
    group) look_up group "$2" ;;
    *)
      resolve "$2" follow
      [ -z "$3" ] || resolve "$2/$3" follow
      [ ! -d "$4" ] || say_mounts "$4"
      ;;
  esac
}

main() {
  local tools=gnu
  cp --version >/dev/null 2>&1 || tools=busybox
  say host "$me" "$(umask)" "$host_locale" "$tools"
  look_up passwd "$me"
  [ ! -d "${HOME-}" ] || say home "$(readlink -f -- "$HOME")"
  visit ''
  list_items
  say_acls
  say_file_systems
}
