# shellcheck shell=dash
# Stores the state of some files of a git working tree in a directory. Its file `names` lists them. The name on line N has the record `N`, and a
# file or link may have the copy `N.copy`. `index` has their entries in git's index, and `hidden` the flags that hide their changes.

list_snapshot() {
  [ ! -e "$1/names" ] || cat -- "$1/names"
}

# Sets `path`, and describes it. What git cannot reach counts as absent.
describe_local() {
  local allows_shared=yes
  path=$tree/$1
  examine "$path"
  case $kind in blocked | special) clear_status absent ;; esac
  if [ -n "${2-}" ] && [ "$kind" != absent ] && [ "$kind" != directory ]; then
    # Root never follows a path that another user can replace.
    in_parent "$path" timeout 60 cp -P --preserve=all -- "./${path##*/}" "$2" 2>/dev/null ||
      in_parent "$path" cp -Pp -- "./${path##*/}" "$2" 2>/dev/null || fail "cannot save $path in $base"
    if [ "$kind" = file ] && [ -L "$2" ]; then fail "$path was replaced while it was saved"; fi
    summarize "$path" "$2"
  else
    summarize "$path"
  fi
}

# Git removes a directory with its last tracked file, so the parents of a file are stored too.
add_parents() {
  awk '$0 != "" { do print; while (sub("/[^/]*$", "")) }' | sort -u
}

# select_by_name SEPARATOR NAMES: keeps the lines of its input in which a listed name follows the first separator.
select_by_name() {
  { printf '%s\n/\n' "$2"; cat; } | awk -v separator="$1" '
    $0 == "/" { is_input = 1; next }
    !is_input { listed[$0]; next }
    substr($0, index($0, separator) + 1) in listed'
}

# select_index_entries NAMES GIT_ARGUMENT...: prints the lines of ls-files or ls-tree for those names.
select_index_entries() {
  local names="$1"
  shift
  read_git "$@" | tr '\n\0' '\1\n' | select_by_name "$tab" "$names"
}

add_snapshot_file() {
  local path
  snapshot_count=$((snapshot_count + 1))
  describe_local "$1" ${keeps_copies:+"$snapshot/$snapshot_count.copy"}
  write_record "$snapshot/$snapshot_count" "$path"
  printf '%s\n' "$1" >>"$snapshot/names" || fail "too little space in $base"
}

# add_to_snapshot DIRECTORY NAMES [copy]
add_to_snapshot() {
  local snapshot="$1" keeps_copies="${3-}" snapshot_count added
  [ -n "$2" ] || return 0
  mkdir -p -- "$snapshot" || fail "too little space in $base"
  snapshot_count=$(list_snapshot "$snapshot" | wc -l)
  added=$(printf '%s\n' "$2" | add_parents | drop_listed "$(list_snapshot "$snapshot")")
  for_each add_snapshot_file "$added"
  select_index_entries "$added" ls-files -z -s >>"$snapshot/index" || fail "too little space in $base"
  list_hidden_files | select_by_name ' ' "$added" >>"$snapshot/hidden" || fail "too little space in $base"
}

# read_snapshot DIRECTORY NAME: reads the name's record, and sets `saved_kind` and `saved_copy`. Fails if the snapshot lacks it.
read_snapshot() {
  local line
  line=$(grep -anxF -- "$2" "$1/names" 2>/dev/null) || return
  read_record "$1/${line%%:*}"
  saved_kind=${saved_state%%"$tab"*} saved_copy=$1/${line%%:*}.copy
}
