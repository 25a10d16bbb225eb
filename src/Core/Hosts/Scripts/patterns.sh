# shellcheck shell=dash
# Expands the items of ExpandedChangeItems. A pattern may match more here than for the command, because only recorded changes are restored.

fail_count() {
  refuse "more than $max_items files would have to be saved"
}

# Sets `anchored` to the absolute form of a path that may start with ./, ~/ or ~USER/.
anchor() {
  local start="${1%%/*}" user
  case $start in
    .) anchored=$PWD ;;
    '~'*)
      user=${start#?} anchored=${HOME-}
      user=${user:-$login}
      [ "$(id -u -- "$user")" = "$me" ] || anchored=$({ getent passwd "$user" || grep "^$user:" /etc/passwd; } 2>/dev/null | cut -d : -f 6)
      ;;
    *) anchored=$1; return ;;
  esac
  case $anchored in '' | [!/]* | *[*?[\\]* | *[[:cntrl:]]*) fail "cannot tell which directory $start is" ;; esac
  anchored=$anchored${1#"$start"}
}

# Sets `prefix` to the resolved directory before the first wildcard, and `pattern` to the pattern from there.
resolve_pattern() {
  local path IFS="$newline"
  prefix=${1%%[*?[]*}
  prefix=${prefix%/*}
  resolve_tree "$prefix" follow
  pattern=$resolved${1#"$prefix"} prefix=$resolved
  case $prefix in *[*?[\\]*) fail "the directory $prefix has a wildcard in its name" ;; esac
  if [ -d "$prefix/" ] && [ ! -r "$prefix/." ]; then refuse_found "$prefix" 'is a directory that cannot be read'; fi
  refuse_within_trees "$prefix" "$1"
  for path in $tree_paths $relinked; do
    if may_match "$path"; then refuse "$1 may match what the step has just made or moved. Split it into two steps"; fi
  done
}

# may_match PATH: a pattern for the names in one directory is unaffected by what happens under another name.
may_match() {
  is_within "$1" "$prefix" || return 1
  local name="${1#"$prefix"/}" names="${pattern#"$prefix"/}"
  case $names in */*) return 0 ;; esac
  # shellcheck disable=SC2254
  case ${name%%/*} in '' | $names | *[!\ -~]*) return 0 ;; esac
  return 1
}

# for_each_match FUNCTION: in the command's locale, ? and [] can also match a character of several bytes.
for_each_match() {
  local action="$1" match loose="$pattern" IFS=''
  case $pattern in *[?[]*) loose=$(printf %s "$pattern" | sed 's/?/?*/g; s/\[![^]]*]/&*/g') ;; esac
  set +f
  # shellcheck disable=SC2086
  set -- $loose
  set -f
  IFS=" $tab$newline"
  for match do
    # shellcheck disable=SC2254
    case $match in $pattern | *[!\ -~]*) ;; *) continue ;; esac
    if [ -e "$match" ] || [ -L "$match" ]; then "$action" "$match"; fi
  done
}

check_match() {
  case $1/ in
    "$prefix"/-*) refuse_found "$1" 'could be taken for an option' ;;
    */../*) fail "$pattern can match the parent directory" ;;
  esac
}

add_match() {
  check_match "$1"
  case $1 in *[[:cntrl:]]*) refuse_found "$1" 'has a control character in its name' ;; esac
  [ $((match_count += 1)) -le "$max_items" ] || fail_count
  matches=$matches$newline$1
}

add_earlier_match() {
  # shellcheck disable=SC2254
  case $1 in $pattern) [ -e "$1" ] || add_match "$1" ;; esac
}

# Sets `matches`, including the files that the step creates beforehand. Like a shell, it keeps a pattern that matches nothing.
list_matches() {
  local pattern prefix
  anchor "$1"
  matches=$newline$anchored
  case $anchored in *[*?[]*) matches='' ;; *) return ;; esac
  resolve_pattern "$anchored"
  for_each_match add_match
  for_each add_earlier_match "$saved"
  matches=${matches:-$newline$pattern}
}

print_target() {
  [ "$link_use" = follow ] || [ ! -L "$1" ] || return 0
  printf '%s\0' "$1"
}

print_link() {
  [ ! -L "$1" ] || printf '%s\0' "$1"
}

# expand_permissions PATTERN deep|flat follow|keep
expand_permissions() {
  local pattern prefix roots link_use="$3"
  anchor "$1"
  case $anchored in
    *[*?[]*)
      resolve_pattern "$anchored"
      for_each_match check_match
      roots=$({ for_each_match print_target | xargs -0r realpath -qz --; for_each_match print_link; } 2>/dev/null | encode_names)
      add_permissions "$prefix" "$2" "$pattern" "$roots"
      ;;
    *) resolve_tree "$anchored" "$3"; add_permissions "$resolved" "$2" "$resolved" ;;
  esac
}

# use_path HINT ACTION TARGET [NAME SOURCE]
use_path() {
  local hints="$1,"
  item "$2" "$3" "${4-}" "${5-}" "$item_links"
}

use_match() {
  local name="$item_name"
  case $name in *[*?[]*) name=${1##*/} ;; esac
  case $item_action in
    move) use_path m replace "$1"; use_path d replace "$item_target" "$name" "$1" ;;
    link) use_path a replace "$1"; use_path l replace "$item_target" "$name" "$1" ;;
    backup) use_path m replace "$1"; use_path d replace "$1$name" '' "$1" ;;
    copy) use_path c copy "$item_target" "$name" "$1" ;;
    copy-content) use_path c copy "$item_target" "$name"; use_path c read "$1" ;;
    install) use_path r replace "$item_target" "$name"; use_path c read "$1" ;;
    symlink) use_path r symlink "$item_target" "$name" ;;
    parents) use_path a mkdir "${1%/*}" ;;
    remove) use_path x replace "$1" ;;
    *) use_path "$item_hint" "$item_action" "$1" ;;
  esac
}

expand_item() {
  local item_action="$1" item_name="$3" item_links="$5" item_hint="${hints%%,*}" item_target matches match_count=0
  hints=${hints#*,}
  case $1 in
    service | user | group) use_path "$item_hint" "$1" "$2" "$3" ;;
    permissions) expand_permissions "$2" flat "$5" ;;
    all-permissions) expand_permissions "$2" deep "$5" ;;
    checkout) anchor "$2"; save_checkout "$anchored" "${3:-$login}" "$4" "$item_hint" ;;
    extract) anchor "$2"; resolve_tree "$anchored" follow; add_new_directory "$resolved" ;;
    *)
      anchor "$2"
      item_target=$anchored
      list_matches "${4:-$2}"
      for_each use_match "$matches"
      ;;
  esac
  [ "$count" -le $((max_items * 2)) ] || fail_count
}
