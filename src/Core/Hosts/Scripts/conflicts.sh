# shellcheck shell=dash
# Compares the recorded changes with the host's present state, and reports what a restore would do. It changes nothing.

# See superseded.sh.
superseded='' superseded_notes='' corrected_states=''

# Reads the `record`, and fails if the step left its path alone. If the original file still exists, `holder` is where the step left it, and
# `holder_state` how.
read_change() {
  local destination holder_record="$record.after" entry_run="${entry%/*}"
  [ ! -e "$record.same" ] || return 1
  if contains "$superseded" "$record"; then return 1; fi
  after_state='' after_stamp='' after_size='' holder='' holder_state='' holder_stamp=''
  if [ -e "$entry/ended" ]; then
    [ ! -e "$record.shared" ] || holder_record=$record.shared
    if [ -e "$record.moved" ] && read -r destination <"$record.moved"; then holder_record=$entry/$destination.after; fi
    read_record "$holder_record"
    holder=$path holder_state=$saved_state holder_stamp=$saved_stamp
    read_record "$record.after"
    read_saved_size
    after_state=$saved_state after_stamp=$saved_stamp after_size=$saved_size
  fi
  read_record "$record"
  [ -z "$corrected_states" ] || read_corrected_state
  returning=${path%/*}/.cavra-moved-${entry_run##*/}-${record##*/}
  [ "$saved_state$saved_stamp" != "$after_state$after_stamp" ]
}

# `predictions` holds what each path and each file with several names will be when the newer entries have been restored.
predict() {
  case $predictions in *"$newline$1$tab"*) ;; *) return 1 ;; esac
  prediction=${predictions#*"$newline$1$tab"}
  prediction=${prediction%%"$newline"*}
  inode=${prediction%%"$tab"*}
  state=${prediction#*"$tab"}
}

look_at() {
  stamp=predicted size=0
  predict "$1" || describe_located "$1"
  if predict "$inode"; then stamp=predicted; fi
  assume_permissions "$1"
}

# merge_field SAVED AFTER PRESENT
merge_field() {
  if [ "$1" = "$2" ]; then wanted=$wanted$tab$3; return; fi
  wanted=$wanted$tab$1
  [ "$3" = "$1" ] || [ "$3" = "$2" ] || has_clash=yes
}

# Sets `wanted` to the present state of a live file without the step's changes. Fails if someone else has changed the same attributes.
merge_state() {
  local has_clash='' IFS="$tab"
  # shellcheck disable=SC2086
  set -- $saved_state $holder_state $state
  if [ "$1" != "${13}" ]; then wanted=$saved_state; return 1; fi
  wanted=$1
  merge_field "$2" "$8" "${14}"
  merge_field "$3" "$9" "${15}"
  merge_field "$4" "${10}" "${16}"
  wanted=$wanted$tab${17}
  merge_field "$6" "${12}" "${18}"
  [ -z "$has_clash" ]
}

is_open_for_writing() {
  [ -n "${open_files-}" ] || open_files=$newline$(set +f; find /proc/[0-9]*/fd -type l -perm -200 -exec stat -L -c %i/%w {} + 2>/dev/null)
  contains "$open_files" "$inode"
}

# Other programs append to a log even if none has it open just now.
is_being_written() {
  case $path in *[._]log) return 0 ;; esac
  is_open_for_writing
}

# Nobody could accept one version of a file that a service keeps writing, so a token covers its identity instead of its content. The restore
# keeps the version that it finds.
add_conflict() {
  read_metadata "$state"
  conflict_keys=$conflict_keys$newline$path$tab$metadata
  case $state/$services in
    *"${tab}first$tab"*) ;;
    file*) if is_being_written; then conflict_keys=$conflict_keys$tab$inode; else conflict_keys=$conflict_keys$tab$state; fi ;;
    *) conflict_keys=$conflict_keys$tab$state ;;
  esac
  conflicts=$conflicts${newline}conflict$tab$path$tab$state
  conflict_paths=$conflict_paths$newline$path
}

# is_as STATE STAMP: a file without a digest is compared by its stamp.
is_as() {
  case $state in
    blocked*) return 1 ;;
    file*"$tab-$tab"*) [ -n "$1" ] && has_same_metadata "$state" "$1" && { [ "$stamp" = "$2" ] || [ "$stamp" = predicted ]; } ;;
    *) [ "$state" = "$1" ] ;;
  esac
}

# Succeeds for a file such as a log that another program writes to, if the step only appended to it or created it empty.
is_file_in_use() {
  case $state in file*) read_use ;; *) return 1 ;; esac
  case $use in
    *[!p0-9]*) ;;
    *) { [ -e "$record.mixed" ] || [ "$state" != "$after_state" ]; } && is_being_written; return ;;
  esac
  case $saved_state in absent*) ;; *) return 1 ;; esac
  case $use in *[!a]*) [ "$after_size" = 0 ] || return 1 ;; esac
  [ "$size" != 0 ] && [ ! -e "$record.arrived" ]
}

# Succeeds if the path has a live file that the step moved there, or if an interrupted restore has taken its file away.
is_in_transit() {
  local source
  case $state in absent*) [ -e "$record.cleared" ]; return ;; esac
  [ -e "$record.arrived" ] && read -r source <"$record.arrived" && [ -e "$entry/$source.live" ] && [ "$inode" = "${after_stamp%@*}" ]
}

is_expected() {
  if is_as "$saved_state" "$saved_stamp" || is_in_transit; then return 0; fi
  [ ! -e "$record.mixed" ] && is_as "$after_state" "$after_stamp"
}

check_record() {
  read_change || return 0
  wanted=$saved_state
  look_at "$path"
  if [ ! -e "$record.live" ]; then
    if is_file_in_use; then return; fi
    is_expected || add_conflict
    if [ -e "$record.shared" ] && [ "${saved_details%%"$tab"*}" != 1 ]; then
      look_at "$holder"
      [ "$state" = "$holder_state" ] || [ "$state" = "$saved_state" ] || add_conflict
    fi
  else
    if [ "$holder" != "$path" ] && [ "$state" != "$saved_state" ] && [ "$inode" != "${saved_stamp%@*}" ]; then
      is_expected || add_conflict
      if [ -e "$returning" ]; then look_at "$returning"; else look_at "$holder"; fi
    fi
    merge_state || add_conflict
  fi
  added=$added$newline$path$tab${saved_stamp%@*}$tab$wanted
  [ "$saved_stamp" = - ] || added=$added$newline${saved_stamp%@*}$tab${saved_stamp%@*}$tab$wanted
}

is_assumed() {
  case " $assumed" in *" $entry "*) return 0 ;; esac
  return 1
}

find_conflicts() {
  local added name doubts='' newer_trees=''
  conflicts='' conflict_paths='' conflict_keys='' predictions=''
  for entry in $assumed $entries; do
    [ ! -e "$entry/restored" ] || continue
    added=''
    for_each_record check_record
    predictions=$added$predictions
    with_checkouts predict_checkouts
    for_each_tree check_tree
    [ -e "$entry/ended" ] || doubts=$doubts${newline}interrupted$tab$entry_step
    if [ -e "$entry/uncertain" ] && read -r name <"$entry/uncertain"; then doubts=$doubts${newline}uncertain$tab$name; fi
    if is_assumed; then conflicts='' conflict_paths='' conflict_keys='' doubts=''; fi
  done
  with_containers find_container_conflicts
  with_checkouts find_checkout_conflicts
  conflicts=$doubts$conflicts
  token=-
  [ -z "$conflicts" ] || token=$(printf %s "$doubts$conflict_keys" | sha256sum)
  token=${token%% *}
}

# Everyone who can view the run sees this content, so private files and their copies are left out. In the preview of an undo, those that grant
# access are reported separately, for approvers.
say_public_content() {
  local IFS="$tab"
  # shellcheck disable=SC2086
  set -- "$1" $2 $3
  [ "$2" = file ] || return 0
  if [ "${11}" = yes ] && ! is_private_copy "$path"; then say_content "$1" "$9"; return; fi
  [ "${requests-}" = survey ] || return 0
  case $path in
    */.ssh/authorized_* | /etc/ssh/authorized_* | /etc/ssh/auth_principals/* | /etc/ssh/sshd_config* | /etc/sudoers* | /etc/doas.*)
      say_content "$1" "$9" private
      ;;
  esac
}

# Succeeds for the two paths of a rename whose content is no part of the restore. It may grow until the undo is approved.
is_plain_rename() {
  ! contains "$conflict_paths" "$path" || return 1
  if [ -e "$record.moved" ] && [ -e "$record.live" ] && [ "$kind" = absent ]; then
    say rename "$holder" "$path"
    has_same_metadata "$saved_state" "$holder_state"
  else
    case $saved_state in absent*) is_in_transit ;; *) return 1 ;; esac
  fi
}

# Succeeds for a file in conflict that will probably differ again before anyone has approved its undo.
is_busy() {
  if [ "$scope/$kind" != undo/file ] || ! contains "$conflict_paths" "$path"; then return 1; fi
  case $path in /etc/*) ;; *) case $services in *"${tab}first$tab"*) return 0 ;; esac ;; esac
  is_being_written
}

say_change() {
  read_change || return 0
  if is_assumed; then
    contains "$paths" "$path" || return 0
    say current "$path" "$saved_state" "$saved_stamp" "$saved_details"
  else
    describe_located "$path"
    if is_file_in_use; then say warning "$path stays as it is, because others have added to it"; return; fi
    if ! contains "$paths" "$path" && is_plain_rename; then return; fi
    say current "$path" "$state" "$stamp" "$details"
    if [ -e "$record.live" ] && [ "$holder" = "$path" ] && ! contains "$paths" "$path"; then
      merge_state
      say original "$path" "$wanted" "$stamp" "$saved_details"
    else
      say original "$path" "$saved_state" "$saved_stamp" "$saved_details"
    fi
    paths=$paths$newline$path
    if is_busy; then say busy "$path"; else say_public_content "$located" "$state" "$details"; fi
  fi
  [ ! -e "$record.empty" ] || { [ ! -e "$record.link" ] || say_public_content "$record.link" "$saved_state" "$saved_details"; return; }
  say_public_content "$record.copy" "$saved_state" "$saved_details"
}

say_changes() {
  local paths='' newer_trees=''
  for entry in $entries $assumed; do
    [ ! -e "$entry/restored" ] || continue
    for_each_record say_change
    say_trees
    list_enablement_changes
  done
  [ -z "$superseded_notes" ] || printf '%s\n' "${superseded_notes#?}"
  with_checkouts say_checkouts
  say_services
  for_each say_reload "$reloads"
  with_containers say_containers
  printf '%s\n' "$conflicts"
  say token "$token"
}
