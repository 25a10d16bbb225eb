# shellcheck shell=dash
# The checks of an inspection that do not depend on the command's files.

check_store() {
  if [ -e "$base" ] && [ ! -O "$base" ]; then
    say unavailable "$base belongs to another user"
  elif ! has_room "$base" 131072 && ! can_save_in_memory; then
    say unavailable "the disk of $base is full or read-only"
  fi
}

check_guard() {
  if [ ! -d /run/systemd/system ]; then
    say unguarded 'the host does not run systemd'
  elif ! has_room "$base" 262144 || ! has_room /etc/systemd/system 4096; then
    say unguarded 'the disk is full or read-only'
  fi
}

# check_upload PATH BYTES: copy.sh receives the whole file beside the old one, or else in /var/tmp.
check_upload() {
  local directory="${1%/*}/"
  [ -w "$directory" ] || directory=/var/tmp
  has_room "$directory" "$2" || say refuse "the disk has no room to receive $1"
}
