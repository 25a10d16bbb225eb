# shellcheck shell=dash
# Receives or sends one file for FileCopyScript. An upload leaves what `cp -T` would, but touches the file only after every byte has arrived.
# Login certificates contain a hash of this code without its comment lines.

fail() {
  printf '%s\n' "$1" >&2
  exit 1
}

download() {
  [ -e "$path" ] || fail "$path does not exist or is not accessible"
  [ -f "$path" ] || fail "$path is not a regular file"
  [ "$(stat -L -c %s -- "$path")" -le "$max_bytes" ] || fail "$path is larger than $((max_bytes / 1073741824)) GiB"
  exec cat -- "$path"
}

check_destination() {
  if [ -e "$path" ] || [ -L "$path" ]; then
    [ ! -d "$path" ] || fail "$path is a directory. Add the file's name, or a final slash"
    [ -f "$path" ] || fail "$path is not a regular file"
    [ -w "$path" ] || fail "cannot write $path. Use --become with a user who can"
    path=$(readlink -f -- "$path") || exit
  else
    [ -d "${path%/*}/" ] || fail "the directory ${path%/*} does not exist or is not accessible"
    [ -w "${path%/*}/" ] || fail "cannot write in ${path%/*}/. Use --become with a user who can"
  fi
}

# require_space PATH BYTES: an upload must not fill a disk that services use.
require_space() {
  # shellcheck disable=SC2046
  set -- "$1" "$2" $(stat -f -c '%S %b %a %f' -- "$1")
  local blocks="$5"
  [ "$(id -u)" != 0 ] || blocks=$6
  [ "$4" = 0 ] || [ $((blocks * $3)) -ge "$2" ] || fail "too little space for $path ($size bytes)"
}

# Enters a private directory, in which nobody can read or replace the unfinished file.
enter_stage() {
  if ! stage=$(mktemp -d "${path%/*}/.cavra-upload.XXXXXX" 2>/dev/null); then
    [ -e "$path" ] || fail "cannot create a file in ${path%/*}/"
    stage=$(mktemp -d /var/tmp/.cavra-upload.XXXXXX) || exit
    in_place=yes
  fi
  trap 'rm -rf -- "$stage"' EXIT
  cd "$stage" || exit
  if [ ! -O . ] || [ -n "$(ls -A)" ]; then fail "$stage was replaced"; fi
}

# Succeeds if a new file can have the old one's attributes, owner, names and file system. BusyBox cannot copy attributes.
imitate_file() {
  cp --attributes-only --preserve=all -- "$path" content 2>/dev/null || return
  [ "$(stat -c '%a %u %g %h %d' content)" = "$(stat -c '%a %u %g %h %d' -- "$path")" ]
}

prepare_file() {
  if [ ! -e "$path" ]; then
    # cp applies the umask or the directory's default ACL.
    true >empty && chmod "$mode" empty && cp empty content || exit
    mode=$(stat -c %a content) && chmod u+w content || exit
    return
  fi
  mode=''
  if [ -z "$in_place" ] && imitate_file; then return; fi
  in_place=yes
  rm -f content
}

# The worker sends the last bytes only if the hash is the approved one. A host with certificates checks that itself.
receive_content() {
  echo ready
  cat >content || exit
  [ "$(stat -c %s content)" = "$size" ] || fail "the transfer was interrupted, and $path is unchanged"
  [ -z "$sha256" ] || [ "$(sha256sum <content)" = "$sha256  -" ] || fail 'the content is not the approved one'
}

# overwrite_with FILE SIZE: the file is never emptied, so its old content fits again if the disk is full.
overwrite_with() {
  dd if="$1" of="$path" bs=65536 conv=notrunc,fsync && dd if=/dev/null of="$path" bs=1 seek="$2"
} 2>/dev/null

# Until the write is complete, the stage has the new content and the bytes that it overwrites.
overwrite_file() {
  local old_size
  old_size=$(stat -c %s -- "$path") && chmod u+r content && true >>"$path" || exit
  if [ -r "$path" ]; then
    require_space . $((size < old_size ? size : old_size))
    head -c "$size" -- "$path" >overwritten && touch -r "$path" overwritten || exit
  fi
  require_space "$path" $((size - old_size))
  sync content overwritten 2>/dev/null
  if overwrite_with content "$size"; then return; fi
  if overwrite_with overwritten "$old_size"; then
    touch -r overwritten -- "$path" 2>/dev/null
    fail "cannot write $path, so it keeps its old content. Check the free space"
  fi
  trap - EXIT
  fail "$path is only partly written. Recover it from $stage"
}

upload() {
  in_place=''
  # A lost connection ends the input. It must not end the cleanup or the final write.
  trap '' HUP PIPE TERM XFSZ
  check_destination
  enter_stage
  require_space . "$size"
  prepare_file
  receive_content
  [ -z "$mode" ] || chmod "$mode" content || exit
  if [ -z "$in_place" ] && [ -e "$path" ] && is_mounted "$path"; then in_place=yes; fi
  if [ -z "$in_place" ] && mv -fT content "$path" 2>/dev/null; then return; fi
  if [ ! -f "$path" ] || [ -L "$path" ]; then fail "cannot create $path"; fi
  overwrite_file
}
