# shellcheck shell=dash
# Decides which local files to save before a call of git, from the commits that the call may check out. After the approval, it fetches them.

# Sets `git_verb`, `git_flags`, `git_remote`, `git_name` and `git_branch` from the hint that HostUseHints encodes. CheckoutRequest defines them.
read_git_hint() {
  local IFS=:
  # shellcheck disable=SC2046
  set -- $(printf %b "$(printf %s "${1#?}" | sed 's/.../\\0&/g')")
  git_verb=${1-} git_flags=${2-} git_remote=${3-} git_name=${4-} git_branch=${5-}
  case :$git_remote:$git_name:$git_branch in *:[-+]* | *[[:cntrl:]\ ]*) fail 'the request is invalid' ;; esac
}

has_flag() {
  case $git_flags in *"$1"*) return 0 ;; esac
  return 1
}

# A partial clone may have a commit without its directories.
add_target() {
  set -- "$(read_git rev-parse -q --verify "$1^{commit}")"
  [ -n "$1" ] || return
  if read_git ls-tree -r -d "$1" >/dev/null; then targets=$targets$newline$1; else is_target_known=''; fi
}

# fetch_objects REMOTE REF...: changes no branch or tag, so the command itself still does and prints what it would have.
fetch_objects() (
  umask "$(read_umask)"
  may_use_network=yes
  read_git -c gc.auto=0 -c maintenance.auto=false fetch -q --no-tags --no-prune --no-recurse-submodules --refmap= -- "$@" >/dev/null
)

list_remote_branches() (
  may_use_network=yes
  read_git ls-remote --heads -- "$1"
)

# add_fetched_target REMOTE REF: if the remote answers but lacks the ref, the command fails before it changes a file.
add_fetched_target() {
  if [ -n "${is_check-}" ]; then
    add_target "refs/remotes/$1/${2#refs/heads/}"
  elif fetch_objects "$1" "$2"; then
    add_target FETCH_HEAD
  else
    list_remote_branches "$1" >/dev/null || is_target_known=''
    return 1
  fi
}

# The revision of a checkout can be an abbreviated ID, or be relative to a ref, which a remote cannot look up.
add_fetched_revision() {
  local remote="${git_remote:-origin}" name="$git_name"
  if read_git rev-parse -q --verify "refs/heads/$name" >/dev/null; then return; fi
  if [ "$name" != "${name#*/}" ] && has_remote "${name%%/*}"; then
    remote=${name%%/*} name=${name#*/}
  elif read_git rev-parse -q --verify "$name^{commit}" >/dev/null; then
    return
  fi
  has_remote "$remote" || return 0
  if add_fetched_target "$remote" "${name%%[~^]*}"; then
    [ -n "${is_check-}" ] || add_target "FETCH_HEAD${name#"${name%%[~^]*}"}"
  elif [ -z "${is_check-}" ] && [ -n "$is_target_known" ]; then
    # shellcheck disable=SC2046
    fetch_objects "$remote" $(list_remote_branches "$remote" | cut -f 2 | head -n 1000)
    add_target "$name" || is_target_known=''
  fi
}

# Sets `targets`, and clears `is_target_known` if the command may check out another commit.
find_targets() {
  local remote ref
  targets='' is_target_known=yes
  case $git_verb in
    pull)
      if find_upstream "$git_branch" "$branch" "$git_remote" "$git_name"; then add_fetched_target "$remote" "$ref"; else is_target_known=''; fi
      ;;
    checkout)
      add_target "refs/heads/$git_name"
      add_target "$git_name" || for_each add_target "$(read_git for-each-ref --format='%(objectname)' "refs/remotes/*/$git_name")"
      if has_flag f; then add_fetched_revision; fi
      ;;
    submodule) ;;
    *) is_target_known='' ;;
  esac
}

may_replace_any_edit() {
  has_flag d || has_flag a || [ -z "$is_target_known" ] || is_enabled rebase.autoStash || is_enabled merge.autoStash || is_enabled pull.autoStash
}

# Git writes a file with the default mode, so one that not everyone can read is saved too.
list_private_files() {
  keep_listed "$(list_names ls-files -z)" | sed 's,^,./,' | tr '\n' '\0' |
    (cd -- "$tree" && xargs -0r stat -c '%a %n' -- 2>/dev/null) | sed -n 's,^[0-7]*[0-3] \./,,p'
}

# If git puts a file into an empty directory, it later removes the directory with that file.
list_empty_parents() {
  add_parents | sed 's,^,./,' | tr '\n' '\0' |
    (cd -- "$tree" && xargs -0r sh -c 'find "$@" -maxdepth 0 -type d -empty' sh 2>/dev/null) | cut -c 3-
}

# Without a target, any file that is not tracked may be replaced. Only a few small ones are worth saving.
list_untracked_files() {
  local names
  names=$(list_names ls-files -z -o | head -n $((max_items + 1)))
  [ "$(printf '%s\n' "$names" | wc -l)" -le "$max_items" ] || names=$(list_names ls-files -z -o --directory)
  printf '%s\n' "$names" | grep -av '/$'
}

# Keeps the first names that can be saved without refusing the step.
select_optional_files() {
  local name
  grep -av '[[:cntrl:]]' | head -n "$max_items" | while IFS= read -r name; do
    if [ -n "$name" ] && [ -r "$tree/$name" ] && [ "$(stat -c %s -- "$tree/$name")" -le 131072 ]; then printf '%s\n' "$name"; fi
  done
}

# Sets `edits`, `expected` to the files that the targets change, and `endangered` to the local files to save.
find_endangered_files() {
  local target occupants='' optional=''
  expected=''
  edits=$(list_edits) || refuse 'the repository has a filter with an unusual name'
  for target in $targets; do
    expected=$expected$newline$(list_differences "$commit" "$target")
    occupants=$occupants$newline$(list_occupants "$commit" "$target")
  done
  endangered=$edits
  may_replace_any_edit || endangered=$(printf '%s\n' "$edits" | keep_listed "$expected")
  endangered=$(printf '%s\n' "$endangered" "$occupants" | drop_listed '')
  [ "$(printf '%s\n' "$endangered" | wc -l)" -le "$max_local_files" ] || refuse "git may replace more than $max_local_files local files"
  refuse_found "$(printf '%s\n' "$endangered" | grep -a '[[:cntrl:]]')" 'has a control character in its name'
  [ -z "${is_check-}" ] || return 0
  [ -n "$is_target_known" ] || optional=$(list_untracked_files | select_optional_files)
  optional=$optional$newline$(printf '%s\n' "$expected" | list_private_files | select_optional_files)
  optional=$optional$newline$(printf '%s\n' "$expected" | list_empty_parents | select_optional_files)
  endangered=$endangered$newline$optional
}

check_local_file() {
  local allows_shared=yes
  examine "$tree/$1"
  [ "$kind" = file ] || return 0
  [ -r "$tree/$1" ] || refuse_found "$tree/$1" 'is a local file that git may replace, but cannot read'
  check_limits "$tree/$1"
}

# Each call of git in a step adds to what the earlier calls have saved.
save_local_files() {
  local edits expected endangered
  find_endangered_files
  [ -n "${is_check-}" ] || endangered=$(printf '%s\n' "$endangered" | drop_listed "$(list_snapshot "$local_state/before")")
  for_each check_local_file "$endangered"
  [ -z "${is_check-}" ] || return 0
  [ -z "$endangered" ] || step_name=step.local
  add_to_snapshot "$local_state/before" "$endangered" copy
  write_lines "$local_state/edits" "$edits"
  printf '%s\n' "$targets" >>"$local_state/targets" || fail "too little space in $base"
}

# save_submodule COMMIT NAME: the commit is the one that the index of the parent wants.
save_submodule() {
  local parent_targets="$targets" targets='' is_target_known=yes target wanted="$1" git_flags="$git_flags" branch commit local_state
  for target in $parent_targets; do wanted="$wanted $(read_git rev-parse -q --verify "$target:$2")"; done
  local tree="$tree/$2"
  is_top && read_head || return 0
  [ $((submodule_count += 1)) -le "$max_items" ] || refuse "the repository has more than $max_items submodules"
  if has_flag r; then
    for target in $wanted; do
      add_target "$target" || add_fetched_target origin "$target" || is_target_known=''
    done
  else
    git_flags=''
  fi
  save_working_tree
  [ -z "${is_check-}" ] || return 0
  step_name=step.local
  write_lines "$local_state/submodule" "$1"
}

save_head() {
  local_state=''
  [ -z "${is_check-}" ] || return 0
  if find_local_state; then return; fi
  step_name=${step_name:-step.checkouts}
  say "$tree" "$tree_user" "$branch" "$commit" >>"$entry/checkouts" || fail "too little space in $base"
  read_git for-each-ref --format='%(refname:lstrip=2)%09%(objectname)' refs/heads/ |
    cavra_tree=$tree awk '{ print ENVIRON["cavra_tree"] "\t" $0 }' >>"$entry/branches" || fail "too little space in $base"
  find_local_state
  mkdir -- "$local_state" || fail "too little space in $base"
  write_lines "$local_state/stash" "$(find_stash)"
  write_lines "$local_state/unmerged" "$(list_unmerged)"
  write_lines "$local_state/untracked" "$(list_names ls-files -z -o --directory)"
}

save_working_tree() {
  save_head
  save_local_files
  [ -n "${is_check-}" ] || targets=$(cat -- "$local_state/targets")
  [ ! -e "$tree/.gitmodules" ] || for_each save_submodule "$(list_submodules)"
}

# Succeeds if `git checkout OPERAND` would overwrite files instead of changing the commit.
names_files() {
  [ -n "$1" ] && ! read_git rev-parse -q --verify "$1^{commit}" >/dev/null && read_git ls-files --error-unmatch -- "$1" >/dev/null
}

# save_checkout DIRECTORY USER OPERAND HINT
save_checkout() {
  local tree tree_user branch commit local_state targets is_target_known submodule_count=0 git_verb git_flags git_remote git_name git_branch
  select_checkout "$1" "$2"
  is_own_checkout || setpriv --version >/dev/null 2>&1 || refuse "the host has no setpriv, with which root runs git as $2"
  read_head || refuse 'git finds no commit in the directory, or does not trust its owner'
  ! names_files "$3" || refuse 'git replaces the named files, and discards their local changes'
  ! is_merging || refuse 'a merge or rebase is in progress'
  tree=$(read_git rev-parse --show-toplevel)
  case $tree in [!/]* | '' | *[[:cntrl:]]*) refuse 'the repository has no working tree with a plain name' ;; esac
  if is_protected "$tree" || [ "$tree" = / ] || [ "$tree" = /etc ] || [ -n "$(read_git ls-files -- .ssh)" ]; then
    refuse "a part of the working tree $protected_reason"
  fi
  read_git_hint "$4"
  if is_enabled submodule.recurse; then git_flags=${git_flags}r; fi
  find_targets
  save_working_tree
}
