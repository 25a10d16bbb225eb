# shellcheck shell=dash
# Records what a step did to a git working tree (ADR 51). A branch is a name without refs/heads/, or a dash for a detached HEAD.
#
# An entry's file `checkouts` has a line "TREE USER BRANCH COMMIT" for each working tree and submodule, and `branches` a line "TREE BRANCH COMMIT"
# for each of its branches. For those that the step changed, `checkouts.after` adds "NEW_BRANCH NEW_COMMIT EARLIER_TIP_OF_NEW_BRANCH UMASK".
# The tree on line N can have the directory `local.N`:
#   before, after      Snapshots of the local files that git might replace, and of those that it has changed
#   changed            The names of the latter
#   targets            The commits that the step was expected to check out
#   edits, untracked   What differed from the commit before the step
#   unmerged, stash    The unmerged files and the newest stash before the step
#   autostash, merging The stash and the unfinished merge or rebase that the step left
#   submodule          The commit that the parent wanted before the step

# Selects the working tree and user for `run_git`.
select_checkout() {
  tree=$1 tree_user=$2 tree_uid=$(id -u -- "$2")
}

is_own_checkout() {
  [ "$tree_uid" = "$me" ]
}

# Git trusts the repository's settings, so root runs it as the user of the step's own call.
run_as_tree_user() {
  if ! is_own_checkout; then
    set -- env -i "PATH=$PATH" LC_ALL=C "HOME=$(getent passwd "$tree_user" | cut -d : -f 6)" \
      setpriv --reuid="$tree_user" --regid="$(id -g -- "$tree_user")" --init-groups -- "$@"
  fi
  "$@" 3<&- 4<&- 5<&- 6<&- 7<&- 8<&- 9<&-
}

# Git runs no hook, and contacts a remote only with `may_use_network`.
feed_git() {
  set -- git -C "$tree" --no-pager --literal-pathspecs \
    -c core.fsmonitor= -c core.hooksPath=/dev/null -c core.quotePath=false -c submodule.recurse=false "$@"
  [ -n "${may_use_network-}" ] || set -- GIT_ALLOW_PROTOCOL=none GIT_NO_LAZY_FETCH=1 "$@"
  run_as_tree_user env GIT_OPTIONAL_LOCKS=0 GIT_TERMINAL_PROMPT=0 "$@"
}

run_git() {
  feed_git "$@" </dev/null
}

read_git() {
  run_git "$@" 2>/dev/null
}

# In the empty directory of a submodule, git finds the parent repository.
is_top() {
  [ "$(read_git rev-parse --show-toplevel)" = "$tree" ]
}

# Sets `branch` and `commit`.
read_head() {
  commit=$(read_git rev-parse -q --verify 'HEAD^{commit}') || return
  branch=$(read_git symbolic-ref -q HEAD) || branch=-
  branch=${branch#refs/heads/}
  case $commit$branch in *[[:cntrl:]]*) return 1 ;; esac
}

is_merging() {
  local name directory
  directory=$(read_git rev-parse --absolute-git-dir) || return
  for name in MERGE_HEAD rebase-merge rebase-apply CHERRY_PICK_HEAD REVERT_HEAD; do
    [ ! -e "$directory/$name" ] || return 0
  done
  return 1
}

list_unmerged() {
  read_git ls-files -z --unmerged | tr '\n\0' '\1\n' | cut -f 2- | uniq
}

# Prints "COMMIT NAME" for each submodule in the index.
list_submodules() {
  read_git ls-files -z -s | tr '\n\0' '\1\n' | sed -n "s/^160000 \\([0-9a-f]*\\) 0$tab/\\1$tab/p"
}

find_stash() {
  read_git rev-parse -q --verify refs/stash
}

# An unfinished merge or rebase holds its stash outside the list.
find_autostash() {
  local name directory
  directory=$(read_git rev-parse --absolute-git-dir)
  for name in rebase-merge rebase-apply; do
    if run_as_tree_user grep -m 1 -xE '[0-9a-f]{40,64}' "$directory/$name/autostash" </dev/null 2>/dev/null; then return; fi
  done
  if read_git rev-parse -q --verify MERGE_AUTOSTASH; then return; fi
  [ "$(read_git log -g -1 --format=%gs refs/stash --)" != autostash ] || find_stash | drop_listed "$(read_local stash)"
}

# Sets `local_state` to the tree's directory in the entry. Fails if the entry lacks the tree.
find_local_state() {
  local_state=$(cut -f 1 "$entry/checkouts" 2>/dev/null | grep -anxF -- "$tree") || return
  local_state=$entry/local.${local_state%%:*}
}

read_local() {
  [ ! -e "$local_state/$1" ] || cat -- "$local_state/$1"
}

# Git rewrites the index with the step's umask, which an undo needs for its files.
read_umask() {
  local mode
  mode=$(stat -c %a -- "$(read_git rev-parse --absolute-git-dir)/index" 2>/dev/null) || mode=644
  printf '%03o' $((0777 & ~(0$mode | (0$mode & 0444) >> 2)))
}

# Prints the files in which the saved commit, the first argument, differs from the expected targets.
list_expected() {
  local target
  for target in $(read_local targets); do list_differences "$1" "$target"; done
}

# Other programs may write to a file that git had no reason to touch.
print_if_replaced() {
  local path
  read_snapshot "$local_state/before" "$1"
  describe_local "$1"
  if [ "$kind" != "$saved_kind" ] || { [ "$state" != "$saved_state" ] && contains "$reachable" "$1"; }; then printf '%s\n' "$1"; fi
}

# list_changed_files COMMIT: prints the local files that the step has replaced, and those that it has left different from the new commit.
list_changed_files() {
  local saved touched reachable target index
  [ -d "$local_state" ] || return 0
  saved=$(list_snapshot "$local_state/before")
  touched=$(list_expected "$1"; list_names diff-index -z --cached --name-only --no-renames --ignore-submodules=all "$1" --)
  {
    list_edits | keep_listed "$touched" | drop_listed "$(read_local edits)$newline$saved"
    for target in $(read_local targets); do list_occupants "$commit" "$target"; done | keep_listed "$touched" | drop_listed "$saved"
    [ -n "$saved" ] || exit 0
    list_differences "$1" "$commit" | keep_listed "$saved"
    reachable=$newline$(printf '%s\n' "$touched" "$(read_local edits)" | keep_listed "$saved")
    for_each print_if_replaced "$saved"
    index=$(select_index_entries "$saved" ls-files -z -s)
    { printf '%s\n' "$index" | drop_listed "$(read_local before/index)"; read_local before/index | drop_listed "$index"; } | cut -f 2-
  } | drop_listed ''
}

# A submodule stays at its commit until a later command updates it. Prints the commit that the step has made its parent want.
find_wanted_commit() {
  [ -e "$local_state/submodule" ] || return 0
  local name="${tree##*/}" tree="${tree%/*}"
  read_git rev-parse -q --verify ":./$name" | drop_listed "$(read_local submodule)"
}

# describe_move TREE USER BRANCH COMMIT: adds the line for `checkouts.after` to `moves`, unless the working tree is as it was.
describe_move() {
  local tree tree_user branch commit earlier local_state changed='' wanted
  select_checkout "$1" "$2"
  find_local_state
  if is_top && read_head; then changed=$(list_changed_files "$4"); else branch=- commit=-; fi
  [ -z "${is_recording-}" ] || record_local_files
  if [ "$branch $commit" = "$3 $4" ] && [ -z "$changed" ] && ! is_merging; then
    wanted=$(find_wanted_commit)
    [ -n "$wanted" ] || return 0
    branch=- commit=$wanted
  fi
  earlier=$(grep -F -- "$1$tab$branch$tab" "$entry/branches" | head -n 1 | cut -f 3)
  moves=$moves$(say "$@" "$branch" "$commit" "${earlier:--}" "$(read_umask)")$newline
}

record_local_files() {
  [ -d "$local_state" ] && [ "$commit" != - ] || return 0
  rm -rf -- "$local_state/after"
  add_to_snapshot "$local_state/after" "$changed"
  write_lines "$local_state/changed" "$changed"
  write_lines "$local_state/autostash" "$(find_autostash)"
  if is_merging; then write_lines "$local_state/merging"; fi
  [ -z "$(list_unmerged | drop_listed "$(read_local unmerged)")" ] || say unmerged "$tree"
}

record_checkouts() {
  local moves='' is_recording=yes
  for_each describe_move "$(cat -- "$entry/checkouts")"
  printf %s "$moves" >"$entry/checkouts.after" || fail "too little space in $base"
  [ -z "$moves" ] || is_intact=''
}
