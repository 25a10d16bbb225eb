# shellcheck shell=dash
# Decides what an undo does with the git working trees that checkout-save.sh has recorded, and reports it. It changes nothing.

# The report of what will happen, and the conflicts of commits and of files.
checkout_plan='' checkout_conflicts='' edited_paths=''
# A line "TREE BRANCH COMMIT" for each state that a newer entry will leave, and "TREE SNAPSHOT NAME" for each saved file that returns.
planned_heads='' returning_files=''
unsaved_reason='stays as it is, because git may have replaced a local file there that was not saved'

with_checkouts() {
  "$@"
}

list_moves() {
  local moves=''
  if [ -e "$entry/checkouts.after" ]; then
    cat -- "$entry/checkouts.after"
  elif [ -e "$entry/checkouts" ]; then
    for_each describe_move "$(cat -- "$entry/checkouts")"
    printf %s "$moves"
  fi
}

is_recorded() {
  [ -e "$entry/checkouts.after" ]
}

note_restored_path() {
  if read_change; then restored_paths=$restored_paths$newline$path; fi
}

# list_unsaved_files COMMIT NEW_COMMIT: an unexpected commit may have replaced a local file of which no copy was saved.
list_unsaved_files() {
  [ -e "$local_state/untracked" ] || return 0
  {
    read_local untracked
    echo /
    list_differences "$1" "$2" --diff-filter=A | drop_listed "$(list_expected "$1"; list_snapshot "$local_state/before")"
  } | awk '
    $0 == "/" { is_added = 1; next }
    !is_added { sub("/$", ""); untracked[$0]; next }
    { name = $0; do if (name in untracked) { print; next } while (sub("/[^/]*$", "", name)) }'
}

# find_local_files COMMIT NEW_COMMIT: sets `local_files` to the names that a checkout of the commit would not restore, or would stop at.
find_local_files() {
  local differences
  differences=$(list_differences HEAD "$1")
  unsaved_files=$(list_unsaved_files "$1" "$2" | keep_listed "$differences")
  local_files=$({
    if is_recorded; then read_local changed; else list_changed_files "$1"; fi
    list_edits | keep_listed "$differences"
    list_snapshot "$local_state/before" | keep_listed "$(printf '%s\n' "$differences" | add_parents)"
    list_occupants HEAD "$1"
    printf '%s\n' "$unsaved_files"
  } | drop_listed '')
}

add_plan_line() {
  checkout_plan=$checkout_plan$newline$1$tab$2
}

is_as_recorded() {
  read_snapshot "$1" "$2" && [ "$state" = "$saved_state" ]
}

plan_saved_file() {
  local IFS="$tab"
  returning_files=$returning_files$newline$tree$tab$local_state/before$tab$1
  [ "$saved_kind" = file ] || return 0
  # shellcheck disable=SC2086
  set -- $saved_state
  [ "$(sha256sum <"$saved_copy")" = "$5  -" ] || fail "$path was not restored: its saved copy $saved_copy is damaged"
  [ "$(stat -c '%u %g' -- "$saved_copy")" = "$3 $4" ] || add_plan_line warning "$path gets its content back, but not its owner"
}

plan_local_file() {
  local path
  if contains "$newline$unsaved_files" "$1"; then
    add_plan_line warning "$tree/$1 $unsaved_reason"
    return
  fi
  describe_local "$1"
  if read_snapshot "$local_state/before" "$1"; then
    plan_saved_file "$1"
  elif [ "$kind" != directory ] && ! contains "$restored_paths" "$path"; then
    add_plan_line tree "discard the local changes to $path"
  fi
  if [ "$kind" = directory ] || [ -n "${follows_other_user-}" ] || contains "$restored_paths" "$path"; then return; fi
  is_as_recorded "$local_state/after" "$1" || is_as_recorded "$local_state/before" "$1" || edited_paths=$edited_paths$newline$tree/$1
}

# refuse_lost_commits BRANCH COMMIT NEW_COMMIT: the step's own merge or rebase can be dropped. Without a record, nobody knows what that is.
refuse_lost_commits() {
  local tips='' own="$3" lost
  [ -e "$entry/ended" ] || own=$2
  if [ "$branch" = - ] || [ "$branch" = "$1" ]; then tips=$commit; fi
  [ "$1" = - ] || [ "$1" = "$branch" ] || tips="$tips $(read_git rev-parse -q --verify "refs/heads/$1")"
  # shellcheck disable=SC2086
  lost=$(read_git rev-list -1 --abbrev-commit $tips --not "$2" "$own" --remotes --tags --)
  [ -z "$lost" ] || fail "the undo would drop the local commit $lost in $tree. Push or tag it, and try again"
}

# refuse_other_merge NEW_BRANCH NEW_COMMIT: an undo ends only a merge or rebase that its own step has left.
refuse_other_merge() {
  if is_merging && { [ "$branch $commit" != "$1 $2" ] || { is_recorded && [ ! -e "$local_state/merging" ]; }; }; then
    fail "a merge or rebase is in progress in $tree. Finish or abort it, and try again"
  fi
  [ -z "$(list_unmerged | drop_listed "$local_files")" ] || fail "$tree has unresolved conflicts. Resolve them, and try again"
}

# describe_head BRANCH COMMIT
describe_head() {
  printf '%s (%s)' "$(read_git rev-list --no-walk --abbrev-commit --oneline "$2" -- | tr -d '[:cntrl:]' | cut -c -100)" "$(echo "$1" | sed 's/^-$/detached/')"
}

# Replaces `branch` and `commit` with the state that a newer entry will leave. Fails if there is none.
assume_head() {
  case $planned_heads in *"$newline$tree$tab"*) ;; *) return 1 ;; esac
  set -- "${planned_heads#*"$newline$tree$tab"}"
  branch=${1%%"$tab"*} commit=${1#*"$tab"}
  commit=${commit%%"$newline"*}
}

# plan_head BRANCH COMMIT NEW_BRANCH NEW_COMMIT
plan_head() {
  if is_merging && [ "$branch $commit" = "$3 $4" ]; then add_plan_line tree "end the merge or rebase that the step left in $tree"; fi
  [ "$branch $commit" != "$1 $2" ] || return 0
  refuse_lost_commits "$1" "$2" "$4"
  if [ "$branch $commit" != "$3 $4" ]; then
    checkout_conflicts=$checkout_conflicts${newline}differs$tab"$tree was moved to $(describe_head "$branch" "$commit") after the step"
  fi
  add_plan_line tree "return $tree from $(describe_head "$branch" "$commit") to $(describe_head "$1" "$2")"
}

# plan_checkout TREE USER BRANCH COMMIT NEW_BRANCH NEW_COMMIT
plan_checkout() {
  local tree tree_user branch commit local_state local_files unsaved_files
  select_checkout "$1" "$2"
  find_local_state
  if ! is_top && [ -e "$local_state/submodule" ]; then
    is_assumed || add_plan_line tree "check out the submodule $tree again"
    return
  fi
  { is_top && read_head; } || fail "git finds no commit in $tree"
  read_git cat-file -e "$4^{commit}" || fail "the earlier commit $4 was deleted from $tree"
  find_local_files "$4" "$6"
  assume_head || refuse_other_merge "$5" "$6"
  planned_heads=$newline$1$tab$3$tab$4$planned_heads
  if ! is_assumed; then
    if [ "$(printf '%s\n' "$local_files" | wc -l)" -gt $((max_local_files * 2)) ]; then
      fail "more than $((max_local_files * 2)) files in $tree have local changes. Stash them, and try again"
    fi
    plan_head "$3" "$4" "$5" "$6"
    for_each plan_local_file "$local_files"
  fi
  restored_paths=$restored_paths$newline$({ printf '%s\n' "$local_files"; list_differences "$commit" "$4"; } |
    cavra_tree=$tree awk '$0 != "" { print ENVIRON["cavra_tree"] "/" $0 }')
}

plan_checkouts() {
  local entry path restored_paths='' assumed="${newer-}"
  checkout_plan='' checkout_conflicts='' edited_paths='' planned_heads='' returning_files=''
  [ "${requests-}" = survey ] || assumed=''
  for entry in $assumed $entries; do
    [ ! -e "$entry/restored" ] || continue
    for_each_record note_restored_path
    for_each plan_checkout "$(list_moves)"
  done
}

predict_local_file() {
  if read_snapshot "$local_state/before" "$1"; then predictions=$newline$path$tab${saved_stamp%@*}$tab$saved_state$predictions; fi
}

predict_checkout() {
  local tree="$1" local_state
  find_local_state
  for_each predict_local_file "$(read_local changed)"
}

# An older entry may have edited a file that git then replaced.
predict_checkouts() {
  [ ! -e "$entry/checkouts.after" ] || for_each predict_checkout "$(cat -- "$entry/checkouts.after")"
}

add_edit_conflict() {
  local tree="${1%/*}"
  describe_local "${1##*/}"
  add_conflict
}

find_checkout_conflicts() {
  doubts=$doubts$checkout_conflicts
  for_each add_edit_conflict "$edited_paths"
}

# say_returning_file TREE SNAPSHOT NAME
say_returning_file() {
  local tree="$1"
  read_snapshot "$2" "$3"
  describe_local "$3"
  [ "$state" != "$saved_state" ] || return 0
  contains "$paths" "$path" || { say current "$path" "$state" "$stamp" "$details"; say_public_content "$path" "$state" "$details"; }
  paths=$paths$newline$path
  say original "$path" "$saved_state" "$saved_stamp" "$saved_details"
  say_public_content "$saved_copy" "$saved_state" "$saved_details"
}

say_checkouts() {
  for_each say_returning_file "$returning_files"
  [ -n "$checkout_plan" ] || return 0
  printf '%s\n' "${checkout_plan#?}"
  say warning 'only what git changed returns, so builds, installed packages, new clones and migrations stay as they are'
}
