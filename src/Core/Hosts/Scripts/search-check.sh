# shellcheck shell=dash
# Stops a read that would print a credential file through a wildcard or recursion. SearchCheckScript sets `credentials`, `public` and `masked`
# to expressions for paths. For each search it sets `names_files`, and defines `list_named` and `list_below`, which end each path with NUL, and
# `print_lines`, which prints what the read would print of one file.

line_break=$(printf '\001')
# After a file's name, masking takes these lines for messages about the file.
unmasked_lines='^( [^ ]|[0-9]{1,4}(: |$)|/[a-z]+/)'

refuse() {
  printf 'cavra: the command was not started, because %s\n' "$1" >&4
  exit 126
}

has_directory() {
  for path do
    [ ! -d "$path" ] || return 0
  done
  return 1
}

# is_printed FILE NAMES_FILE
is_printed() {
  local lines=''
  case $1 in *"$line_break"*) return 0 ;; esac
  { [ -f "$1" ] || [ -b "$1" ]; } && [ -r "$1" ] || return 1
  if [ -n "$2" ] && printf '%s\n' "$1" | LC_ALL=C grep -qE "$masked"; then lines=$unmasked_lines; fi
  print_lines "$1" </dev/null | LC_ALL=C grep -qE "^$lines"
}

# find_printed NAMES_FILES: prints the first file of the list that the read would reveal.
find_printed() {
  LC_ALL=C tr '\n\0' '\001\n' | LC_ALL=C grep -E "$credentials" | LC_ALL=C grep -vE "$public" | while IFS= read -r file; do
    if is_printed "$file" "$1"; then
      printf '%s' "$file" | LC_ALL=C tr '[:cntrl:]' '?'
      break
    fi
  done
}

# require PROGRAM
require() {
  command -v "$1" >/dev/null || refuse "$1 is not installed, so its files cannot be checked for credentials. Name the files instead"
}

# check_search PATH...
check_search() {
  local found
  require grep
  require tr
  # The output names no file if there is only one.
  found=$(list_named "$@" | find_printed '')
  if [ -z "$found" ] && [ -n "$is_recursive" ] && has_directory "$@"; then
    require find
    found=$(list_below "$@" | find_printed "$names_files")
  fi
  [ -z "$found" ] || refuse "it would print $found, which can contain credentials. Exclude that file, or name it to ask for approval"
}
