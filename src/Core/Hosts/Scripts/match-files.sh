# shellcheck shell=sh disable=SC2016
# Lists and deletes files. Nothing is written to disk, which may be full. Most functions take SCAN FLAGS ARGUMENT...
#
# SCAN is entries, files (no directories) or trees for paths, with the prefix followed- if links among the paths are followed. For the
# arguments of find, it is found, found-files or found-trees.
# FLAGS has these letters:
#   d  A deletion. A file is the same only if its size and modification time are too.
#   n  The paths have no wildcards. Each may have grown, and keeping one is a failure. A number after the letters limits this to the first paths.
#   f  A missing path is no failure.
#   v  Print the paths.
#   l  The command follows the links that are found.
# $mode is empty, the action of a find that runs rm, or one of these:
#   whole         The paths are approved by their identity, whatever is in them. The number in FLAGS limits this too.
#   whole-if-new  The same, unless the destination has entries that could be overwritten.

record='%y\t%D\t%i\t%s\t%T@\t%U\t%d\t%M %T+\t%p\0'

# If $name_seed is set, keys also cover the path.
name_seed=''
hash_name='
  function hash_name(text,   hash, i) {
    if (!("a" in codes)) for (i = 1; i < 256; i++) codes[sprintf("%c", i)] = i
    hash = seed
    for (i = 1; i <= length(text); i++) hash = (hash * 263 + codes[substr(text, i, 1)]) % 1000000000039
    return sprintf("%.0f", hash)
  }
'

read_record='
  $1 == "visited" {
    if (is_removed) removed[$2] = 1; else remaining[$2] = 1
    is_removed = removed[$2 + 1] = remaining[$2 + 1] = 0
    next
  }
  sub(/^if-emptied\t/, "") && (is_removed || !removed[$7 + 1] || remaining[$7 + 1]) { next }
  {
    is_removed = 1
    path = $9
    is_named = flags ~ /n/ && $7 == 0
    is_exact = flags ~ /d/ && $1 != "d" && !is_named
    key = $1 ":" $2 ":" $3 (is_exact ? ":" $4 ":" $5 : "")
    for (i = 10; i <= NF; i++) path = path "\t" $i
    if (seed) key = key ":" hash_name(path)
  }
  $0 == "failed" { has_failed = 1; next }
  $0 == "wildcards" { sub(/n/, "", flags); next }
  flags ~ /d/ && path ~ /(^|\/)\.\.?\/*$/ { next }
  path in seen { next }
  total++ < max { seen[path] }
'

add_entry='
  function add_entry(key, bytes, detail, name) {
    printed += length(key detail name)
    if (++entries <= max && printed < 28000000) print "entry\t" key "\t" bytes "\t" detail "\t" name
    else { more++; more_bytes += bytes }
  }
  END { if (more) printf "more\t%.0f\t%.0f\n", more, more_bytes }
'

# Succeeds for the paths that rm refuses.
is_undeletable='is_undeletable() {
  [ -d "$1" ] || return 1
  case ${1%"${1##*[!/]}"} in "" | . | .. | */. | */..) return 0 ;; esac
  [ "$1" -ef / ] && [ ! -L "$1" ]
}'
eval "$is_undeletable"

scan_found_trees='
  for path; do is_undeletable "$path" || printf "%s\0" "$path"; done | xargs -0r /bin/sh -c "exec find \"\$@\" -depth -printf \"\$0\"" "$0"
'

has_flag() {
  case $flags in *"$1"*) return 0 ;; esac
  return 1
}

require_gnu_tools() {
  find / --version | sed -z '' | awk '/GNU/ { found = 1 } END { exit !found }' && return
  say unavailable 'the host lacks GNU find, GNU sed or awk'
  exit
}

# Converts records that end with NUL to lines.
escape_records() {
  LC_ALL=C sed -z 's/\\/\\\\/g; s/\n/\\n/g' | tr '\0' '\n'
}

# say_path TAG TEXT PATH
say_path() {
  { printf '%s\t%s ' "$1" "$2"; realpath -zm -- "$3"; } | escape_records
}

print_paths() {
  for path; do
    [ -e "$path" ] || [ -L "$path" ] || continue
    if has_flag d && is_undeletable "$path"; then continue; fi
    case $path in /*) printf '%s\0' "$path" ;; *) printf '%s\0' "${PWD%/}/${path#./}" ;; esac
  done
}

# search_paths TESTS: reads the output of print_paths.
search_paths() {
  case $scan in followed-*) follow=-H ;; *) follow=-P ;; esac
  # find fails in a working directory that its user cannot enter.
  (cd / && xargs -0r /bin/sh -c "exec find $follow \"\$@\" -ignore_readdir_race $1 -printf \"\$0\"" "$record")
}

scan_paths() {
  case $scan in *trees) tests=-depth ;; files) tests='-maxdepth 0 ! -type d' ;; *) tests='-maxdepth 0' ;; esac
  print_paths "$@" | search_paths "$tests"
}

count_whole_paths() {
  whole_count=${flags##*[!0-9]}
  whole_count=${whole_count:-$#}
}

print_whole_paths() {
  position=0
  for operand; do
    [ $((position += 1)) -le "$whole_count" ] || break
    print_paths "$operand"
  done
}

# The birth time tells a directory from a new one with the same inode number.
scan_whole_paths() {
  count_whole_paths "$@"
  case $scan in followed-*) dereference=-L ;; *) dereference='' ;; esac
  print_whole_paths "$@" | xargs -0r stat ${dereference:+"$dereference"} --printf 'born\t%d:%i\t%.9W\0'
  printf 'part\twhole\0'
  print_whole_paths "$@" | search_paths '-maxdepth 0' || printf 'failed\0'
  printf 'part\tmatches\0wildcards\0'
  (shift "$whole_count" && scan_paths "$@") || printf 'failed\0'
  [ "$approved" != check ] || return 0
  printf 'part\tinside\0'
  print_whole_paths "$@" | search_paths '-mindepth 1' || printf 'incomplete\0'
}

# -delete empties directories before -empty tests them. So find also reports each directory that would match then, and each entry that it visits.
scan_emptied() {
  has_tests=''
  for word; do
    if [ -z "$has_tests" ]; then
      [ "$word" = -depth ] || continue
      has_tests=yes
      set -- "$@" -printf "$record" ,
    fi
    [ "$word" != -empty ] || word=-true
    set -- "$@" "$word"
  done
  find "$@" -printf "if-emptied\\t$record" , -printf 'visited\t%d\0'
}

scan_found() {
  case "$flags: $* " in d*' -empty '*) scan_emptied "$@" ;; *) find "$@" -printf "$record" ;; esac
}

scan_operands() {
  if [ "$mode" = whole ]; then scan_whole_paths "$@"; return; fi
  named=${flags##*[!0-9]}
  while [ "${named:-0}" -gt 0 ]; do
    scan_paths "$1" || printf 'failed\0'
    shift
    named=$((named - 1))
  done
  [ -z "$named" ] || printf 'wildcards\0'
  scan_paths "$@"
}

# Prints a record for each match, and the record "failed" if some could be missing.
scan_records() {
  case $scan in
    found) scan_found "$@" ;;
    found-files) find "$@" ! -type d -printf "$record" ;;
    found-trees) find "$@" -exec /bin/sh -c "$is_undeletable$scan_found_trees" "$record" {} + ;;
    *) scan_operands "$@" ;;
  esac || printf 'failed\0'
}

list_files() {
  scan=$1 flags=$2
  shift 2
  require_gnu_tools
  case $scan:${1-} in
    found*:/*) ;;
    found*) say_path state 'relative to' . ;;
    *) check_operands "$@" ;;
  esac
  scan_records "$@" | escape_records | LC_ALL=C awk -F '\t' -v flags="$flags" -v max="$max_entries" -v seed="$name_seed" "$add_entry$hash_name"'
    $1 == "born" { born[$2] = $3; next }
    $1 == "part" { part = $2; next }
    $0 == "incomplete" { print "note\tsome paths are missing or unreadable"; next }
    '"$read_record"'
    part == "whole" { key = "whole-" key "@" born[$2 ":" $3] }
    part == "inside" { key = part }
    !($6 in users) { command = "id -nu " $6; if ((command | getline user) <= 0) user = $6; users[$6] = user; close(command) }
    $1 == "l" && flags ~ /l/ { has_link = 1 }
    { add_entry(key, $1 == "f" ? $4 : 0, substr($8, 1, 11) users[$6] substr($8, 11, 11) " " substr($8, 23, 5), path) }
    END {
      if (has_failed) print (flags ~ /d/ ? "note" : "estimate") "\tsome paths are missing or unreadable"
      if (has_link) print "estimate\tthe command also changes the targets of the listed links"
    }'
}

check_operands() {
  for path; do
    [ -e "$path" ] || [ -L "$path" ] || say_path note 'not found:' "$path"
    case $path in -*) has_flag d || say estimate 'a name starts with a dash, so the command may read it as an option' ;; esac
    if [ -L "$path" ] && [ "$scan" != "${scan#followed-}" ]; then say_path state 'follows a link to' "$path"; fi
  done
}

describe_destination() {
  say_path state 'destination:' "$1"
  if [ -n "$(find "$(realpath -m -- "$1")" -maxdepth 0 ! -empty -printf x)" ]; then
    say note 'the destination is not empty, and entries with the same names may be replaced'
  elif [ "$mode" = whole-if-new ]; then
    mode=whole
  fi
}

# list_placed DESTINATION SCAN FLAGS PATH...
list_placed() {
  describe_destination "$1"
  shift
  list_files "$@"
}

# list_packed DIRECTORY PATH...
list_packed() {
  cd -- "$1" && shift && list_files trees '' "$@"
}

# list_archive FORMAT DESTINATION ARCHIVE '' TAR_OPTION...
list_archive() {
  require_gnu_tools
  if [ -n "$4" ] || [ ! -f "$3" ] || [ ! -r "$3" ]; then
    say unavailable 'the archive is not one readable file'
    return
  fi
  describe_destination "$2"
  # tar takes a relative name with a colon for a remote file.
  case $3 in /*) archive=$3 ;; *) archive=./$3 ;; esac
  digest=$(sha256sum <"$archive") format=$1
  say state "archive: sha256 ${digest%% *}"
  shift 4
  {
    case $format in
      tar) LC_ALL=C.UTF-8 tar -tv --numeric-owner --quoting-style=escape --show-transformed-names -f "$archive" "$@" ;;
      zip) LC_ALL=C.UTF-8 unzip -qql "$archive" ;;
    esac || echo failed
  } | LC_ALL=C awk -v format="$format" -v max="$max_entries" "$add_entry"'
    $0 == "failed" { print "unavailable\tthe archive cannot be listed"; next }
    { name = $0; for (i = format == "tar" ? 5 : 3; i > 0; i--) sub(/^ *[^ ]+ +/, "", name) }
    format == "tar" { add_entry("-", $3 ~ /,/ ? 0 : $3, $1 " " $2 " " $4 " " $5, name) }
    format == "zip" { add_entry("-", $1, $2 " " $3, name) }'
}

# Fails where rm would fail on one of its operands.
check_removal() {
  result=0
  for path; do
    if [ ! -e "$path" ] && [ ! -L "$path" ]; then
      problem=$(LC_ALL=C ls -d -- "$path" 2>&1)
      case $problem in *': No such file or directory' | *': Not a directory') has_flag f && continue ;; esac
    elif is_undeletable "$path" || { [ "$scan" = files ] && [ -d "$path" ] && [ ! -L "$path" ]; }; then
      problem='Is a directory'
    else
      continue
    fi
    printf "rm: cannot remove '%s': %s\n" "$path" "${problem##*: }" >&2
    result=1
  done
  return $result
}

# Reads the approved keys, the line "records" and the current records, whose paths are ready for single quotes. Prints the script that deletes.
# Each command enters a directory and checks its entries again, so a path that has been swapped in the meantime deletes nothing else.
plan_deletion() {
  LC_ALL=C awk -F '\t' -v flags="$flags" -v max="$max_entries" -v q="'" "$hash_name"'
    function end_batch() {
      if (batch) plan[++lines] = "remove " q directory q names " -maxdepth 0 \\( -false" checks " \\)"
      batch = 0; names = checks = ""
    }
    !has_keys { if ($0 == "records") has_keys = 1; else if ($0 !~ /^(inside$|whole-|$)/) approved[$0]; next }
    '"$read_record"'
    !(key in approved) {
      gsub(/[[:cntrl:]]/, "?", path)
      print "keep " q path q " " ($1 == "f" ? $4 : 0)
      is_removed = 0
      if (is_named) has_failed = 1
      next
    }
    {
      matched[key]
      if (flags ~ /v/) plan[++lines] = "printf " q "%s\\n" q " " q path q " >&3"
      sub(/\/+$/, "", path)
      count = split(path, parts, "/")
      parent = (path ~ /^\// ? "" : "./") substr(path, 1, length(path) - length(parts[count]))
      if (parent != directory || batch == 100) end_batch()
      directory = parent; batch++
      names = names " " q "./" parts[count] q
      checks = checks " -o -inum " $3 " -type " $1 " -uid " $6 (is_exact ? " -size " $4 "c ! -newermt @" $5 : "")
    }
    END {
      end_batch()
      for (i = 1; i <= lines; i++) print plan[i]
      for (key in approved) if (!(key in matched)) print "echo gone"
      print has_failed ? "echo failed" : "echo complete"
    }'
}

run_deletion='
  newline=$(printf "\n.")
  newline=${newline%.}
  remove() (
    cd -P "$1" && shift && find "$@" -delete -printf "deleted\n" -o -printf "kept\n" || echo failed
  )
  keep() {
    printf "kept, because it is new or has changed since the preview: %s\n" "$1" >&2
    echo "kept $2"
  }
'

print_deletion() {
  {
    printf '%s\nrecords\n' "$approved"
    scan_records "$@" | LC_ALL=C sed -z "s/'/'\\\\''/g; s/\\n/'\"\$newline\"'/g" | tr '\0' '\n'
  } | plan_deletion
}

# The worker has just checked the identity of these paths.
remove_whole_paths() {
  options=-r
  if has_flag f; then options=${options}f; fi
  if has_flag v; then options=${options}v; fi
  print_whole_paths "$@" | xargs -0r rm "$options" --
}

has_nothing_to_keep() {
  print_deletion "$@" | LC_ALL=C awk '$1 == "keep" { has_kept = 1 } END { exit has_kept || !NR }'
} 2>/dev/null

# Only find knows how its rm affects the search and the exit code. It passes over the files that are written after the check has started.
run_find() {
  # shellcheck disable=SC2086
  find "$@" \( -type d -o ! -newermt "@$checked_at" -o ! -newerct "@$checked_at" \) $mode
}

limit_files() {
  scan=$1 flags=$2 status=0
  shift 2
  case $scan in found*) ;; *) check_removal "$@" || status=1 ;; esac
  case $mode in
    -exec*)
      checked_at=$(date +%s.%N)
      if has_nothing_to_keep "$@"; then run_find "$@"; return; fi
      ;;
    whole)
      count_whole_paths "$@"
      remove_whole_paths "$@" || status=1
      shift "$whole_count"
      mode='' flags=$(printf %s "$flags" | tr -d n0-9)
      ;;
  esac
  exec 3>&1
  { printf '%s\n' "$run_deletion"; print_deletion "$@"; } | /bin/sh | awk -v mode="$mode" '
    { count[$1]++; kept_bytes += $2 }
    END {
      printf "deleted: %d", count["deleted"]
      if (count["kept"]) printf ", kept: %d", count["kept"]
      if (kept_bytes >= 1048576) printf " (%.0f MiB)", kept_bytes / 1048576
      if (count["gone"]) printf ", approved but gone, changed or no longer matching: %d", count["gone"]
      print ""
      if (kept_bytes) print "to free the space of a file that keeps growing, empty it with truncate -s 0, or name it in rm without wildcards"
      exit (count["failed"] && mode !~ /;$/) || !count["complete"]
    }' >&2 || status=1
  return $status
}
