# shellcheck shell=dash disable=SC2016
# Restores the owners and modes in a tree where other users may be replacing files. Each entry is opened, identified by its descriptor, and
# changed through /proc/self/fd. An entry is found by its identity, so a rotated log is restored under its new name.

# run_with_descriptors SCRIPT ARGUMENT: opens the names on standard input, and runs the script with the descriptors as its arguments. A shell
# lacks O_PATH, without which opening a name that now leads to a device or pipe could have effects or block.
run_with_descriptors() {
  if has perl; then
    perl -MFcntl -0 -e '$^F = 9999;
      while (<STDIN>) { chomp; my $file; push @files, $file if sysopen $file, $_, 010000000 | O_NOFOLLOW }
      exec "sh", "-c", @ARGV, map { "/proc/self/fd/" . fileno $_ } @files' "$@"
  else
    python3 -I -c 'import ctypes, os, sys
      files = [ctypes.CDLL(None).open(name, os.O_PATH | os.O_NOFOLLOW) for name in sys.stdin.buffer.read().split(b"\0")]
      os.execvp("sh", ["sh", "-c"] + sys.argv[1:] + ["/proc/self/fd/%d" % file for file in files if file >= 0])' "$@"
  fi
}

# No file name reaches these commands. The owner comes first, because chown can clear bits of the mode.
change_descriptors='stat -L -c "%i/%w %d %f %u:%g|%n" -- "$@" | awk -F "|" "$cavra_program" "$0" - | sort -r | sh'
group_descriptors='
  FILENAME == ARGV[1] { owner[$1] = $2; mode[$1] = $3; next }
  owner[$1] != "" { commands["chown " owner[$1]] = commands["chown " owner[$1]] " " $2 }
  mode[$1] != "" { commands["chmod 0000" mode[$1]] = commands["chmod 0000" mode[$1]] " " $2 }
  END { for (command in commands) print command commands[command] }'

# Reads the copies that restores have put in place of files, the record, and the present entries. Prints "STATE|OWNER|MODE|NAME" for each
# entry to change, and writes notes about the others.
plan_permissions='
  function skip(reason, path) {
    gsub(/[\001-\037\177]/, "?", path)
    if (++skipped[reason] <= 10) print "note", "left " substr(path, 1, 500) " as it is: " reason >notes
  }
  function is_expected(present, old, new) { return old == new || new == "?" || present == old || present == new }
  $0 == "-" { part++; next }
  part == 0 { copy[$1] = $2; next }
  part == 1 {
    for (hops = 0; ($1 in copy) && hops < 1000; hops++) $1 = copy[$1]
    if (!is_reversed) record[key($1)] = $0
    else if ($4 != "?") record[key($1)] = $1 OFS $4 OFS $5 OFS $2 OFS $3 OFS $6 OFS name()
    next
  }
  seen[key($1)]++ { next }
  !(key($1) in record) { if (part == 2) skip("new since the step", name()); next }
  {
    split(record[key($1)], saved)
    if (saved[2] == saved[4] && saved[3] == saved[5]) next
    mode = (saved[2] == saved[4] || saved[2] == $4) ? "" : saved[2]
    owner = (saved[3] == saved[5] || saved[3] == $5) ? "" : saved[3]
    is_file = $3 ~ /^8/
    if (mode owner == "") restored++
    else if (!is_expected($4, saved[2], saved[4]) || !is_expected($5, saved[3], saved[5])) skip("owner or mode changed since the step", name())
    else if (is_file && owner ~ /^0:/ && $5 !~ /^0:/ && $6 != saved[6]) skip("written since the step, so root does not take it back", name())
    else if (is_file && mode + 0 >= 2000) skip("setuid or setgid", name())
    else {
      # The plus signs keep numbers from being looked up as names.
      if (sub(/:/, ":+", owner)) owner = "+" owner
      print $1 " " $2 " " $3 " " $5 "|" owner "|" mode "|" name()
    }
  }
  END {
    for (each in record) if (!(each in seen)) { $0 = record[each]; if ($2 != $4 || $3 != $5) skip("removed or replaced since the step", name()) }
    for (reason in skipped) if (skipped[reason] > 10) print "note", "left " (skipped[reason] - 10) " more as they are: " reason >notes
    print "note", "restored the owner and mode of " (restored + 0) (restored == 1 ? " entry" : " entries") >notes
  }'

list_permission_facts() {
  set +f
  cat -- "$base"/*/copies 2>/dev/null
  set -f
  echo -
  cat -- "$entry/trees.permissions"
  echo -
  find_in_roots -print0 | read_permissions
  echo -
  find_in "$(printf '%s\n' "$flat_roots" | sed 's,[^/]*$,,' | sort -u)" '-mindepth 1 -maxdepth 1 -print0' | read_permissions
}

# A batch stays well below the usual limit of 1,024 open files.
apply_permissions() {
  local batch
  split -a 4 -l 500 -- "$entry/trees.plan" "$entry/trees.batch." || fail "too little space in $base"
  set +f
  set -- "$entry"/trees.batch.*
  set -f
  for batch do
    cut -d '|' -f 4- "$batch" | decode_names | (export cavra_program="$group_descriptors"; run_with_descriptors "$change_descriptors" "$batch")
  done 2>/dev/null
  rm -f -- "$@"
}

# restore_permissions [1]: with 1, it takes the restore back. Each round verifies the previous one, and reaches the directories that it opened.
restore_permissions() {
  local rounds=0 previous='' remaining
  read_roots
  while [ $((rounds += 1)) -le 64 ]; do
    list_permission_facts | awk -v is_reversed="${1-}" -v notes="$entry/trees.notes" "$permission_functions$plan_permissions" \
      >"$entry/trees.plan" || fail "too little space in $base"
    if [ ! -s "$entry/trees.plan" ]; then [ -n "${1-}" ] || cat -- "$entry/trees.notes"; return 0; fi
    remaining=$(sha256sum <"$entry/trees.plan")
    [ "$remaining" != "$previous" ] || break
    previous=$remaining
    apply_permissions
  done
  remaining=$(head -n 1 "$entry/trees.plan" | cut -d '|' -f 4- | tr -d '[:cntrl:]' | head -c 500)
  fail "the owner or mode of $(wc -l <"$entry/trees.plan") entries was not restored, such as $remaining"
}

# The text comes from the record alone, so that a tree in use does not void the approval.
say_permissions() {
  awk -F "$tab" '$2 != $4 || $3 != $5 { counts["mode " $4 ", owner " $5 " back to mode " $2 ", owner " $3]++ }
    END { for (change in counts) print counts[change] (counts[change] == 1 ? " entry: " : " entries: ") change }' "$entry/trees.permissions" \
    | sort -rn | awk 'NR <= 10 { print "tree\t  " $0; next } { rest += $1 } END { if (rest) print "tree\t  " rest " more" }'
}
