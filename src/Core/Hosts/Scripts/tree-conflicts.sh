# shellcheck shell=dash
# Compares recorded trees with the host, and tells older records where newer trees have taken their paths. It changes nothing.

# The lines "KIND PATH SOURCE" of the trees that are restored before the record at hand, oldest first.
newer_trees=''

# for_each_tree FUNCTION: calls it with the fields of each line of `trees.after` that remains to be restored.
for_each_tree() {
  local tree_function="$1"
  [ ! -e "$entry/trees.after" ] || for_each pass_tree "$(cat -- "$entry/trees.after")"
}

pass_tree() {
  local tree_run="${entry%/*}"
  local tree_stage="${3%/*}/.cavra-moved-${tree_run##*/}-${entry##*/}-$6"
  [ ! -e "$entry/trees.$6.done" ] || return 0
  "$tree_function" "$@"
  newer_trees=$newline$1$tab$2$tab$3$newer_trees
}

follow_tree() {
  if [ "$1" = rename ] && is_within "$located" "$3"; then
    located=$2${located#"$3"}
  elif is_within "$located" "$2"; then
    case $1 in
      permissions) has_newer_permissions=yes ;;
      rename | create) located=$base/absent ;;
      fill) [ "$located" = "$2" ] || located=$base/absent ;;
    esac
  fi
}

# Sets `located` to the present place of what the path will hold when the newer trees are restored. Fails if they do not affect it.
locate() {
  located=$1 has_newer_permissions=''
  for_each follow_tree "$newer_trees"
  [ "$located$has_newer_permissions" != "$1" ]
}

describe_located() {
  locate "$1" || { describe "$1"; return; }
  describe "$located"
  [ "$kind" != blocked ] || describe_shared "$located"
}

# Gives `state` the owner and mode that the record's step left, if a newer step's permissions are restored first.
assume_permissions() {
  local expected="$after_state" IFS="$tab"
  locate "$1" && [ -n "$has_newer_permissions" ] || return 0
  [ "$1" != "$holder" ] || expected=$holder_state
  # shellcheck disable=SC2086
  set -- $state $expected
  [ "$1" != "${7-}" ] || state=$1$tab$8$tab$9$tab${10}$tab$5$tab${12}
}

# move_predictions FROM TO: without a new place, they are dropped.
move_predictions() {
  local line kept='' IFS="$newline"
  for line in $predictions; do
    case $line in
      "$1"[/"$tab"]*) [ "$2" = - ] || kept=$kept$newline$2${line#"$1"} ;;
      "$2"[/"$tab"]*) ;;
      *) kept=$kept$newline$line ;;
    esac
  done
  predictions=$kept
}

identify_located() {
  locate "$1"
  identify "$located"
}

is_tree_present() {
  identify_located "$2"
  case $1/$identity in */"$4" | create/- | fill/-) return 0 ;; esac
  case $1/$4 in permissions/-) return 0 ;; rename/*) ;; *) return 1 ;; esac
  identify_located "$3"
  [ "$identity" = "$4" ] || [ -d "$tree_stage/directory" ]
}

check_tree() {
  # Restoring a newer step can put a copy in place of a created file or link.
  if ! is_tree_present "$@" && ! { [ "$1" = create ] && predict "$2"; }; then
    path=$2
    locate "$path"
    describe_shared "$located"
    add_conflict
  fi
  case $1 in rename | create) move_predictions "$2" "$3" ;; esac
}

prepare_tree() {
  [ "$1" != rename ] || is_tree_present "$@" || fail "$3 was not restored: the directory is no longer at $2"
}

classify_tree() {
  case $1:$2 in permissions:* | *:/etc/*) restores=${restores:-settings} ;; *) restores=data ;; esac
}

warn_if_written() {
  case $paths$newer_trees in *"$1"/*) return ;; esac
  locate "$1"
  hash_tree "$located"
  [ "$tree_hash" = "$2" ] || say warning "files in $1 have changed since the step. They are moved aside too, and kept"
}

say_tree() {
  if is_assumed; then return; fi
  case $1 in
    rename)
      say rename "$2" "$3"
      identify_located "$3"
      case $identity in - | "$4") ;; *) say tree "move the new $3 aside, and keep it" ;; esac
      ;;
    create) say tree "move $2 aside"; warn_if_written "$2" "$5" ;;
    fill) say tree "move aside what the step put into $2"; warn_if_written "$2" "$5" ;;
    merge) say warning "what the step put into $2 stays, because that directory was not moved away first" ;;
    permissions) say tree "restore owners and modes in $2, except for entries that are new or have changed" ;;
  esac
}

say_trees() {
  for_each_tree say_tree
  if [ -e "$entry/trees.permissions" ] && ! is_assumed; then say_permissions; fi
}
