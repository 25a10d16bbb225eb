# shellcheck shell=dash
# Reads the text file or crontab that `cavra edit` opens or changes. FileEditScript sets `subject_kind` and `subject`, and adds files.sh.

# The exit code tells the worker that nothing has changed.
fail() {
  printf '%s\n' "$1" >&2
  exit "${2:-$unchanged_code}"
}

visit() {
  :
}

run_crontab() {
  if [ "$path" = "$(id -un)" ]; then crontab "$@"; else crontab -u "$path" "$@"; fi
}

# A version never depends on the characters of a secret, because everyone who sees the run could test guesses against it.
hash_version() {
  sha256sum | cut -c 1-16
}

# Only root can see the times of a crontab, so its version covers the length of each line and the schedules.
read_crontab() {
  path=${subject:-$(id -un)}
  if content=$(run_crontab -l 2>/dev/null && echo .); then
    content=${content%.}
    version=$(printf %s "$content" | awk '{ print length($0) } $1 ~ /^[0-9*]/ { print $1, $2, $3, $4, $5 }' | hash_version)
    return
  fi
  problem=$(run_crontab -l 2>&1)
  case $problem in 'no crontab for '* | *"can't open '$path': No such file"*) content='' ;; *) fail "$problem" ;; esac
}

# Like `systemctl edit --full`, a unit starts as a copy of the vendor's.
find_vendor_unit() {
  local name="${path##*/}" directory
  [ "$subject_kind ${path%/*}" = 'unit /etc/systemd/system' ] || return 0
  for name in "$name" "${name%%@*}@.${name##*.}"; do
    for directory in /etc /run /usr/local/lib /usr/lib /lib; do
      [ -e "$directory/systemd/system/$name" ] || continue
      source=$directory/systemd/system/$name
      [ ! -L "$source" ] || fail "$name is an alias or is masked. It links to $(readlink -- "$source")"
      [ $((0$(stat -c %a -- "$source") & 04)) != 0 ] || fail "$source is private, so Cavra does not copy it. Edit a drop-in instead"
      return
    done
  done
}

print_file_version() {
  if [ -e "$1" ] || [ -L "$1" ]; then stat -c '%i %s %y' -- "$1" | hash_version; else echo new; fi
}

# Sets `directory` to the nearest one that exists.
locate_file() {
  case $subject in /*) resolve "$subject" follow ;; *) resolve "$PWD/$subject" follow ;; esac
  path=${resolved:-/}
  [ "$subject_kind" != unit ] || [ ! -L "$subject" ] || fail "$subject is an alias or is masked. It links to $path"
  case $path in /dev/shm/*) ;; /proc/* | /sys/* | /dev/*) fail "$path is not a regular file" ;; esac
  directory=${path%/*}
  while [ ! -e "${directory:-/}" ]; do directory=${directory%/*}; done
  [ -d "$directory/" ] || fail "$directory is not a directory"
  [ -x "$directory/" ] || fail "$path: permission denied" "$denied_code"
}

read_file() {
  local file length
  locate_file
  [ -e "$path" ] || find_vendor_unit
  file=${source:-$path}
  [ -e "$file" ] || return 0
  [ -f "$file" ] || fail "$file is not a regular file"
  [ -r "$file" ] || fail "$file: permission denied" "$denied_code"
  length=$(stat -c %s -- "$file") || fail 'the host needs GNU coreutils or BusyBox'
  [ "$length" -le "$max_bytes" ] || fail "$file has $length bytes, but an edit allows $max_bytes. Use sed -i or cavra cp"
  version=$(print_file_version "$file")
  content=$(tr -d '\000' <"$file" && echo .) || fail "cannot read $file"
  content=${content%.}
  [ "$version" = "$(print_file_version "$file")" ] || fail "$file changed while it was being read"
  [ "${#content}" = "$length" ] || fail "$file is binary or UTF-16, so it cannot be edited. Use cavra cp"
}

# Sets `path`, `content`, `version` and `source`.
read_subject() {
  content='' version=new source=''
  if [ "$subject_kind" = crontab ]; then read_crontab; else read_file; fi
}
