# shellcheck shell=dash
# Collects the directories that a step renames, creates or changes the permissions of, and refuses what could not be reversed.

has_tree_functions=yes
deep_roots='' flat_roots='' moved_directory=''
# The resolved patterns of the step's changes to permissions.
permission_patterns=''

# A tree is restored through descriptors, so its path may pass through other users' links.
resolve_tree() {
  local is_tree_path=yes
  resolve "$@"
}

# The second argument of `fail` is the reason without the names of files, for check.sh.
refuse() {
  fail "$1" "$1"
}

# refuse_found PATHS REASON
refuse_found() {
  [ -z "$1" ] || fail "$(printf %.500s "${1%%"$newline"*}" | tr '[:cntrl:]' '?') $2" "one of its paths $2"
}

fail_overlap() {
  fail "the step changes the directory $1 as a whole, and also uses $2. Split it into two steps" \
    'it changes a directory as a whole, and also a path in it. Split it into two steps'
}

refuse_within_trees() {
  local tree IFS="$newline"
  for tree in $tree_paths; do
    if is_within "$1" "$tree"; then fail_overlap "$tree" "$2"; fi
  done
}

refuse_protected_tree() {
  local path IFS="$newline"
  # Other protected paths are directly in one of these.
  case $1 in
    '' | /etc | /etc/default | /etc/sysconfig | */systemd | */systemd/system | /var | /var/lib | /var/tmp | /usr | /home)
      refuse "a part of ${1:-/} $protected_reason"
      ;;
  esac
  if is_protected "$1" || [ -e "$1/.ssh" ]; then refuse_found "$1" "$protected_reason"; fi
  for path in $(list_mounts); do
    if is_within "$path" "$1" && [ "$2$path" != "fill$1" ]; then refuse_found "$path" 'is the mount point of another file system'; fi
  done
}

# add_tree KIND PATH SOURCE
add_tree() {
  local path
  for path in "$2" "$3"; do
    [ "$path" != - ] || continue
    refuse_protected_tree "$path" "$1"
    refuse_within_trees "${path%/*}" "$path"
    [ ! -e "${path%/*}/" ] || [ -r "${path%/*}/." ] || fail "the directory ${path%/*} is not readable"
    identify "$path"
    tree_paths=$tree_paths$newline$path
  done
  trees=$trees$newline$1$tab$2$tab$3$tab$identity
  vacated=$(printf '%s\n' "$vacated" | grep -avxF -- "$2")
}

is_free() {
  contains "$vacated" "$1" || { ! contains "$tree_paths" "$1" && [ ! -e "$1" ] && [ ! -L "$1" ]; }
}

add_new_directory() {
  if is_free "$1"; then add_tree create "$1" -; return; fi
  [ ! -d "$1" ] || [ -r "$1/." ] || fail "the directory $1 is not readable"
  if contains "$tree_paths" "$1" || [ -L "$1" ] || [ -n "$(ls -A -- "$1/" 2>&1)" ]; then
    refuse_found "${1:-/}" 'is not a new or empty directory, and merged files cannot be told apart'
  fi
  add_tree fill "$1" -
  add_permissions "$1" flat "$1"
}

add_rename() {
  if contains "$tree_paths$saved" "$1"; then fail_overlap "$1" 'its new name'; fi
  case $tree_paths in *"$newline$1"/*) fail_overlap "$1" 'a directory in it' ;; esac
  is_free "$2" || refuse_found "${2:-/}" 'already exists'
  [ -n "${is_check-}" ] || is_directory "${2%/*}" || fail "${2%/*} is not a directory. Write the new name without a final slash"
  is_same_mount "${1%/*}" "${2%/*}" || refuse_found "${1:-/}" 'is a directory that would move to another file system'
  add_tree rename "$2" "$1"
  vacated=$vacated$newline$1
}

# add_permissions DIRECTORY deep|flat PATTERN [ENCODED_ROOTS]: the directory contains all that the pattern matches.
add_permissions() {
  local roots
  roots=${4-$(printf '%s\0' "$1" | encode_names)}
  [ -n "$1" ] || fail "a part of / $protected_reason"
  if [ "$2" = deep ]; then deep_roots=$deep_roots$newline$roots; else flat_roots=$flat_roots$newline$roots; fi
  permission_patterns=$permission_patterns$newline$3
  contains "$trees" "permissions$tab$1$tab-$tab-" || trees=$trees${newline}permissions$tab$1$tab-$tab-
}

# resolve_destination PATH NAME
resolve_destination() {
  resolve_tree "$1" follow
  if [ -n "$2" ] && is_directory "$resolved"; then resolve_tree "$resolved/$2" keep; else resolve_tree "$1" keep; fi
}

# Takes the arguments of `item`, and fails unless it is a part of moving or copying a directory.
save_if_directory() {
  case $hint/$1 in
    m/replace)
      moved_directory=''
      resolve_tree "$2" keep
      is_directory "$resolved" || return 1
      moved_directory=$resolved
      ;;
    d/replace)
      [ -n "$moved_directory" ] || return 1
      resolve_destination "$2" "$3"
      add_rename "$moved_directory" "$resolved"
      ;;
    */copy)
      [ -n "$4" ] || return 1
      resolve_tree "$4" keep
      is_directory "$resolved" || return 1
      resolve_destination "$2" "$3"
      add_new_directory "$resolved"
      ;;
    *) return 1 ;;
  esac
  return 0
}

# Stands in for `save_path` where the step has already moved or created a directory.
save_tree_path() {
  case $hint in [dmlx]) fail_overlap "$1" 'its name for a file' ;; esac
  if contains "$vacated" "$1"; then
    add_tree create "$1" -
  elif [ "$hint" = a ]; then
    add_permissions "$1" flat "$1"
  fi
}

# A renamed directory has one name when its permissions are saved, and another when they are recorded.
follow_rename() {
  [ "$1" = rename ] || return 0
  local pattern IFS="$newline"
  for pattern in $permission_patterns; do
    case $pattern in *[*?[]*) pattern=${pattern%%[*?[]*} pattern=${pattern%/*} ;; esac
    is_within "$2" "$pattern" || is_within "$3" "$pattern" || is_within "$pattern" "$3" || continue
    deep_roots=$deep_roots$newline$(printf '%s\0' "$2" "$3" | encode_names)
  done
}

refuse_overlap() {
  local pattern IFS="$newline"
  refuse_within_trees "${1%/*}" "$1"
  if contains "$tree_paths" "$1" && ! contains "$made" "$1"; then fail_overlap "$1" 'its name for a file'; fi
  [ "$me" = 0 ] || return 0
  for pattern in $permission_patterns; do
    # shellcheck disable=SC2254
    case $1 in $pattern/*) fail_overlap "$pattern" "$1" ;; esac
  done
}

find_nested_mount() {
  { printf '%s\n' "$deep_roots" -; list_mounts | sed 's/%/%25/g'; } | awk '
    $0 == "-" { has_roots = 1; next }
    !has_roots { if ($0 != "") roots[$0]; next }
    { path = $0; while (sub("/[^/]*$", "", path)) if (path in roots) print }'
}

find_capabilities() {
  if has getfattr; then
    find_in_roots '-type f -print0' | xargs -0r getfattr -h --absolute-names -m '^security\.capability$' -- | sed -n 's/^# file: //p'
  elif has getcap; then
    find_in_roots '-type f -print0' | xargs -0r getcap
  fi 2>/dev/null
}

# Sets `permissions` to the present state of every entry.
list_permissions() {
  local path
  has perl || has python3 || refuse 'the host needs perl or python3 to restore permissions safely'
  for_each follow_rename "$trees"
  deep_roots=$(printf '%s\n' "$deep_roots" | sort -u)
  flat_roots=$(printf '%s\n' "$flat_roots" | sort -u)
  refuse_found "$(find_nested_mount)" 'is the mount point of another file system'
  permissions=$(find_in_roots -print0 | head -z -n $((max_entries + 1)) | read_permissions)
  [ "$(printf '%s\n' "$permissions" | wc -l)" -le "$max_entries" ] || refuse "the command reaches more than $max_entries entries"
  refuse_found "$(find_unreadable_directory)" 'is a directory that cannot be read'
  # Its owner could rewrite such a file before a restore makes it privileged again.
  refuse_found "$(find_in_roots '-type f -perm /6000 -print -quit')" 'is a setuid or setgid file'
  refuse_found "$(find_capabilities)" 'has capabilities'
  local IFS="$newline"
  for path in $(printf '%s\n' "$permissions" | cut -f 7-); do
    if is_protected "$path"; then refuse_found "$path" "$protected_reason"; fi
  done
  has_space "${base%/*}" $((${#permissions} * 5)) || refuse "too little space in ${base%/*}"
}

check_trees() {
  if ! { find / -maxdepth 0 -printf 1 && stat --version && sed -z q; } </dev/null >/dev/null 2>&1 || [ ! -d /proc/self/fd ]; then
    refuse 'a directory can be restored only with GNU tools and /proc'
  fi
  for_each refuse_overlap "$saved"
  [ -z "$permission_patterns" ] || list_permissions
}

say_saved_tree() {
  say_tree_path before "$2"
  say_tree_path before "$3"
}

save_trees() {
  step_file=step.uncopied
  write_lines "$entry/trees" "$trees"
  for_each say_saved_tree "$trees"
  [ -n "$permission_patterns" ] || return 0
  write_lines "$entry/trees.deep" "$deep_roots"
  write_lines "$entry/trees.flat" "$flat_roots"
  printf %s "$permissions" >"$entry/trees.before" || fail "too little space in $base"
}
