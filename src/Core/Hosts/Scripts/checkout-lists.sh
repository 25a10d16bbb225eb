# shellcheck shell=dash
# Lists the files of a git working tree that a command may replace. It changes nothing. The caller defines `read_git`, which must run at the
# top of `tree`. A list has one name on each line, relative to the tree.

max_local_files=500

# A name with a tab or a line break gets another control character, and so names no file.
list_names() {
  read_git "$@" | tr '\t\n\0' '\1\1\n'
}

# filter_names 1|0 LIST: keeps the lines of its input that the list has (1) or lacks (0).
filter_names() {
  { printf '%s\n/\n' "$2"; cat; } | awk -v wanted="$1" '
    $0 == "/" { is_input = 1; next }
    !is_input { listed[$0]; next }
    $0 != "" && ($0 in listed) == wanted && !printed[$0]++'
}

keep_listed() {
  filter_names 1 "$1"
}

drop_listed() {
  filter_names 0 "$1"
}

# list_differences OLD NEW [OPTION]
list_differences() {
  list_names diff-tree -r -z --name-only --no-renames --ignore-submodules=all ${3:+"$3"} "$1" "$2" --
}

# Prints "FLAG NAME" for each file that git was told to ignore the changes of.
list_hidden_files() {
  list_names ls-files -z -v | grep -a '^[hsS] '
}

# Prints the tracked files that have local changes, or may have hidden ones.
list_edits() {
  local name IFS='
'
  # A status would run the filters that the repository configures.
  set --
  for name in $(read_git config --name-only --get-regexp '^filter\..*\.(clean|process|required)$'); do
    case $name in *[=*?[]*) return 1 ;; esac
    set -- "$@" -c "$name="
  done
  list_names "$@" status -z --porcelain -uno --no-renames --ignore-submodules=all | cut -c 4-
  list_hidden_files | while read -r name; do
    if [ -e "$tree/${name#??}" ]; then printf '%s\n' "${name#??}"; fi
  done
}

print_occupants() {
  local parent="$1" blocker=''
  while [ "$parent" != "${parent%/*}" ]; do
    parent=${parent%/*}
    if [ -L "$tree/$parent" ] || [ -f "$tree/$parent" ]; then blocker=$parent; fi
  done
  if [ -n "$blocker" ] || [ -L "$tree/$1" ] || [ -f "$tree/$1" ]; then
    printf '%s\n' "${blocker:-$1}"
  elif [ -d "$tree/$1" ]; then
    (cd -- "$tree" && find "./$1" -print0 2>/dev/null) | tr '\t\n\0' '\1\1\n' | cut -c 3-
  fi
}

# list_occupants OLD NEW: prints what is not tracked, and stands where the new commit adds a file.
list_occupants() {
  local name found
  found=$(list_differences "$1" "$2" --diff-filter=A | while IFS= read -r name; do print_occupants "$name"; done)
  [ -z "$found" ] || printf '%s\n' "$found" | drop_listed "$(list_names ls-files -z)"
}

has_remote() {
  read_git config "remote.$1.url" >/dev/null
}

# find_upstream BRANCH CURRENT_BRANCH REMOTE REF: sets the `remote` and `ref` of a pull. The branch is one that the command checks out first.
find_upstream() {
  local branch="${1:-$2}" upstream
  remote=$3 ref=$4
  upstream=$(read_git config "branch.$branch.remote")
  if [ -n "$1" ] && ! read_git rev-parse -q --verify "refs/heads/$1" >/dev/null; then upstream=origin ref=${ref:-$1}; fi
  remote=${remote:-$upstream}
  if [ -z "$ref" ] && [ "$remote" = "$upstream" ]; then ref=$(read_git config "branch.$branch.merge"); fi
  [ -n "$ref" ] && has_remote "$remote"
}

is_enabled() {
  [ "$(read_git config --bool "$1")" = true ]
}
