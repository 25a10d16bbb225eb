# shellcheck shell=dash
# Keeps an undo from bringing back an older run's change, which a saved copy contains but which has been undone since. It changes nothing.
#
# If that undo replaced the file, the newer change went with it, and the record is listed in `superseded`. If it only restored permissions,
# `corrected_states` has the record's saved state without them.

read_corrected_state() {
  case $corrected_states in *"$newline$record$tab"*) ;; *) return 0 ;; esac
  saved_state=${corrected_states#*"$newline$record$tab"}
  saved_state=${saved_state%%"$newline"*}
}

# correct_field BEFORE AFTER SAVED
correct_field() {
  if [ "$3" = "$2" ]; then corrected=$corrected$tab$1; else corrected=$corrected$tab$3; fi
}

correct_record() {
  read_change && [ "$path" = "$undone_path" ] || return 0
  local corrected='' IFS="$tab"
  # shellcheck disable=SC2086
  set -- $undone_states $saved_state
  correct_field "$2" "$8" "${14}"
  correct_field "$3" "$9" "${15}"
  correct_field "$4" "${10}" "${16}"
  corrected_states=$newline$record$tab${13}$corrected$tab${17}$tab${18}$corrected_states
}

supersede_record() {
  local link other
  read_change && [ "$path" = "$undone_path" ] || return 0
  superseded=$superseded$newline$record
  superseded_notes="$superseded_notes${newline}warning$tab$path stays as it is, because the undo of run ${undone_run%%-*} has already restored an older version"
  # Half a rename cannot be reversed.
  for link in moved arrived; do
    if [ -e "$record.$link" ] && read -r other <"$record.$link"; then superseded=$superseded$newline$entry/$other; fi
  done
}

# Applies the undone `record` to the records of `newer_entry`.
apply_undone_record() {
  read_change || return 0
  # A restore leaves a new directory or empty file that has gained content.
  case $saved_state/$after_state/$after_size in absent*/directory* | absent*/file*/0) return 0 ;; esac
  local entry="$newer_entry" undone_path="$path" undone_states="$saved_state$tab$after_state"
  if [ -e "$record.live" ] && [ "$holder" = "$path" ]; then for_each_record correct_record; else for_each_record supersede_record; fi
}

find_superseded_records() {
  local newer_entry entry ended undone_run
  set +f
  set -- "$base"/*/*/done
  set -f
  for newer_entry in $newer $entries; do
    ended=''
    for entry do
      entry=${entry%/*}
      if [ "$entry/done" -nt "$newer_entry/1" ] && [ "$newer_entry/1" -nt "$entry/ended" ]; then ended="$ended $entry/ended"; fi
    done
    [ -n "$ended" ] || continue
    # shellcheck disable=SC2045,SC2086
    for entry in $(ls -t -- $ended); do
      entry=${entry%/*}
      undone_run=${entry#"$base"/}
      for_each_record apply_undone_record
    done
  done
}
