# shellcheck shell=dash
# Reports the commit that git will check out (ADR 51). It changes nothing in the repository, and runs no program that the repository configures.

max_shown=7

# Without a transport, a partial clone cannot fetch a missing object.
read_git() {
  GIT_ALLOW_PROTOCOL=none GIT_NO_LAZY_FETCH=1 GIT_OPTIONAL_LOCKS=0 \
    git --no-pager -c core.fsmonitor= -c core.hooksPath=/dev/null -c core.quotePath=false "$@" 2>/dev/null
}

find_commit() {
  read_git rev-parse -q --verify "$1^{commit}"
}

# Sets `top`, `head` and `head_name`.
open_repository() {
  if ! cd -- "$1" || ! top=$(read_git rev-parse --show-toplevel) || ! head=$(find_commit HEAD); then
    say unavailable 'git finds no commit there, or does not trust the owner of the repository'
    return 1
  fi
  head_name=$(read_git symbolic-ref -q HEAD)
  head_name=${head_name#refs/heads/}
  target='' base=$head
}

# ask_remote REMOTE REF...: sets `target` from the first ref that exists, or else `problem`. With a directory that is no repository, git uses
# only the user's own settings, and so none of the repository's SSH commands, credential helpers or proxies.
ask_remote() {
  local remote="$1" url listing ref
  shift
  problem="$remote does not answer without the repository's own settings or a password"
  has_remote "$remote" || return
  url=$(read_git ls-remote --get-url -- "$remote") || return
  for ref do set -- "$@" "$ref^{}"; done
  listing=$(
    cd -- "$top" || exit
    export GIT_DIR=/dev/null GIT_ALLOW_PROTOCOL=file:git:http:https:ssh GIT_TERMINAL_PROMPT=0
    [ -n "${GIT_SSH_COMMAND-}${GIT_SSH-}$(git config core.sshCommand)" ] || export GIT_SSH_COMMAND='ssh -o BatchMode=yes'
    timeout 15 git ls-remote -- "$url" "$@"
  ) || return
  problem="$remote has no ${1#refs/*/}"
  for ref do
    # An annotated tag is followed by its commit.
    target=$(printf '%s\n' "$listing" | awk -v ref="$ref" '$2 == ref || $2 == ref "^{}" { id = $1 } END { print id }')
    [ -z "$target" ] || return 0
  done
  return 1
}

# find_remote_target REMOTE REF...: what the host last fetched says nothing about a remote that does not answer.
find_remote_target() {
  ask_remote "$@" && return
  say unavailable "$problem, so the new commit is unknown"
  return 1
}

describe_commit() {
  read_git rev-list --no-walk --abbrev-commit --oneline "$1" -- | cut -c -120
}

# say_lines PREFIX NOUN: shows the first lines of its input.
say_lines() {
  tr '\t' ' ' | awk -v prefix="$1" -v noun="$2" -v max="$max_shown" '
    NR <= max { print "note\t" prefix substr($0, 1, 120) }
    END { if (NR > max) print "note\t  and " NR - max " more " noun }'
}

# say_target NAME
say_target() {
  say note "from $(describe_commit "$head") (${head_name:-detached})"
  say entry "$target" 0 "$(printf 'to %.7s' "$target")" "$1 in $top"
  find_commit "$target" >/dev/null && return
  say note 'The host has not fetched the target, so its commits and files are not known yet.'
  return 1
}

# say_difference OLD NEW
say_difference() {
  read_git rev-list --abbrev-commit --oneline "$1..$2" -- | say_lines '  + ' commits
  read_git rev-list --abbrev-commit --oneline "$2..$1" -- | say_lines '  - ' commits | head -n 3
  read_git diff-tree -r --name-status --no-renames "$1" "$2" -- | say_lines '  ' files
}

# say_hooks NAME...: the hooks of Git LFS only download the files of the commit.
say_hooks() {
  local directory name names=''
  directory=$(git rev-parse --git-path hooks 2>/dev/null) || return 0
  for name do
    if [ -x "$directory/$name" ] && grep -qvE '^(#.*|git lfs [a-z-]+ "\$@"|command -v git-lfs .*|)$' "$directory/$name"; then
      names=${names:+$names, }$name
    fi
  done
  [ -z "$names" ] || say state "Git also runs the repository's hooks ($names), whose effects are unknown and are not undone."
}

# say_names TEXT: shows the first names of its input.
say_names() {
  tr '\t' ' ' | awk -v text="$1" -v max="$max_shown" '
    NR <= max { names = names (NR > 1 ? ", " : "") substr($0, 1, 120) }
    END { if (NR) print "note\t" text ": " names (NR > max ? " and " NR - max " more" : "") }'
}

# say_local_files [discards]: git replaces an ignored file without a word, and stops at any other local change unless it is told to discard it.
say_local_files() (
  tree=$top
  cd -- "$tree" || exit
  if [ -n "${1-}" ]; then list_edits | say_names 'Discards the local changes to'; fi
  find_commit "$target" >/dev/null || exit 0
  files=$(list_occupants "$head" "$target" | head -n "$max_local_files" | while IFS= read -r name; do
    if [ -L "$name" ] || [ ! -d "$name" ]; then printf '%s\n' "$name"; fi
  done)
  replaced=$files
  [ -n "${1-}" ] || replaced=$(printf '%s\n' "$files" | grep . | tr '\n' '\0' | list_names check-ignore -z --stdin)
  printf '%s\n' "$replaced" | drop_listed '' | say_names 'Replaces the local file'
  [ -z "${1-}" ] || exit 0
  { printf '%s\n' "$files" | drop_listed "$replaced"; list_edits | keep_listed "$(list_differences "$head" "$target")"; } |
    say_names 'Git may stop at, or conflict with, the local changes to'
)

# is_rebasing BRANCH rebase|merge|''
is_rebasing() {
  case ${2:-$(read_git config "branch.$1.rebase" || read_git config pull.rebase)} in '' | merge | false | no | off | 0) return 1 ;; esac
}

# was_rewound BRANCH MODE: a rebase drops the commits that the remote once had, and git finds them in the reflog.
was_rewound() {
  local known
  known=$(read_git merge-base --fork-point "refs/remotes/$remote/${ref#refs/heads/}" "$base") || return
  is_rebasing "$1" "$2" && ! read_git merge-base --is-ancestor "$known" "$target"
}

# list_pull DIRECTORY BRANCH REMOTE REF MODE: the branch is one that the command checks out first. Each argument can be empty.
list_pull() {
  local branch remote ref fork
  open_repository "$1" || return 0
  branch=${2:-$head_name}
  [ -z "$2" ] || base=$(find_commit "refs/heads/$2")
  if ! find_upstream "$2" "$head_name" "$3" "$4"; then
    say unavailable 'the branch follows no configured remote'
    return
  fi
  find_remote_target "$remote" "$ref" "refs/$ref" "refs/tags/$ref" "refs/heads/$ref" || return 0
  if is_rebasing "$branch" "${5-}"; then say_hooks post-merge pre-rebase post-checkout post-rewrite; else say_hooks post-merge; fi
  say_target "$remote/${ref#refs/heads/}" || return 0
  fork=$(read_git merge-base "${base:-$target}" "$target")
  if [ -z "$base" ] || [ "$fork" = "$base" ]; then
    say_local_files
    say_difference "$head" "$target"
  elif was_rewound "$branch" "${5-}"; then
    say note "The remote has dropped commits that $branch has. A rebase may drop them too, so the result is unknown."
    return 0
  elif [ "$fork" != "$target" ]; then
    say note "$branch has local commits, so git merges, rebases or refuses."
    say_local_files
    [ -z "$fork" ] || say_difference "$fork" "$target"
  fi
  [ "$fork" != "$target" ] || [ -z "$base" ] || say note "$branch already contains the target."
}

# is_commit_id NAME REMOTE: an ID cannot move, and must compare as equal before and after it is fetched. A date can also be a tag or branch.
is_commit_id() {
  case $1 in *[!0-9a-f]*) return 1 ;; ???????*) ;; *) return 1 ;; esac
  case $(find_commit "$1") in
    "$1"*) ;;
    '') ! ask_remote "$2" "refs/tags/$1" "refs/heads/$1" ;;
    *) return 1 ;;
  esac
}

# is_fetched REMOTE BRANCH FETCHED_NAMES: whether the command's fetch updates the host's copy of the branch.
is_fetched() {
  has_remote "$1" || return
  case " ${3:-$2} " in *" $2 "* | *" refs/heads/$2 "*) ;; *) return 1 ;; esac
  read_git config --get-all "remote.$1.fetch" | grep -qF -e '*:' -e "refs/heads/$2:"
}

# find_checkout_target REVISION FETCHED_REMOTE VERB FETCHED_NAMES
find_checkout_target() {
  local remote="${2:-origin}" name="${1#"${2:-origin}"/}"
  target=$(find_commit "refs/heads/$1") && return
  if [ -n "$2" ] && [ "$name" != "$1" ] && is_fetched "$2" "$name" "$4"; then
    find_remote_target "$2" "refs/heads/$name"
    return
  fi
  if is_commit_id "$1" "$remote"; then target=$1; return; fi
  target=$(find_commit "$1") && return
  if [ "$3" = checkout ] && read_git ls-files --error-unmatch -- "$1" >/dev/null; then
    say unavailable 'git replaces the named files, and discards their local changes'
    return 1
  fi
  { [ -z "$2" ] || ! is_fetched "$2" "$1" "$4"; } && target=$(find_commit "refs/remotes/$remote/$1") && return
  has_remote "$remote" || { say unavailable "the repository has no $1"; return 1; }
  find_remote_target "$remote" "refs/tags/$1" "refs/heads/$name"
}

# list_checkout DIRECTORY REVISION FETCHED_REMOTE VERB discards|'' FETCHED_NAMES: the remote is one that the command fetches first.
list_checkout() {
  local is_known=''
  open_repository "$1" && find_checkout_target "$2" "$3" "$4" "${6-}" || return 0
  [ "$4" = reset ] || say_hooks post-checkout
  [ -z "$5" ] || say note 'Local changes are discarded.'
  if say_target "$2"; then is_known=yes; fi
  say_local_files "$5"
  [ -z "$is_known" ] || say_difference "$head" "$target"
}
