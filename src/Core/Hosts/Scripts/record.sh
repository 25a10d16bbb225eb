# shellcheck shell=dash
# Records what a step left, and tells its changes from those of other programs. A restore reverses only what is recorded here.

open_entry() {
  entry=$run/$1
  check_base
  read_step || fail "the saved copies in $entry are missing"
  if [ "$entry_step" != "$step" ] || [ -e "$entry/ended" ]; then fail "$entry does not belong to this attempt"; fi
}

read_use() {
  use=c
  [ ! -e "$record.use" ] || read -r use <"$record.use"
}

read_saved_size() {
  saved_size=${saved_details#*"$tab"}
  saved_size=${saved_size%%"$tab"*}
}

# Succeeds if the file is larger than the step's only write can have made it.
has_other_writer() {
  case $use in p | [wp]*[!0-9]*) return 1 ;; esac
  read_saved_size
  case $use in
    w*) [ "$size" -gt "${use#w}" ] ;;
    p*) [ "$size" -gt $((saved_size + ${use#p})) ] ;;
    *) return 1 ;;
  esac
}

# Succeeds if only other programs can have changed the path. Marks a file `live` if its content is theirs.
is_left_alone() {
  [ "$state$stamp" != "$saved_state$saved_stamp" ] || return 0
  case $saved_state in
    absent*) case $use in *[!mx]*) return 1 ;; *) return 0 ;; esac ;;
    directory*) [ "$kind" != directory ] || mark "$number.live"; return 1 ;;
  esac
  [ "$kind$inode" = "file${saved_stamp%@*}" ] || [ "$kind$use" = filea ] || return 1
  case $use in *[cwp]*) return 1 ;; esac
  mark "$number.live"
  read_saved_size
  # With the same content, the new time is the work of `touch`.
  has_same_metadata "$state" "$saved_state" && [ "$state$size" != "$saved_state$saved_size" ]
}

note_move() {
  [ "$saved_stamp" = - ] || [ "$kind$inode" = "file${saved_stamp%@*}" ] || departures=$departures$newline$number
  [ "$kind" != file ] || [ "$inode" = "${saved_stamp%@*}" ] || arrivals=$arrivals$newline$inode$tab$number$tab$state
}

record_path() {
  read_record "$record"
  read_use
  describe "$path"
  write_record "$record.after" "$path"
  say after "$path" "$state" "$stamp" "$details"
  # Programs such as gzip and logrotate refuse a file with an extra link.
  if [ "$inode" = "${saved_stamp%@*}" ] && [ -e "$record.link" ]; then rm -f -- "$record.link"; fi
  if is_left_alone; then mark "$number.same"; return; fi
  is_intact=''
  [ ! -e "$record.live" ] || return 0
  # A shared file is restored from its copy, wherever it has moved.
  [ -n "$allows_shared" ] || note_move
  [ "$kind" = file ] || return 0
  if has_other_writer; then
    mark "$number.mixed"
  elif [ "$outcome" = failed ] && ! has_space "${path%/*}" $((1048576 + count * 12288)); then
    # After a move, this may be the only copy.
    case $use in *[dlmx]*) ;; *) mark "$number.partial" ;; esac
  fi
}

# match_arrival INODE NUMBER
match_arrival() {
  if [ "$1" != "${saved_stamp%@*}" ] || [ -e "$record.moved" ] || [ -e "$entry/$2.arrived" ]; then return; fi
  write_lines "$record.moved" "$2"
  write_lines "$entry/$2.arrived" "${record##*/}"
  rm -f -- "$record.link"
}

# Finds the file that has left a record's path.
trace_departure() {
  record=$entry/$1
  read_record "$record"
  read_use
  for_each match_arrival "$arrivals"
  if [ -e "$record.link" ]; then
    describe "$record.link"
    write_record "$record.shared" "$record.link"
  elif [ ! -e "$record.moved" ]; then
    # Another program replaced the file before the step renamed it, so the copy is out of date.
    case $use in m*) case $arrivals in *"$saved_state"*) ;; *) mark "$1.mixed" ;; esac ;; esac
    return
  fi
  case ${use%[mdlrx]*} in *[cwp]*) ;; *) mark "$1.live" ;; esac
}

# record_entry complete|failed|unknown: `complete` means that every part of the command has run.
record_entry() {
  local outcome="$1" number=0 record allows_shared is_intact=yes departures='' arrivals=''
  mark reserve
  read_step
  while [ $((number += 1)) -le "$count" ]; do
    select_record
    record_path
  done
  for_each trace_departure "$departures"
  [ ! -e "$entry/trees" ] || record_trees
  [ ! -e "$entry/checkouts" ] || record_checkouts
  [ ! -e "$entry/units" ] || record_services
  [ ! -e "$entry/enabled" ] || record_enablement
  [ ! -e "$entry/targets" ] || record_containers
  if [ -e "$entry/commands" ] && [ "$outcome" = complete ]; then mark commands.ran; fi
  if [ -n "$is_intact" ]; then mark intact; fi
  mark ended
}

# record ENTRY OUTCOME: also reports whether all attempts of the step changed nothing.
record() {
  local number=0
  open_entry "$1"
  record_entry "$2"
  [ "$2" != failed ] || health_timeout=0
  if [ "$2" != failed ] && [ -n "${watches_services-}" ] && [ -e "$entry/services" ]; then watch_services; fi
  [ ! -e "$entry/released" ] || [ -n "${defers_health-}" ] || for_each check_release "$(cat -- "$entry/released")"
  while entry=$run/$((number += 1)) && [ -d "$entry" ]; do
    if ! read_step || [ "$entry_step" != "$step" ] || [ -e "$entry/done" ]; then continue; fi
    if [ ! -e "$entry/intact" ] || [ -e "$entry/services" ] || [ -e "$entry/enabled" ] || [ -e "$entry/targets" ]; then return; fi
    if [ -e "$entry/commands" ] || { [ "$me" = 0 ] && [ -e "$entry/reload" ]; }; then return; fi
  done
  say unchanged
}
