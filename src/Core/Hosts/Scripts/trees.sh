# shellcheck shell=dash
# Examines and records the directories that a step changes as a whole. None of their content is copied. An entry's file `trees` has a line
# "KIND PATH SOURCE IDENTITY" for each, oldest first. The kind is `rename`, `create`, `fill` (an empty directory) or `permissions`.

is_within() {
  case $1/ in "$2"/*) return 0 ;; esac
  return 1
}

# The birth time tells a file from a new one with the same inode number.
identify() {
  identity=$(stat -c %i/%w -- "${1:-/}" 2>/dev/null) || identity=-
}

# Describes a path that other users may be able to replace. It does not open the path, and keeps others from showing its content.
describe_shared() {
  local me=- max_bytes=-1
  examine "$1"
  public=no
  summarize "$1"
}

say_tree_path() {
  [ "$2" != - ] || return 0
  describe_shared "$2"
  say "$1" "${2:-/}" "$state" "$stamp" "$details"
}

list_mounts() {
  cut -d ' ' -f 5 /proc/self/mountinfo | sed 's/\\040/ /g; s/\\011/\t/g; s/\\134/\\/g'
}

read_mount() {
  local directory="$1" mounts
  mounts=$newline$(list_mounts)
  while [ ! -d "$directory/" ]; do directory=${directory%/*}; done
  stat -c %d -- "$directory/"
  while [ -n "$directory" ] && ! contains "$mounts" "$directory"; do directory=${directory%/*}; done
  printf %s "$directory"
}

# Between other directories, mv copies and removes.
is_same_mount() {
  [ "$1" = "$2" ] || [ "$(read_mount "$1")" = "$(read_mount "$2")" ]
}

hash_tree() {
  tree_hash=$(find "$1" -xdev -type f -printf '%P %s %T@\0' 2>/dev/null | sort -z | sha256sum)
  tree_hash=${tree_hash%% *}
}

# These two convert between names that end in NUL and lines.
encode_names() {
  sed -z 's/%/%25/g; s/\n/%0A/g' | tr '\0' '\n'
}

decode_names() {
  tr '\n' '\0' | sed -z '/^$/d; s/%0A/\n/g; s/%25/%/g'
}

# find_in ROOTS EXPRESSION: the expression is constant shell code.
find_in() {
  printf '%s\n' "$1" | decode_names | xargs -0r sh -c "exec find \"\$@\" $2" sh 2>/dev/null
}

# Searches all that a change of permissions can reach.
find_in_roots() {
  find_in "$deep_roots" "-xdev $1"
  find_in "$flat_roots" "-maxdepth 0 $1"
}

# Identity, device, type, mode, owner, version of the content, and name.
permission_format='%i/%w\t%d\t%f\t%a\t%u:%g\t%s@%.9Y\t%n'
# Without a birth time, an entry must also keep its name.
# shellcheck disable=SC2016
permission_functions='
  BEGIN { FS = OFS = "\t" }
  function name() { return substr($0, index($0, "\t/") + 1) }
  function key(identity) { return identity ~ /:/ ? identity : identity name() }'

read_permissions() {
  xargs -0r stat --printf "$permission_format\\0" -- 2>/dev/null | encode_names
}

read_roots() {
  if ! deep_roots=$(cat -- "$entry/trees.deep") || ! flat_roots=$(cat -- "$entry/trees.flat"); then fail "$entry is damaged"; fi
}

find_unreadable_directory() {
  find_in "$deep_roots" '-xdev -type d ! \( -readable -executable \) -print -quit' | head -n 1
}

# Writes "IDENTITY OLD_MODE OLD_OWNER NEW_MODE NEW_OWNER VERSION NAME" for each entry. The new values are ? if the step has hidden the entry
# from its own user.
record_permissions() {
  local hidden=''
  read_roots
  [ "$me" = 0 ] || hidden=$(find_in_roots '-type d ! \( -readable -executable \) -printf 1 -quit')
  find_in_roots -print0 | read_permissions | awk -v hidden="$hidden" "$permission_functions"'
    FILENAME == ARGV[1] { before[key($1)] = $0; next }
    !seen[key($1)]++ {
      split((key($1) in before) ? before[key($1)] : $0, old)
      print $1, old[4], old[5], $4, $5, old[6], name()
    }
    END { if (hidden) for (each in before) if (!(each in seen)) { $0 = before[each]; print $1, $4, $5, "?", "?", $6, name() } }
  ' "$entry/trees.before" - >"$entry/trees.permissions" || fail "too little space in $base"
  awk -F "$tab" '$2 != $4 || $3 != $5 { exit 1 }' "$entry/trees.permissions" && rm -f -- "$entry/trees.permissions"
}

record_tree() {
  local change="$1" tree_hash=-
  number=$((number + 1))
  say_tree_path after "$2"
  say_tree_path after "$3"
  identify "$2"
  case $1 in
    permissions)
      [ -e "$entry/trees.permissions" ] || return 0
      [ -d "$2" ] || identity=-
      ;;
    rename)
      identify "$3"
      [ "$identity" != "$4" ] || return 0
      identity=$4
      ;;
    create)
      case $identity/$outcome in -/* | "$4/failed") return ;; "$4"/*) change=merge ;; esac
      hash_tree "$2"
      ;;
    fill)
      find "$2" -mindepth 1 -maxdepth 1 -printf '%P\0' >"$entry/trees.$number.names" || fail "cannot list $2"
      [ -s "$entry/trees.$number.names" ] || return 0
      hash_tree "$2"
      ;;
  esac
  recorded=$change$tab$2$tab$3$tab$identity$tab$tree_hash$tab$number$newline$recorded
}

# `trees.after` has "KIND PATH SOURCE IDENTITY HASH NUMBER" for what has happened, newest first.
record_trees() {
  local recorded='' number=0
  [ ! -e "$entry/trees.before" ] || record_permissions
  for_each record_tree "$(cat -- "$entry/trees")"
  [ -n "$recorded" ] || return 0
  write_lines "$entry/trees.after" "$recorded"
  is_intact=''
}
