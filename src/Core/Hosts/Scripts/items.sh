# shellcheck shell=dash
# Resolves a step's items to the paths that it may change, and collects how it uses each. HostUseHints defines the letters of a use.

# The paths to save, the directories that the step creates, and the paths at which it may create symbolic links.
saved='' made='' relinked=''
# Whether the step writes into any file, and whether it changes a file again after giving it another name.
writes='' is_chained=''
count=0
# The files whose content the step may put into others.
sources=''
# See tree-items.sh, which a step gets only if it can change a directory.
trees='' tree_paths=''
# The directories that the step has moved away so far.
vacated=''

visit() {
  if contains "$relinked" "$1"; then
    fail "the step makes or replaces the link $1 and then uses it. Split it into two steps"
  fi
  [ -z "$tree_paths" ] || refuse_within_trees "${1%/*}" "$1"
  [ -L "$1" ] && [ -z "${is_tree_path-}" ] || return 0
  examine_saved "$1"
}

# Examines a path that the step changes, or a link that leads to one. Either makes the undo an offer if other users can replace it.
examine_saved() {
  examine "$1"
  if [ -n "$shared_path" ] && [ "$kind" != blocked ]; then
    if can_restore_shared; then say offered; else clear_status blocked "$shared_reason"; fi
  fi
  refuse_if_blocked "$1"
}

# Such a file comes back as a copy, which would lose its other names, and the content that others write to a file whose mode was changed.
can_restore_shared() {
  case $kind/$links/${use-} in absent/* | link/* | file/1/*[cwprxmd]*) ;; *) return 1 ;; esac
  { setpriv --version && dd --version; } </dev/null >/dev/null 2>&1
}

refuse_if_blocked() {
  [ "$kind" = blocked ] || return 0
  [ "$me" != 0 ] || fail "root cannot safely restore $1, because $digest. Run the step as a user who owns the files" \
    'root cannot safely restore files that other users can replace. Run the step as their owner'
  fail "cannot save $1, because $digest"
}

add_path() {
  if is_protected "$1"; then fail "$1 $protected_reason" "one of its paths $protected_reason"; fi
  # The step may create the missing parents too.
  if [ -n "${1%/*}" ] && [ ! -e "${1%/*}" ] && ! contains "$saved" "${1%/*}"; then add_path "${1%/*}"; fi
  saved=$saved$newline$1
  count=$((count + 1))
  eval "use_$count='' access_$count=''"
}

read_device() {
  local directory="${1%/*}"
  while [ ! -d "$directory/" ]; do directory=${directory%/*}; done
  stat -c %d -- "$directory/"
}

# save_path PATH write|chmod|replace
save_path() {
  local number=0 path='' use IFS="$newline"
  if contains "$tree_paths" "$1"; then save_tree_path "$1"; return; fi
  contains "$saved" "$1" || add_path "$1"
  for path in $saved; do
    number=$((number + 1))
    [ "$path" != "$1" ] || break
  done
  eval "use=\$use_$number"
  case $use/$hint in *[dl]*/[!am]*) is_chained=yes ;; esac
  eval "use_$number=\$use\$hint access_$number=\$access_$number\$2"
  case $hint in
    [cwp]*) writes=yes ;;
    m) source_path=$1 source_number=$number ;;
    # A move to another file system copies the file and removes it.
    d) [ "$(read_device "$1")" = "$(read_device "$source_path")" ] || eval "use_$source_number=\${use_$source_number%m}x" ;;
  esac
}

# Succeeds if the source of a copy or a move may be a symbolic link.
is_link_source() {
  [ -n "$1" ] || return 1
  resolve "$1" keep
  if contains "$made" "$resolved" || { [ -e "$resolved/" ] && [ ! -L "$resolved" ]; }; then
    fail "$1 is a directory, and only single files can be restored"
  fi
  [ -L "$resolved" ] || contains "$relinked" "$resolved"
}

# Succeeds if the resolved path will be a directory at this point of the step.
is_directory() {
  if contains "$vacated$relinked" "$1"; then return 1; fi
  contains "$made$tree_paths" "$1" || { [ -d "$1/" ] && [ ! -L "$1" ]; }
}

# save_destination ACTION PATH SOURCE
save_destination() {
  local path
  resolve "$2" keep
  path=$resolved
  if [ "$1" = copy ]; then
    save_path "$path" write
    # cp -a replaces a file that has several names.
    if [ -n "$3" ] && examine "$path" && [ "$links" -gt 1 ]; then save_path "$path" replace; fi
    resolve "$path" follow
    save_path "$resolved" write
  else
    save_path "$path" replace
  fi
  if [ "$1" = symlink ] || is_link_source "$3"; then
    save_path "$path" replace
    relinked=$relinked$newline$path
  fi
}

# save_placement ACTION DESTINATION NAME SOURCE follow|keep: the file goes into the destination if that is a directory.
save_placement() {
  if [ -n "$3" ]; then
    resolve "$2" "$5"
    if is_directory "$resolved"; then
      save_destination "$1" "$resolved/$3" "$4"
      resolve "$2" keep
      # An earlier command may have removed the link that leads to the directory.
      if [ ! -L "$resolved" ] || ! contains "$saved" "$resolved"; then return; fi
    fi
  fi
  save_destination "$1" "$2" "$4"
}

save_directory() {
  local path="$1"
  while [ -n "$path" ]; do
    resolve "$path" keep
    if [ -L "$resolved" ] && contains "$saved" "$resolved"; then
      fail "the step replaces the link $resolved with a directory. Split it into two steps"
    fi
    resolve "$path" follow
    if [ ! -d "$resolved/" ] || contains "$vacated" "$resolved"; then
      made=$made$newline$resolved
      save_path "$resolved" chmod
    fi
    path=${path%/*}
  done
}

# Saves a path under `files`, which the step can change in any way.
save_listed() {
  local parent="${1%/*}"
  resolve "$1" keep
  save_path "$resolved" replace
  if [ -d "$1" ]; then
    [ -L "$1" ] || fail "$1 is a directory. List the files in it"
    return
  fi
  resolve "$1" follow
  save_path "$resolved" replace
  save_path "$resolved" write
  while [ ! -d "$parent/" ]; do parent=${parent%/*}; done
  [ -e "$1" ] || [ -w "$parent/" ] || fail "cannot write in $parent. Set 'become' to a user who can"
}

item() {
  hint=${hints%%,*} hints=${hints#*,}
  hint=${hint:-c}
  if [ -n "${has_tree_functions-}" ] && save_if_directory "$@"; then return; fi
  case $1 in
    write | chmod) resolve "$2" follow; save_path "$resolved" "$1" ;;
    replace | copy | symlink) save_placement "$@"; sources=$sources${4:+$newline$4} ;;
    read) sources=$sources$newline$2 ;;
    edit) resolve "$2" follow; save_path "$resolved" replace ;;
    mkdir) save_directory "$2" ;;
    listed) save_listed "$2" ;;
    cd) if [ ! -d "$2" ] || [ ! -x "$2" ]; then fail "the directory $2 must exist before the step. Use absolute paths instead of cd"; fi ;;
    service) save_service "$2" "$3" ;;
  esac
}
