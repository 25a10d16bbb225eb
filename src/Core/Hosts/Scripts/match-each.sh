# shellcheck shell=sh disable=SC2016
# Runs a program on the approved matches, and reports the others. It needs match-files.sh. Both functions take
#   GROUPING BEFORE AFTER WORD... FUNCTION ARGUMENT...
# The WORDs are the program with the BEFORE words that precede the paths, and the AFTER words that follow them. FUNCTION is files or placed.
# GROUPING is together, or separately for one start for each path whose failure is ignored.

# Keys also cover the destination, and the name, because a busy directory reuses inode numbers.
start_keys() {
  name_seed=1
  [ "$1" != placed ] || name_seed=$(realpath -m -- "$2" | cksum | cut -d ' ' -f 1)
}

list_each() {
  shift $((3 + $2 + $3))
  start_keys "$@"
  listing=$1
  shift
  "list_$listing" "$@"
}

quote_word() {
  printf "'"
  printf %s "$1" | LC_ALL=C sed -z "s/'/'\\\\''/g"
  printf "' "
}

# Reads the approved keys, the line "records" and the current records. Prints a line of shell code for each batch and each skipped path.
plan_each() {
  LC_ALL=C awk -F '\t' -v flags="$flags" -v max="$max_entries" -v seed="$name_seed" -v grouping="$grouping" -v scan="$scan" -v q="'" "$hash_name"'
    function quote(text,   quoted, i, c) {
      if (!index(text, q) && !index(text, "\\")) return q text q
      for (i = 1; i <= length(text); i++) {
        c = substr(text, i, 1)
        if (c == "\\" && substr(text, ++i, 1) == "n") c = "\n"
        quoted = quoted (c == q ? q "\\" q q : c)
      }
      return q quoted q
    }
    function end_batch() {
      if (names != "") plan[++lines] = "run" names
      names = ""
    }
    !has_keys { if ($0 == "records") has_keys = 1; else approved[$0]; next }
    $1 == "born" { born[$2] = $3; next }
    $1 == "part" { part = $2; next }
    '"$read_record"'
    part == "whole" { key = "whole-" key "@" born[$2 ":" $3] }
    { is_new = !(key in approved) || has_new_content }
    scan ~ /trees$/ && $7 > 0 { has_new_content = is_new; next }
    { has_new_content = 0 }
    is_new {
      gsub(/[[:cntrl:]]/, "?", path)
      plan[++lines] = "skip " quote(path)
      next
    }
    {
      names = names " " quote(path)
      if (grouping == "separately" || length(names) > 60000) end_batch()
    }
    END {
      end_batch()
      for (i = 1; i <= lines; i++) print plan[i]
      print has_failed ? "exit 1" : "exit $status"
    }'
}

# print_each SCAN FLAGS ARGUMENT...: prints the script that runs the program.
print_each() {
  scan=$1 flags=$2
  shift 2
  printf 'status=0\nrun() { %s"$@" %s</dev/null || %s; }\n' "$before" "$after" "$on_failure"
  printf '%s\n' 'skip() { printf "skipped, because it is new or was replaced since the preview: %s\n" "$1" >&2; }'
  # The program decides what a pattern without matches means.
  case $scan in
    found*) ;;
    *) for path; do case $path in *[*?[]*) [ -e "$path" ] || [ -L "$path" ] || printf 'run %s\n' "$(quote_word "$path")" ;; esac; done ;;
  esac
  { printf '%s\nrecords\n' "$approved"; approved=check; scan_records "$@" | escape_records; } | plan_each
}

limit_each() {
  grouping=$1 before_count=$2 after_count=$3 before='' after='' on_failure='status=$?'
  shift 3
  [ "$grouping" = together ] || on_failure=:
  while [ $((before_count -= 1)) -ge 0 ]; do before=$before$(quote_word "$1"); shift; done
  while [ $((after_count -= 1)) -ge 0 ]; do after=$after$(quote_word "$1"); shift; done
  start_keys "$@"
  if [ "$1" = placed ]; then shift; fi
  shift
  # A script that is cut short must not succeed.
  { print_each "$@"; echo 'exit 1'; } | /bin/sh
}
