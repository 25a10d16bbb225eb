# shellcheck shell=dash
# Returns git working trees to their saved commits and local files. It keeps a copy of each local file that it replaces.

fail_checkout() {
  fail "$tree was not restored: $(printf '%s\n' "$problem" | head -n 2 | tr -s '[:cntrl:]' ' ' | cut -c -300)"
}

# feed_names LIST GIT_ARGUMENT...: git gets the step's umask, because it writes the index and the files.
feed_names() {
  local lines="$1"
  shift
  [ -n "$lines" ] || return 0
  problem=$(umask "$mask"; printf '%s\n' "$lines" | tr '\n' '\0' | feed_git "$@" 2>&1)
}

# set_index NAMES ENTRIES
set_index() {
  feed_names "$1" update-index -z --force-remove --stdin && feed_names "$2" update-index -z --index-info
}

remove_local_file() {
  local allows_shared=yes path="$tree/$1"
  examine "$path"
  case $kind in
    file | link) attempt "$path" run_as_tree_user rm -f -- "$path" </dev/null ;;
    directory) run_as_tree_user rmdir -- "$path" </dev/null 2>/dev/null ;;
  esac
}

remove_empty_directory() {
  if [ -d "$tree/$1" ] && [ ! -L "$tree/$1" ]; then remove_local_file "$1"; fi
}

put_local_file() {
  local allows_shared=yes path
  read_snapshot "$snapshot" "$1"
  read_old_state "$saved_state"
  examine "$path"
  [ "$saved_kind/$kind" != directory/directory ] || return 0
  [ "$kind" != blocked ] || [ "$saved_kind" = absent ] || fail "$path was not restored, because $digest"
  contains "$newline$names" "$1" || [ "$saved_kind/$kind" = directory/absent ] || return 0
  [ "$saved_kind/$kind" = absent/directory ] || remove_local_file "$1"
  case $saved_kind in
    directory)
      attempt "$path" run_as_tree_user mkdir -m "$old_mode" -- "$path" </dev/null
      run_as_tree_user chown -h "$old_owner" -- "$path" </dev/null 2>/dev/null
      ;;
    file | link) if [ -z "$shared_path" ]; then attempt "$path" cp -a -- "$saved_copy" "$path"; else put_shared "$path" "$saved_copy"; fi ;;
  esac
}

# Prints the entries of its input whose content git still has. It may have pruned a change that was only staged.
drop_pruned_entries() {
  local line object
  while IFS= read -r line; do
    object=${line#* }
    if read_git cat-file -e "${object%% *}"; then printf '%s\n' "$line"; fi
  done
}

# put_snapshot DIRECTORY NAMES
put_snapshot() {
  local snapshot="$1" names hidden
  names=$(list_snapshot "$1" | keep_listed "$2")
  [ -n "$names" ] || return 0
  for_each put_local_file "$(printf '%s\n' "$names" | add_parents)"
  hidden=$(select_by_name ' ' "$names" <"$1/hidden")
  set_index "$names" "$(select_by_name "$tab" "$names" <"$1/index" | drop_pruned_entries)" || fail_checkout
  feed_names "$(printf '%s\n' "$hidden" | sed -n 's/^[hs] //p')" update-index -z --assume-unchanged --stdin || fail_checkout
  feed_names "$(printf '%s\n' "$hidden" | sed -n 's/^[Ss] //p')" update-index -z --skip-worktree --stdin || fail_checkout
}

# switch_commit BRANCH COMMIT NAMES: git sees the named files as missing, so it has no local change to protect.
switch_commit() {
  local names="$3"
  if [ "$1" = - ]; then set -- --detach "$2"; else set -- --no-track -B "$1" "$2"; fi
  [ -z "$names" ] || set_index "$names" "$(select_index_entries "$names" ls-tree -r -z HEAD)" || return
  if is_merging; then (umask "$mask"; read_git rebase --quit >/dev/null); fi
  problem=$(umask "$mask"; run_git checkout -q --no-overwrite-ignore "$@" -- 2>&1) || return
  [ -z "$names" ] || feed_names "$(list_names ls-files -z | keep_listed "$names")" checkout-index -f -u -z --stdin
}

# move_checkout TREE USER BRANCH COMMIT UMASK [KEPT SNAPSHOT]: the snapshot KEPT has the present version of each name in its file `replaced`.
# Those names get their version from SNAPSHOT, or else from the commit.
move_checkout() {
  local tree tree_user mask="$5" replaced='' reason
  select_checkout "$1" "$2"
  [ $# -lt 7 ] || replaced=$(cat -- "$6/replaced")
  for_each remove_local_file "$(printf '%s\n' "$replaced" | sort -r)"
  if ! switch_commit "$3" "$4" "$replaced"; then
    reason=$problem
    [ -z "$replaced" ] || put_snapshot "$6" "$replaced"
    problem=$reason
    fail_checkout
  fi
  [ -n "$replaced" ] || return 0
  for_each remove_empty_directory "$(printf '%s\n' "$replaced" | add_parents | drop_listed "$(list_snapshot "$7")" | sort -r)"
  put_snapshot "$7" "$replaced"
}

say_restored_file() {
  local path
  read_snapshot "$kept" "$1"
  describe_local "$1"
  [ "$state" != "$saved_state" ] && [ "$kind" != directory ] || return 0
  say before "$path" "$saved_state" "$saved_stamp" "$saved_details"
  say after "$path" "$state" "$stamp" "$details"
  if [ "$saved_kind" != absent ] && contains "$conflict_paths" "$path"; then say note "kept the replaced version of $path as $saved_copy"; fi
}

say_unsaved_file() {
  say note "$tree/$1 $unsaved_reason"
}

# restore_local_files TREE USER BRANCH COMMIT UMASK
restore_local_files() {
  local path="$tree" kept mask="$5"
  open_kept_directory
  add_to_snapshot "$kept" "$local_files" copy
  write_lines "$kept/replaced" "$local_files"
  log_change tree move_checkout "$1" "$2" "$branch" "$commit" "$5" "$kept" "$kept"
  move_checkout "$@" "$kept" "$local_state/before"
  # The earlier commit does not track these.
  put_snapshot "$kept" "$unsaved_files"
  feed_names "$unsaved_files" update-index -z --force-remove --stdin
  for_each say_restored_file "$local_files"
  for_each say_unsaved_file "$unsaved_files"
}

# store_stash TREE USER COMMIT UMASK
store_stash() (
  select_checkout "$1" "$2"
  umask "$4"
  read_git stash store -q -m autostash "$3"
)

# drop_autostash UMASK: the changes in the stash that the step left are back in the working tree.
drop_autostash() {
  local stash
  stash=$(read_local autostash)
  [ -n "$stash" ] && [ "$stash" = "$(find_stash)" ] || return 0
  (umask "$1"; read_git stash drop -q) && log_change tree store_stash "$tree" "$tree_user" "$stash" "$1"
}

# reopen_submodule UMASK: git keeps the repository of a submodule whose files it has removed.
reopen_submodule() {
  local name="${tree##*/}" tree="${tree%/*}"
  (umask "$1"; read_git submodule -q update --init --no-fetch --checkout -- "$name")
}

# restore_checkout TREE USER BRANCH COMMIT NEW_BRANCH NEW_COMMIT EARLIER_TIP UMASK
restore_checkout() {
  local tree tree_user branch commit local_state local_files unsaved_files
  select_checkout "$1" "$2"
  find_local_state
  is_top || [ ! -e "$local_state/submodule" ] || reopen_submodule "$8"
  { is_top && read_head; } || fail "git finds no commit in $tree"
  find_local_files "$4" "$6"
  if [ -n "$local_files" ]; then
    restore_local_files "$1" "$2" "$3" "$4" "$8"
  elif [ "$branch $commit" != "$3 $4" ] || is_merging; then
    move_checkout "$1" "$2" "$3" "$4" "$8"
    log_change tree move_checkout "$1" "$2" "$branch" "$commit" "$8"
  fi
  [ "$branch $commit" = "$3 $4" ] || say note "returned $tree to $(describe_head "$3" "$4"); builds and migrations stay"
  drop_autostash "$8"
  # This fails if the other branch has moved again, which then stays.
  if [ "$5" != "$3" ] && [ "$7" != - ] && [ "$7" != "$6" ]; then (umask "$8"; read_git update-ref "refs/heads/$5" "$7" "$6"); fi
  return 0
}

restore_checkouts() {
  for_each restore_checkout "$(list_moves)"
}
