# shellcheck shell=dash
# Undoes a change to a file without undoing the later changes that stay. It writes only among the saved copies.
#
# The records of such a file form its history. Replaying only the changes that stay gives the version to restore, and one record in the entry
# `merged` replaces those of the undone changes. If that is impossible, the records stay as they are, and their conflict fails the preview.

# Each line of `staying_paths` is "PATH RUN".
staying_entries='' staying_paths='' merged=''
max_merged_bytes=8388608

with_staying() {
  "$@"
}

# add_staying_step DIRECTORY STEP PATH...: the paths stand in for saved copies that this user does not have.
add_staying_step() {
  local run entries newer path number="${1%%-*}"
  locate_run "$1"
  select_entries all "$2"
  staying_entries=$staying_entries$entries
  [ ! -e "$run/private" ] || private_elsewhere=$private_elsewhere$newline$(cat -- "$run/private")
  shift 2
  [ -z "$entries" ] || return 0
  for path do
    staying_paths=$staying_paths$newline$path$tab$number$newline$(readlink -f -- "$path" || echo "$path")$tab$number
  done
}

# has_entry ENTRIES
has_entry() {
  case " $1" in *" $entry "*) return 0 ;; esac
  return 1
}

select_staying_steps() {
  local entry rest=''
  for_each add_staying_step "$staying_steps"
  for entry in $newer; do has_entry "$staying_entries" || rest="$rest$entry "; done
  newer=$rest
}

changes_only_attributes() {
  [ -e "$record.live" ] && [ "$holder" = "$path" ]
}

# keep_filled_directory DIRECTORY RECORD
keep_filled_directory() {
  case $path in "$1"/*) ;; *) return 0 ;; esac
  if contains "$superseded" "$2" || { [ ! -e "$path" ] && [ ! -L "$path" ]; }; then return; fi
  superseded=$superseded$newline$2
  superseded_notes="$superseded_notes${newline}warning$tab$1 stays, because it has files of run $number_of_run"
}

# Adds a line "PATH ROLE RECORD" to `history`, from the path's oldest change that goes.
note_history() {
  local number_of_run="${entry%/*}"
  read_change || return 0
  if [ "$role" = goes ]; then
    contains "$undone_paths" "$path" || undone_paths=$undone_paths$newline$path
    changes_only_attributes || rewritten_paths=$rewritten_paths$newline$path
    case $saved_state/$after_state in absent*/directory*) new_directories=$new_directories$newline$path$tab$record ;; esac
  elif [ "$role" = stays ]; then
    number_of_run=${number_of_run##*/}
    number_of_run=${number_of_run%%-*}
    for_each keep_filled_directory "$new_directories"
    if contains "$undone_paths" "$path"; then staying_paths=$staying_paths$newline$path$tab$number_of_run; fi
    if contains "$rewritten_paths" "$path" && ! contains "$shared_files" "$path"; then shared_files=$shared_files$newline$path; fi
  fi
  if contains "$undone_paths" "$path"; then history=$history$newline$path$tab$role$tab$record; fi
}

read_history() {
  local entry role undone_paths='' rewritten_paths='' new_directories='' earlier=''
  # Earlier steps of the undo have run by the time of a restore.
  [ "$requests" != survey ] || earlier=$newer
  set --
  for entry in $entries $earlier $staying_entries; do
    [ -e "$entry/restored" ] || [ ! -e "$entry/ended" ] || set -- "$@" "$entry/ended"
  done
  [ $# != 0 ] || return 0
  # shellcheck disable=SC2045
  for entry in $(ls -tr -- "$@"); do
    entry=${entry%/*} role=assumed
    if has_entry "$entries"; then role=goes; elif has_entry "$staying_entries"; then role=stays; fi
    for_each_record note_history
  done
}

# Stores its input in `merged`, named after its digest, and prints that.
store_version() {
  local sum
  head -c $((max_merged_bytes + 1)) >"$merged/next" && [ "$(wc -c <"$merged/next")" -le "$max_merged_bytes" ] || return 1
  sum=$(sha256sum <"$merged/next") && mv -f -- "$merged/next" "$merged/${sum%% *}" && echo "${sum%% *}"
}

store_present_version() {
  if [ "$path" = "$shared_path" ]; then
    in_parent "$path" dd if="./${path##*/}" iflag=nofollow,nonblock status=none | store_version
  else
    store_version <"$path"
  fi
}

# split_lines DIGEST: the added line break makes a missing last one an ordinary difference.
split_lines() {
  [ -f "$merged/$1" ] && [ "$(tr -d '\000' <"$merged/$1" | sha256sum)" = "$1  -" ] && { cat -- "$merged/$1" && echo; } >"$merged/$1.lines"
}

# compare_lines BASE OTHER
compare_lines() {
  diff -a -U0 "$merged/$1.lines" "$merged/$2.lines" >"$merged/$2.diff"
  [ $? = 1 ]
}

# merge_text BASE ONE OTHER: prints the digest of the text with both changes. Unlike diff3, it accepts changes to neighboring lines.
merge_text() {
  if [ "$1" = "$2" ] || [ "$2" = "$3" ]; then echo "$3"; return; fi
  if [ "$1" = "$3" ]; then echo "$2"; return; fi
  split_lines "$1" && split_lines "$2" && split_lines "$3" && compare_lines "$1" "$2" && compare_lines "$1" "$3" || return 1
  awk '
    function put(piece) { if (piece != "") { printf "%s", held; held = piece } }
    FNR == 1 { side++; at = 0 }
    side == 3 { line[lines = FNR] = $0 "\n"; next }
    /^@@ / { n = split(substr($2, 2), range, ",") > 1 ? range[2] + 0 : 1; at = range[1] + (n == 0); size[side, at] = n; text[side, at] = "" }
    at && /^[+]/ { text[side, at] = text[side, at] substr($0, 2) "\n" }
    END {
      for (i = 1; i <= lines + 1; i++) {
        one = (1, i) in size; other = (2, i) in size
        if (one && other && size[1, i] == size[2, i] && text[1, i] == text[2, i]) other = 0
        if ((one || other) && i < resume) exit 1
        last = one ? 1 : 2
        if (one && other) {
          if ((size[1, i] == 0) == (size[2, i] == 0)) exit 1
          last = size[1, i] ? 1 : 2
          put(text[3 - last, i])
        }
        if (one || other) { put(text[last, i]); resume = i + size[last, i] }
        if (i >= resume) put(line[i])
      }
      printf "%s", substr(held, 1, length(held) - 1)
    }' "$merged/$2.diff" "$merged/$3.diff" "$merged/$1.lines" >"$merged/text" && store_version <"$merged/text"
}

# pick_field BEFORE AFTER RESULT
pick_field() {
  if [ "$1" = "$2" ]; then result=$result$tab$3; else result=$result$tab$2; fi
}

# replay_change BEFORE AFTER: applies the difference of two states to `result`.
replay_change() {
  local IFS="$tab" content
  # shellcheck disable=SC2086
  set -- $1 $2 $result
  [ "$1$7${13}" = filefilefile ] && content=$(merge_text "$5" "${11}" "${17}") && [ -f "$merged/$content" ] || return 1
  result='file'
  pick_field "$2" "$8" "${14}"
  pick_field "$3" "$9" "${15}"
  pick_field "$4" "${10}" "${16}"
  result=$result$tab$content
  pick_field "$6" "${12}" "${18}"
}

# close_change NEXT_STATE: what others did after a change that stays, stays with it. After one that goes, the two cannot be told apart.
close_change() {
  local before="$result"
  case $open_role in
    '') result=$1 ;;
    goes) [ "$open_after" = "$1" ] || is_mergeable='' ;;
    *)
      replay_change "$open_before" "$1" || is_mergeable=''
      [ "$open_after" != "$1" ] || open_after=$result
      [ -z "$open_record" ] || rebases=$rebases$newline$open_record$tab$before$tab$open_after
      ;;
  esac
}

# replay_record PATH ROLE RECORD
replay_record() {
  [ "$1" = "$path" ] && [ -n "$is_mergeable" ] || return 0
  local record="$3" entry="${3%/*}" source="$3.copy"
  read_change
  case $saved_state/${saved_details%%"$tab"*} in file*/1) ;; *) is_mergeable='' ;; esac
  if [ -e "$record.moved" ] || [ -e "$record.arrived" ] || [ -e "$record.mixed" ]; then is_mergeable=''; fi
  [ -n "$is_mergeable" ] || return 0
  [ "${saved_details##*"$tab"}" = yes ] || is_public=no
  [ ! -e "$record.empty" ] || source=$record.link
  [ ! -f "$source" ] || store_version <"$source" >/dev/null
  close_change "$saved_state"
  open_role=stays open_record=$record open_before=$saved_state open_after=$after_state
  if changes_only_attributes; then open_record=''; fi
  case " $undone_roles " in *" $2 "*) open_role=goes replaced=$replaced$newline$record ;; esac
}

# replay_history ROLES: sets `result` to the state of the path without the changes of these roles.
replay_history() {
  local undone_roles="$1" open_role='' open_record open_before open_after
  result='' rebases='' replaced=''
  for_each replay_record "$history"
  [ -z "$is_mergeable" ] || close_change "$present"
  # A rewrite in place cannot bring back other extended attributes.
  [ -n "$is_mergeable" ] && [ "${result##*"$tab"}" = "${present##*"$tab"}" ]
}

# write_copy FILE STATE
write_copy() {
  read_old_state "$2"
  [ ! -e "$1" ] || chmod u+w -- "$1"
  cat -- "$merged/$old_digest" >"$1" || fail "too little space in $base"
  chown "$old_owner" -- "$1" 2>/dev/null
  chmod "0000$old_mode" -- "$1"
}

# add_merged_record ENTRY WANTED_STATE PRESENT_STATE
add_merged_record() {
  local entry="$1" entry_step count=0 record
  [ -d "$entry" ] || mkdir -- "$entry" || fail "too little space in $base"
  read_step
  record=$entry/$((count += 1))
  write_copy "$record.copy" "$2"
  write_lines "$record" "$path" "$2" "$inode@$(stat -c %y -- "$record.copy")" "1$tab$(stat -c %s -- "$record.copy")$tab$owner$tab$is_public"
  write_lines "$record.after" "$path" "$3" "$stamp" "$details"
  mark "$count.basic"
  [ -z "$shared_path" ] || mark "$count.foreign"
  write_lines "$entry/step" "0 $count"
  mark ended
}

# note_foreign_record PATH ROLE RECORD
note_foreign_record() {
  if [ "$1" = "$path" ] && [ -e "$3.foreign" ]; then allows_shared=yes; fi
}

merge_file() {
  local path="$1" allows_shared='' is_mergeable=yes is_public present before result rebases replaced
  for_each note_foreign_record "$history"
  describe "$path"
  [ "$kind" = file ] && [ -r "$path" ] && [ "$(store_present_version)" = "$digest" ] || return 0
  present=$state before=$state is_public=$public
  case $history in *"$newline$path${tab}assumed$tab"*) replay_history assumed && before=$result || return 0 ;; esac
  replay_history 'goes assumed' || return 0
  [ "$before" = "$present" ] || add_merged_record "$merged/assumed" "$before" "$present"
  add_merged_record "$merged" "$result" "$before"
  { printf '%s' "$replaced" >>"$merged/replaced" && printf '%s' "$rebases" >>"$merged/rebases"; } || fail "too little space in $base"
}

merge_shared_files() {
  local history='' shared_files=''
  [ -n "$entries" ] || return 0
  merged=${entries%% *}/merged
  read_history
  # After a restore that failed halfway, the files are merged already.
  if [ ! -e "$merged/restored" ]; then
    rm -rf -- "$merged"
    [ -z "$shared_files" ] || mkdir -- "$merged" || fail "too little space in $base"
    for_each merge_file "$shared_files"
  fi
  [ -e "$merged/rebases" ] || return 0
  superseded=$superseded$(cat -- "$merged/replaced")
  entries="$merged $entries"
  [ ! -d "$merged/assumed" ] || [ -e "$merged/restored" ] || newer="$newer $merged/assumed "
}

# refuse_overwrite PATH RUN
refuse_overwrite() {
  contains "$conflict_paths" "$1" || return 0
  fail "$1 cannot be restored without undoing a later change of run $2, which stays. Undo both changes, or neither"
}

protect_staying_changes() {
  for_each refuse_overwrite "$staying_paths"
}

# rebase_record RECORD BEFORE_STATE... AFTER_STATE...: a later undo of the change must not bring back the undone one.
rebase_record() {
  local record="$1" IFS="$tab"
  local before="$2$tab$3$tab$4$tab$5$tab$6$tab$7"
  shift 7
  write_copy "$record.copy" "$before"
  rm -f -- "$record.link" "$record.shared" "$record.live" "$record.empty"
  read_record "$record"
  write_lines "$record" "$path" "$before" "$saved_stamp" "$saved_details"
  read_record "$record.after"
  write_lines "$record.after" "$path" "$*" "$saved_stamp" "$saved_details"
}

# Otherwise, superseded.sh would take the later changes for undone too.
retire_record() {
  log_change marked "$1.same"
  true >"$1.same" || fail "too little space in $base"
}

finish_merge() {
  [ -n "$merged" ] || return 0
  if [ -e "$merged/rebases" ]; then
    for_each rebase_record "$(cat -- "$merged/rebases")"
    for_each retire_record "$(cat -- "$merged/replaced")"
  fi
  entries=${entries#"$merged "}
  rm -rf -- "$merged"
}
