# shellcheck shell=dash
# Functions that examine files on a host with GNU or BusyBox tools. They change nothing. HostChangeScript combines the files in this folder, and
# HostReport reads their output: lines of tab-separated fields.
#
# Login certificates contain a hash of this code without its comment lines. See HostScriptLibrary before you change it.

set -fu
host_locale=${LC_ALL:-${LC_CTYPE:-${LANG:-C}}}
export LC_ALL=C TZ=UTC0 PATH="$PATH:/usr/sbin:/sbin"
tab='	'
newline='
'
# Starting processes takes most of a call's time, so the shell does what it can itself.
me=''
{ while read -r field _ me _ && [ "$field" != Uid: ]; do :; done </proc/self/status; } 2>/dev/null
[ -n "$me" ] || me=$(id -u) || exit
content_budget=4194304
# See `examine`.
shared_path='' shared_reason=''

say() {
  local IFS="$tab"
  printf '%s\n' "$*"
}

fail() {
  say error "$1"
  exit 0
}

has() {
  command -v "$1" >/dev/null 2>&1
}

# Lists have a line break before each item.
contains() {
  case $1$newline in *"$newline$2$newline"*) return 0 ;; esac
  return 1
}

# for_each FUNCTION LIST: calls the function with the tab-separated fields of each line.
for_each() {
  local each_function="$1" each_line IFS="$newline"
  for each_line in $2; do
    IFS=$tab
    # shellcheck disable=SC2086
    set -- $each_line
    IFS=" $tab$newline"
    "$each_function" "$@"
  done
}

# has_space DIRECTORY BYTES
has_space() {
  local free
  free=$(stat -f -c '%a * %S' -- "$1/") || fail "cannot read the free space in $1"
  # shellcheck disable=SC2004
  [ $(($free)) -ge "$2" ]
}

read_link() {
  target=$(readlink -- "$1" && echo .) || fail "cannot read the link $1"
  target=${target%??}
  case $target in *[[:cntrl:]]*) fail "the link $1 has a control character in its target" ;; esac
}

# resolve PATH follow|keep: sets `resolved` to the path without symbolic links, and calls `visit` for each name that it passes. Unlike
# readlink -f, it accepts missing directories, and BusyBox gets the same result.
resolve() {
  local rest="$1" part hops=0
  resolved=''
  while [ -n "$rest" ]; do
    part=${rest%%/*}
    case $rest in */*) rest=${rest#*/} ;; *) rest='' ;; esac
    case $part in
      '' | .) continue ;;
      ..) resolved=${resolved%/*}; continue ;;
    esac
    resolved=$resolved/$part
    if [ -z "$rest" ] && [ "$2" = keep ]; then return; fi
    visit "$resolved"
    [ -L "$resolved" ] || continue
    hops=$((hops + 1))
    [ "$hops" -le 40 ] || fail "$1 has a loop of symbolic links"
    read_link "$resolved"
    case $target in /*) resolved='' ;; *) resolved=${resolved%/*} ;; esac
    rest=$target${rest:+/$rest}
  done
}

clear_status() {
  kind=$1 mode=- uid=- gid=- links=0 size=0 inode=- mtime=- owner=- digest=${2:--} attributes=-
}

# Reads the status of a resolved path and of its parents, from the top down. The kind is `blocked`, with the reason in `digest`, if the path must
# not be used. Root uses a path only if no other user can replace a part of it, so the result stays true afterward. With `allows_shared`, such a
# path becomes the `shared_path` instead, which root must never follow (shared.sh).
examine() {
  local path="$1" part="$1" listing depth=0 parent='' shared='' IFS="$tab"
  set --
  while [ -n "$part" ]; do
    set -- "$part" "$@"
    part=${part%/*}
  done
  listing=$(stat -c "%n$tab%f$tab%a$tab%u$tab%g$tab%h$tab%s$tab%i/%w$tab%y$tab%U:%G" -- / "$@" 2>/dev/null)
  public=yes shared_path=''
  for part in / "$@"; do
    if [ -n "$parent" ]; then
      case $kind in
        directory) ;;
        link) clear_status blocked "$parent has become a symbolic link"; return ;;
        *) clear_status absent; return ;;
      esac
      [ -x "$parent" ] || { clear_status blocked "the directory $parent is not accessible"; return; }
      [ $((0$mode & 01)) != 0 ] || public=no
      shared=''
      if [ "$me" = 0 ] && { [ "$uid" != 0 ] || [ $((0$mode & 022)) != 0 ]; }; then
        shared="users other than root can replace files in $parent (owner $owner, mode $mode)"
        # In a sticky directory such as /tmp, they cannot replace what belongs to root.
        if [ "$uid" != 0 ] || [ $((0$mode & 01000)) = 0 ]; then accept_shared || return 0; fi
      fi
    fi
    # Word splitting is much faster than removing patterns from long text.
    IFS=$newline
    # shellcheck disable=SC2086
    set -- $listing ''
    shift $(((depth += 1) - 1))
    IFS=$tab
    # shellcheck disable=SC2086
    set -- $1
    if [ "${1-}" != "$part" ]; then
      if [ -e "$part" ] || [ -L "$part" ]; then fail "stat -c failed for $part. The host needs GNU coreutils or BusyBox"; fi
      clear_status absent
      return
    fi
    case $2 in 8???) kind='file' ;; 4???) kind=directory ;; a???) kind='link' ;; *) kind=special ;; esac
    mode=$3 uid=$4 gid=$5 links=$6 size=$7 inode=$8 mtime=$9 owner=${10} digest=- attributes=-
    if [ -n "$shared" ] && [ "$uid" != 0 ]; then accept_shared || return 0; fi
    parent=$part
  done
  [ $((0$mode & 04)) != 0 ] || public=no
  if [ "$kind" = link ]; then
    read_link "$path"
    digest=$target
  fi
}

accept_shared() {
  [ -n "${allows_shared-}" ] || { clear_status blocked "$shared"; return 1; }
  shared_path=$path shared_reason=$shared
}

# in_parent PATH COMMAND...: runs the command in the path's directory, unless that has been replaced by a link.
in_parent() (
  cd -P -- "${1%/*}/" && [ "$(readlink /proc/self/cwd)" = "${1%/*}" ] || exit
  shift
  "$@"
)

# as_user UID GID COMMAND...: that user can inspect the command, so it inherits nothing.
as_user() {
  local user="$1" group="$2"
  shift 2
  env -i "PATH=$PATH" setpriv --reuid="$user" --regid="$group" --clear-groups --no-new-privs -- "$@" 3<&- 4<&- 5<&- 6<&- 7<&- 8<&- 9<&-
}

# hash_file FILE
hash_file() {
  [ "$1" = "$shared_path" ] || { sha256sum <"$1"; return; }
  in_parent "$1" dd if="./${1##*/}" iflag=nofollow,nonblock bs=65536 count=$((max_bytes / 65536 + 1)) status=none | sha256sum
}

# Only public content is reported, so a shared file is read without any rights.
encode_file() {
  [ "$1" = "$shared_path" ] || { base64 <"$1"; return; }
  as_user 65534 65534 dd if="$1" iflag=nonblock bs=262144 count=1 status=none </dev/null 2>/dev/null | base64
}

# Lists ACLs and extended attributes, as far as the host has tools for them. It ends the subshell that calls it.
list_attributes() {
  if has getfattr; then exec getfattr -h -d -m - -e hex -- "$1" 2>/dev/null; fi
  if has getfacl; then exec getfacl -s -n -p -- "$1" 2>/dev/null; fi
}

# Sets `attributes` to a checksum of such a list, without its first line, which has the path.
hash_attributes() {
  attributes=-
  [ -z "$1" ] || attributes=$(printf '%s\n' "${1#*"$newline"}" | sort | sha256sum)
}

# Completes `examine` from the file or its copy. A different `state` is a conflict. A different `stamp` only shows that the file was written.
summarize() {
  local output
  stamp=-
  [ "$kind" != file ] || stamp="$inode@$mtime"
  # Hashing a file above the limit could take minutes.
  if [ "$kind" = directory ] || [ "$size" -gt "$max_bytes" ]; then
    hash_attributes "$(list_attributes "$1")"
  elif [ "$kind" = file ] && [ -r "$1" ]; then
    output=$(hash_file "${2:-$1}" && list_attributes "$1")
    [ -n "$output" ] || fail "cannot read ${2:-$1}"
    digest=${output%%  -*}
    output=${output#*  -}
    hash_attributes "${output#"$newline"}"
  elif [ "$kind" = file ]; then
    attributes="unreadable $size $mtime"
  fi
  state=$kind$tab$mode$tab$uid$tab$gid$tab$digest$tab$attributes
  details=$links$tab$size$tab$owner$tab$public
}

describe() {
  examine "$1"
  summarize "$1"
}

# say_content FILE SIZE [TAG]
say_content() {
  if [ "$2" -gt 262144 ] || [ "$2" -gt "$content_budget" ] || [ ! -r "$1" ]; then return; fi
  content_budget=$((content_budget - $2))
  local IFS="$newline"
  printf '%s\t' "${3:-content}"
  # shellcheck disable=SC2046
  printf %s $(encode_file "$1")
  echo
}
