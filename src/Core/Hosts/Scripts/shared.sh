# shellcheck shell=dash
# Restores what root changed in a directory that other users control. They can replace any part of the path at any time, so root never follows
# it. The file's owner writes its content. Root only renames and removes one name in the open, checked directory.

# Sets `kept` to a copy of what is at the path now, or to -.
keep_shared() {
  local name="${path##*/}"
  kept=-
  [ "$kind" != absent ] || return 0
  [ "$kind" != special ] || fail "$path was not restored: it is a device, socket or pipe"
  open_kept_directory
  has_space "$kept" $((size * 2)) || fail "$path was not restored: too little space in $base to keep its present version"
  kept=$kept/$name
  if [ "$kind" = directory ]; then
    attempt "$path" install -d -m "$mode" -o "$uid" -g "$gid" -- "$kept"
  else
    attempt "$path" timeout 120 cp -P --preserve=all -- "$from/$name" "$kept"
    say note "kept the replaced version of $path as $kept"
  fi
}

# put_shared PATH SOURCE|-: replaces the name with a copy of the source, or removes it.
put_shared() {
  local path="$1" name="${1##*/}" stage=".cavra-restore-$run_key"
  open_directory 7 "${path%/*}"
  if [ -d "$from/$name" ] && [ ! -L "$from/$name" ]; then attempt "$path" rmdir -- "$from/$name"; fi
  if [ "$2" = - ]; then
    attempt "$path" rm -f -- "$from/$name"
  else
    make_private_directory "${path%/*}/$stage"
    open_directory 8 "${path%/*}/$stage"
    attempt "$path" rm -df -- "$into/entry"
    attempt "$path" cp -a -- "$2" "$into/entry"
    attempt "$path" mv -fT -- "$into/entry" "$from/$name"
    rmdir -- "$from/$stage" 2>/dev/null
  fi
  exec 7<&- 8<&-
}

# Keeps the inode, which bind mounts and running programs refer to. Fails if the owner cannot do that.
rewrite_as_owner() {
  [ "$kind$old_kind$inode" = "filefile${saved_stamp%@*}" ] && [ "$uid" != 0 ] && has_same_metadata "$state" "$saved_state" || return 1
  # Nothing of root's may be open in the owner's process, not even the saved copy.
  # shellcheck disable=SC2002
  problem=$(cat -- "$record.copy" | as_user "$uid" "$gid" dd of="$path" oflag=nofollow,nonblock conv=nocreat status=none 2>&1) || return 1
  problem=$(: | as_user "$uid" "$gid" touch -chm -d "${saved_stamp#*@}" -- "$path" 2>&1)
  return 0
}

restore_shared() {
  open_directory 7 "${path%/*}"
  keep_shared
  exec 7<&-
  log_change tree put_shared "$path" "$kept"
  if [ "$old_kind" = absent ]; then put_shared "$path" -; else rewrite_as_owner || put_shared "$path" "$record.copy"; fi
}
