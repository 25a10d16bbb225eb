# shellcheck shell=dash
# Renames directories back and moves new ones aside. It removes nothing, and uses only names directly in open, checked directories.

from=/proc/self/fd/7 into=/proc/self/fd/8

# open_directory DESCRIPTOR PATH: the final dot keeps it from opening anything but a directory.
open_directory() {
  if ! eval "command exec $1<\"\$2/.\"" 2>/dev/null || [ "$(readlink "/proc/self/fd/$1")" != "${2:-/}" ]; then
    fail "$path was not restored: $2 is missing, or has been replaced by a link"
  fi
  case ${2##*/} in .cavra-*)
    case $(stat -L -c '%u %a' "/proc/self/fd/$1") in "$me "*700) ;; *) fail "$path was not restored: $2 has been replaced" ;; esac
    ;;
  esac
}

open_directories() {
  open_directory 7 "$1"
  open_directory 8 "$2"
  is_same_mount "$1" "$2" || fail "$path was not restored: $1 and $2 are on different file systems"
}

make_private_directory() {
  open_directory 8 "${1%/*}"
  [ -d "$into/${1##*/}" ] || attempt "$path" mkdir -m 700 -- "$into/${1##*/}"
}

# move_entry FROM TO IDENTITY
move_entry() {
  open_directories "${1%/*}" "${2%/*}"
  identify "$from/${1##*/}"
  [ "$identity" = "$3" ] || fail "$path was not restored: $1 has been replaced"
  attempt "$path" mv -nT -- "$from/${1##*/}" "$into/${2##*/}"
  identify "$into/${2##*/}"
  [ "$identity" = "$3" ] || fail "$path was not restored: $1 or $2 was replaced during the restore"
  exec 7<&- 8<&-
}

# rename_directory FROM TO IDENTITY STAGE: root first takes it to a private stage, so that nobody can slip something else into another parent.
rename_directory() {
  if [ "$me" != 0 ] || [ "${1%/*}" = "${2%/*}" ]; then move_entry "$@"; return; fi
  make_private_directory "$4"
  [ -d "$4/directory" ] || move_entry "$1" "$4/directory" "$3"
  move_entry "$4/directory" "$2" "$3"
  open_directory 8 "${4%/*}"
  rmdir -- "$into/${4##*/}"
  exec 8<&-
}

# move_names FROM TO LIST
move_names() {
  open_directories "$1" "$2"
  sed -z "s,^,$from/," "$3" | xargs -0r mv -n -t "$into/" -- 2>/dev/null
  [ -z "$(sed -z "s,^,$from/," "$3" | xargs -0r stat -c %i -- 2>/dev/null)" ] || fail "$path was not restored: some files cannot be moved"
  exec 7<&- 8<&-
}

# choose_kept_place PARENT HASH: only what the step itself created expires. Anything else stays in the parent until someone deletes it.
choose_kept_place() {
  open_kept_directory
  hash_tree "$path"
  if [ "$tree_hash" = "$2" ] && is_same_mount "$1" "$kept"; then kept=$(readlink -f -- "$kept"); return; fi
  kept=$1/.cavra-kept-$run_key-$kept_count
  make_private_directory "$kept"
}

# Only root can move a read-only directory to another parent.
allow_moving() {
  [ "$me" = 0 ] || find "$path" -maxdepth "$1" -type d ! -writable -exec chmod u+w -- {} + 2>/dev/null
}

move_aside() {
  identify "$path"
  [ "$identity" != - ] || return 0
  choose_kept_place "${path%/*}" "$1"
  allow_moving 0
  move_entry "$path" "$kept/${path##*/}" "$identity"
  log_change tree move_entry "$kept/${path##*/}" "$path" "$identity"
  say note "kept $path as $kept/${path##*/}"
}

# empty_directory HASH LIST
empty_directory() {
  local parent="${path%/*}"
  [ -e "$path" ] || return 0
  if [ ! -w "$parent/" ] || ! is_same_mount "$parent" "$path"; then parent=$path; fi
  choose_kept_place "$parent" "$1"
  allow_moving 1
  move_names "$path" "$kept" "$2"
  log_change tree move_names "$kept" "$path" "$2"
  say note "kept what the step put into $path in $kept"
}

restore_tree() {
  path=$2
  case $2$3 in */systemd/*) mark reload ;; esac
  case $1 in
    rename)
      path=$3
      identify "$path"
      if [ "$identity" != "$4" ]; then
        move_aside -
        rename_directory "$2" "$3" "$4" "$tree_stage"
        log_change tree rename_directory "$3" "$2" "$4" "$tree_stage"
        say rename "$2" "$3"
      fi
      ;;
    create) move_aside "$5" ;;
    fill) empty_directory "$5" "$entry/trees.$6.names" ;;
    merge) say note "left what the step put into $2, because that directory was not moved away first" ;;
  esac
  mark "trees.$6.done"
  log_change marked "$entry/trees.$6.done"
}

take_back_permissions() {
  local entry="$1"
  restore_permissions 1
}

say_tree_paths() {
  say_tree_path "$tag" "$2"
  say_tree_path "$tag" "$3"
}

restore_trees() {
  local tag=before lines found_as
  lines=$(cat -- "$entry/trees.after")
  found_as=$(for_each say_tree_paths "$lines")
  if [ -e "$entry/trees.permissions" ]; then
    log_change tree take_back_permissions "$entry"
    restore_permissions
  fi
  for_each_tree restore_tree
  printf '%s\n' "$found_as"
  tag=after
  for_each say_tree_paths "$lines"
}
