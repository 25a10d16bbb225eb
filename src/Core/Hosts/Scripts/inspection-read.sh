# shellcheck shell=dash
# Reports a credential file or private key that a read would print. InspectionScript sets `credentials` and `public` to expressions for paths,
# and defines `list_below` and `select_matching` for each search. Lists have one path per line.

each_file() {
  tr '\n' '\0' | xargs -0r "$@"
}

# A name with a line break would not survive the list, so the list gets an empty line instead.
find_files() {
  find -L "$@" ! -type d \( -path "*$newline*" -exec echo \; -o -print \)
}

list_files() {
  find_files "$@" -maxdepth 0
  list_below "$@"
}

list_suspects() {
  {
    printf '%s\n' "$files"
    printf '%s\n' "$files" | each_file realpath
  } | grep -E "$credentials" | grep -vE "$public"
  # Files in /proc have no size, and reading one can block.
  # shellcheck disable=SC2016
  printf '%s\n' "$files" | each_file sh -c 'find -L "$@" -maxdepth 0 -type f -size +0c -size -256k' sh |
    each_file grep -lE -e '-----BEGIN [A-Z0-9 ]*PRIVATE KEY'
}

# search PATH...
search() {
  local files found
  files=$(list_files "$@"; echo /dev/null)
  case $newline$files in *"$newline$newline"*) fail "a name in $1 has a line break" ;; esac
  found=$(list_suspects | select_matching | head -n 1 | tr -d '[:cntrl:]')
  [ -z "$found" ] || say credential "$found"
}

# Lists the names that a file is reached through, and its hard links.
list_names() {
  local name="$1" target directory
  while [ -L "$name" ] && target=$(readlink "$name"); do
    case $target in /*) name=$target ;; *) name=${name%/*}/$target ;; esac
    printf '%s\n' "$(realpath "${name%/*}/")/${name##*/}"
  done
  name=$(realpath "$1") || return
  printf '%s\n' "$name"
  [ -n "$(find "$name" -maxdepth 0 -type f -links +1)" ] || return 0
  for directory in "${name%/*}/" "${name%/*/*}/" "$(stat -c %m "$name")"; do
    timeout 2 find "$directory" -xdev -samefile "$name" -exec realpath {} \;
  done
}

# check_named PATH...
check_named() {
  local path files found
  for path do
    [ -e "$path" ] || continue
    files=$(list_names "$path")
    found=$(list_suspects | head -n 1 | tr -d '[:cntrl:]')
    [ -z "$found" ] || say credential "$found"
  done
}

for program in find xargs realpath grep; do
  has "$program" || fail "$program is not installed"
done
home=$({ getent passwd "$login" || grep "^$login:" /etc/passwd; } | cut -d : -f 6)
[ -n "$home" ] || fail "$login has no home directory"
