# shellcheck shell=dash disable=SC2034,SC2154
# Restores the saved entries of a run. Every stage can be repeated after an interruption.

# attempt PATH COMMAND...
attempt() {
  local subject="$1"
  shift
  problem=$("$@" 2>&1) || fail "$subject was not restored: ${problem##*: }"
}

# select_entries STEP|all STEPS: sets `entries`, newest first. A step that used a service takes all STEPS with it, so that the service is
# activated once, with all files restored.
select_entries() {
  local number=0 own='' all='' entry_step takes_all=''
  found='' newer=''
  [ "$1" != all ] || takes_all=yes
  [ ! -e "$base" ] || check_base
  while entry=$run/$((number += 1)) && [ -d "$entry" ]; do
    read -r entry_step count 2>/dev/null <"$entry/step" || continue
    found=$found$newline$entry_step
    [ ! -e "$entry/done" ] || continue
    case ,$2, in
      *",$entry_step,"*) all="$entry $all" newer='' ;;
      *) [ -z "$all" ] || [ -e "$entry/manual" ] || newer="$entry $newer"; continue ;;
    esac
    [ "$entry_step" = "$1" ] || continue
    own="$entry $own"
    if [ -e "$entry/services" ] || [ -e "$entry/enabled" ] || [ -e "$entry/reload" ]; then takes_all=yes; fi
  done
  if [ -n "$takes_all" ]; then entries=$all; else entries=$own; fi
  if [ -n "$entries" ] && [ "$entries" = "$all" ]; then say last; fi
  services=$(plan_services) || fail "cannot read the saved services in $run"
}

require_steps() {
  local number IFS=,
  for number in ${1#-}; do
    contains "$found" "$number" || fail "the saved copies of step $number are missing from $run. They have expired or were removed"
  done
}

# Reads a record, and fails if the step left its path alone.
read_change() {
  local after_stamp=''
  after_state=''
  if [ -e "$entry/ended" ]; then
    read_record "$1.after"
    after_state=$saved_state after_stamp=$saved_stamp
  fi
  read_record "$1"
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

# compare PATH EXPECTED: notes a conflict unless the path is as the step found it or left it.
compare() {
  predict "$1" || describe "$1"
  predict "$inode"
  case $state in blocked*) ;; "$2" | "$saved_state") return ;; esac
  conflicts=$conflicts${newline}conflict$tab$path$tab$state
}

is_assumed() {
  case " $assumed" in *" $entry "*) return 0 ;; esac
  return 1
}

find_conflicts() {
  local number record added shared
  conflicts='' predictions=''
  for entry in $assumed $entries; do
    [ ! -e "$entry/restored" ] || continue
    read -r number count <"$entry/step"
    [ -e "$entry/ended" ] || conflicts=$conflicts${newline}interrupted$tab$number
    number=0 added=''
    while [ $((number += 1)) -le "$count" ]; do
      record=$entry/$number shared=''
      if [ -e "$record.shared" ]; then read_record "$record.shared"; shared=$saved_state; fi
      read_change "$record" || continue
      compare "$path" "$after_state"
      [ -z "$shared" ] || [ "${saved_details%%"$tab"*}" = 1 ] || compare "$record.link" "$shared"
      added=$added$newline$path$tab${saved_stamp%@*}$tab$saved_state
      [ "$saved_stamp" = - ] || added=$added$newline${saved_stamp%@*}$tab${saved_stamp%@*}$tab$saved_state
    done
    predictions=$added$predictions
    if is_assumed; then conflicts=''; fi
  done
  token=-
  [ -z "$conflicts" ] || token=$(printf %s "$conflicts" | sha256sum)
  token=${token%% *}
}

# Everyone who can view the run sees this content, so private files are left out.
say_public_content() {
  local IFS="$tab"
  # shellcheck disable=SC2086
  set -- "$1" $2 $3
  if [ "$2" = file ] && [ "${11}" = yes ]; then say_content "$1" "$9"; fi
}

say_changes() {
  local number paths=''
  for entry in $entries $assumed; do
    [ ! -e "$entry/restored" ] || continue
    read -r number count <"$entry/step"
    number=0
    while [ $((number += 1)) -le "$count" ]; do
      read_change "$entry/$number" || continue
      if is_assumed; then
        contains "$paths" "$path" || continue
        say current "$path" "$saved_state" "$saved_stamp" "$saved_details"
      else
        paths=$paths$newline$path
        describe "$path"
        say current "$path" "$state" "$stamp" "$details"
        say original "$path" "$saved_state" "$saved_stamp" "$saved_details"
        say_public_content "$path" "$state" "$details"
      fi
      say_public_content "$entry/$number.copy" "$saved_state" "$saved_details"
    done
    list_enablement_changes
  done
  for_each_service say_service
  printf '%s\n' "$conflicts"
  say token "$token"
}

# Puts the original inode or a copy at the path in one atomic operation.
replace_file() {
  local stage="${path%/*}/.cavra-restore-$run_key" name="${path##*/}"
  rm -rf -- "$stage"
  attempt "$path" mkdir -- "$stage"
  staged=$stage
  if [ -e "$1.link" ]; then attempt "$path" ln -- "$1.link" "$stage/$name"; else attempt "$path" cp -a -- "$1.copy" "$stage/$name"; fi
  # BusyBox cannot move a file onto a loop of links.
  [ -e "$path" ] || rm -f -- "$path"
  attempt "$path" mv -f -- "$stage/$name" "${path%/*}/"
  rm -rf -- "$stage"
  staged=''
}

write_back() {
  cat -- "$1" >"$path"
}

remove_user_attributes() {
  local name IFS="$newline"
  for name in $(getfattr -h -- "$path" 2>/dev/null); do
    case $name in user.*) setfattr -h -x "$name" -- "$path" ;; esac
  done
}

# Keeps the inode, which other names, bind mounts and running programs refer to.
rewrite_file() {
  [ -w "$path" ] || chmod u+w -- "$path"
  [ "$digest" = "$old_digest" ] || attempt "$path" write_back "$1.copy"
  [ "$uid:$gid" = "$old_owner" ] || attempt "$path" chown "$old_owner" -- "$path"
  # Only an owner can do the rest, and the result is verified afterward.
  {
    if [ ! -e "$1.basic" ]; then
      [ "$attributes" = "$old_attributes" ] || remove_user_attributes
      cp --attributes-only --preserve=mode,xattr -- "$1.copy" "$path"
    fi
    chmod "$old_mode" -- "$path"
    touch -r "$1.copy" -- "$path"
  } 2>/dev/null
}

restore_file() {
  if [ "$old_kind" = file ]; then
    [ "$(sha256sum <"$1.copy")" = "$old_digest  -" ] || fail "$path was not restored: its saved copy $1.copy is damaged"
  fi
  [ "$kind" != directory ] || attempt "$path" rmdir -- "$path"
  if [ "$kind$old_kind" != filefile ] || [ "$inode" != "${saved_stamp%@*}" ]; then
    # `examine` has checked the parents only as far as they exist.
    examine "${path%/*}"
    [ "$kind" = directory ] || fail "$path was not restored: the directory ${path%/*} is missing"
    replace_file "$1"
    describe "$path"
  fi
  if [ "$kind" = file ] && [ "$state$mtime" != "$saved_state${saved_stamp#*@}" ]; then rewrite_file "$1"; fi
}

restore_directory() {
  [ "$kind" = directory ] || attempt "$path" mkdir -- "$path"
  [ "$uid:$gid" = "$old_owner" ] || attempt "$path" chown "$old_owner" -- "$path"
  # Without the leading zeros, GNU chmod keeps a directory's setgid bit.
  attempt "$path" chmod "0000$old_mode" -- "$path"
}

restore_path() {
  local record="$1" found_as IFS="$tab"
  # shellcheck disable=SC2086
  set -- $saved_state
  old_kind=$1 old_mode=$2 old_owner=$3:$4 old_digest=$5 old_attributes=$6
  describe "$path"
  [ "$kind" != blocked ] || fail "$path was not restored, because $digest"
  [ "$state$stamp" != "$saved_state$saved_stamp" ] || return 0
  found_as=$state$tab$stamp$tab$details
  if [ "$token" != - ] && [ "$kind" = file ] && [ "$state" != "$after_state" ] && [ "$state" != "$saved_state" ]; then
    [ -e "$record.overwritten" ] || attempt "$path" cp -a -- "$path" "$record.overwritten"
    say note "kept the overwritten version of $path as $record.overwritten"
  fi
  case $old_kind/$kind in
    absent/directory) attempt "$path" rmdir -- "$path" ;;
    absent/*) attempt "$path" rm -f -- "$path" ;;
    directory/*) restore_directory ;;
    *) restore_file "$record" ;;
  esac
  describe "$path"
  say before "$path" "$found_as"
  say after "$path" "$state" "$stamp" "$details"
  [ "$state" = "$saved_state" ] || fail "$path still differs from its original in owner, mode, attributes or content. See $record.copy"
}

# Directories come first, because their permissions decide what can be done in them. Then children come before their parents.
restore_entry() {
  local number pass
  for pass in directories others; do
    read -r number count <"$entry/step"
    number=$((count + 1))
    while [ $((number -= 1)) -gt 0 ]; do
      read_change "$entry/$number" || continue
      case $path in */systemd/*) mark reload ;; esac
      case $pass/$saved_state in
        directories/directory* | others/absent* | others/file* | others/link*) restore_path "$entry/$number" ;;
      esac
    done
  done
  restore_enablement
  mark restored
}

stop_at_conflicts() {
  find_conflicts
  if [ "$token" = - ] || [ "$token" = "$1" ]; then return; fi
  say_changes
  say end
  exit 0
}

# survey STEP STEPS REQUIRED_STEPS: reports what `restore` would do, assuming that the newer entries are restored before then.
survey() {
  select_entries "$1" "$2"
  require_steps "$3"
  assumed=$newer
  find_conflicts
  say_changes
}

# restore STEP STEPS REQUIRED_STEPS TOKEN: the token accepts the conflicts that an earlier call reported.
restore() {
  local reload='' assumed=''
  select_entries "$1" "$2"
  require_steps "$3"
  stop_at_conflicts "$4"
  trap 'exit 143' HUP PIPE TERM
  staged=''
  trap '[ -z "$staged" ] || rm -rf -- "$staged"' EXIT
  case $services in *' yes '*)
    for_each_service stop_service
    stop_at_conflicts "$4"
    ;;
  esac
  for entry in $entries; do
    [ -e "$entry/restored" ] || restore_entry
    if [ -e "$entry/reload" ] || [ -e "$entry/enabled" ]; then reload=yes; fi
  done
  if [ -n "$reload" ] && [ "$me" = 0 ] && has_systemd; then attempt 'the configuration of systemd' systemctl daemon-reload; fi
  for_each_service activate_service
  for entry in $entries; do
    mark 'done'
    set +f
    rm -f -- "$entry"/*.copy "$entry"/*.link
    set -f
  done
}
