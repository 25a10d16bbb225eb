# shellcheck shell=dash disable=SC2034,SC2154
# Saves what a step may change. Each attempt gets a numbered entry in the run's directory (ADR 41 lists its files).

# The saved paths, the directories that the step creates, and the paths at which it may create symbolic links.
saved='' made='' relinked=''
count=0 total=0

visit() {
  if contains "$relinked" "$1"; then
    fail "the step makes or replaces the link $1 and then uses it. Split it into two steps"
  fi
  [ -L "$1" ] || return 0
  examine "$1"
  refuse_if_blocked "$1"
}

refuse_if_blocked() {
  [ "$kind" = blocked ] || return 0
  [ "$me" != 0 ] || fail "root cannot safely restore $1, because $digest. Run the step as a user who owns the files"
  fail "cannot save $1, because $digest"
}

# check_space DIRECTORY PATH: one copy is saved, and a rollback stages another.
check_space() {
  local free
  free=$(stat -f -c '%a * %S' -- "$1/") || fail "cannot read the free space in $1"
  # shellcheck disable=SC2004
  [ $(($free)) -ge $((size * 2)) ] || fail "too little space in $1 to save and restore $2 ($size bytes)"
}

copy_file() {
  total=$((total + size))
  [ "$total" -le "$max_bytes" ] || fail "with $1, the files to save exceed the limit of $((max_bytes / 1048576)) MiB"
  if [ "$size" -gt 65536 ]; then
    check_space "$entry" "$1"
    check_space "${1%/*}" "$1"
  fi
  [ "$kind" = link ] || [ -r "$1" ] || fail "cannot read $1. Set 'become' to a user who can"
  if cp -P --preserve=all -- "$1" "$2.copy" 2>/dev/null; then return; fi
  # BusyBox lacks that option, and copies neither ACLs nor extended attributes.
  problem=$(cp -a -- "$1" "$2.copy" 2>&1) || fail "cannot save $1 in $base: ${problem##*: }"
  [ "$kind" = link ] || : >"$2.basic"
}

# is_copy_exact RECORD PATH
is_copy_exact() {
  local original="$attributes" attributes
  [ ! -e "$1.basic" ] || return 1
  if [ "$me" != 0 ] && { [ "$uid" != "$me" ] || [ ! -G "$2" ] || [ "$kind" = link ] || [ ${#mode} = 4 ]; }; then
    [ "$(stat -c '%a %u %g' -- "$1.copy")" = "$mode $uid $gid" ] || return 1
  fi
  [ "$original" != - ] || return 0
  hash_attributes "$(list_attributes "$1.copy")"
  [ "$attributes" = "$original" ]
}

# A hard link keeps what a copy cannot: the other names of the file, and attributes that this user or these tools cannot set.
keep_inode() {
  if { [ "$links" = 1 ] || [ "$kind" = link ]; } && is_copy_exact "$2" "$1"; then return; fi
  if [ "$kind" = link ] || ! ln -- "$1" "$2.link" 2>/dev/null; then : >"$2.inexact"; fi
}

save_new_path() {
  local record
  if is_protected "$1"; then fail "$1 $protected_reason"; fi
  # The step may create the missing parents too.
  if [ -n "${1%/*}" ] && [ ! -e "${1%/*}" ] && ! contains "$saved" "${1%/*}"; then save_new_path "${1%/*}"; fi
  saved=$saved$newline$1
  count=$((count + 1))
  record=$entry/$count
  examine "$1"
  refuse_if_blocked "$1"
  case $kind in
    special) fail "$1 is a device, socket or pipe" ;;
    file | link)
      copy_file "$1" "$record"
      summarize "$1" "$record.copy"
      keep_inode "$1" "$record"
      ;;
    *) summarize "$1" ;;
  esac
  write_record "$record" "$1"
  say before "$1" "$state" "$stamp" "$details"
}

# save_path PATH write|chmod|replace
save_path() {
  local number=0 path='' IFS="$newline"
  contains "$saved" "$1" || save_new_path "$1"
  for path in $saved; do
    number=$((number + 1))
    [ "$path" != "$1" ] || break
  done
  if [ "$2" = replace ] && [ -e "$entry/$number.inexact" ]; then
    fail "$1 has hard links, an owner or attributes that a copy would lose, and cannot be linked into $base"
  fi
  if [ "$2" = write ] && [ "$me" = 0 ] && [ -e "$entry/$number.basic" ] && [ -x "$1" ]; then
    fail "BusyBox cannot restore the capabilities that the program $1 may have. Replace it with install or mv"
  fi
  if [ -f "$1" ] && [ ! -L "$1" ] && [ ! -w "$1" ] && [ ! -O "$1" ]; then fail "cannot write $1. Set 'become' to a user who can"; fi
}

# Succeeds if the source of a copy or a move may be a symbolic link.
is_link_source() {
  [ -n "$1" ] || return 1
  resolve "$1" keep
  if contains "$made" "$resolved" || { [ -e "$resolved/" ] && [ ! -L "$resolved" ]; }; then
    fail "$1 is a directory, and only single files can be restored"
  fi
  [ -L "$resolved" ] || contains "$relinked" "$resolved"
}

# save_destination ACTION PATH SOURCE
save_destination() {
  local path
  resolve "$2" keep
  path=$resolved
  if [ "$1" = copy ]; then
    save_path "$path" write
    # cp -a replaces a file that has several names.
    if [ -n "$3" ] && examine "$path" && [ "$links" -gt 1 ]; then save_path "$path" replace; fi
    resolve "$path" follow
    save_path "$resolved" write
  else
    save_path "$path" replace
  fi
  if [ "$1" = symlink ] || is_link_source "$3"; then
    save_path "$path" replace
    relinked=$relinked$newline$path
  fi
}

# save_placement ACTION DESTINATION NAME SOURCE follow|keep: the file goes into the destination if that is a directory.
save_placement() {
  if [ -n "$3" ]; then
    resolve "$2" "$5"
    if contains "$made" "$resolved" || { [ -d "$resolved/" ] && [ ! -L "$resolved" ]; }; then
      save_destination "$1" "$resolved/$3" "$4"
      resolve "$2" keep
      # An earlier command may have removed the link that leads to the directory.
      if [ ! -L "$resolved" ] || ! contains "$saved" "$resolved"; then return; fi
    fi
  fi
  save_destination "$1" "$2" "$4"
}

save_directory() {
  local path="$1"
  while [ -n "$path" ]; do
    resolve "$path" keep
    if [ -L "$resolved" ] && contains "$saved" "$resolved"; then
      fail "the step replaces the link $resolved with a directory. Split it into two steps"
    fi
    resolve "$path" follow
    if [ ! -d "$resolved/" ]; then
      made=$made$newline$resolved
      save_path "$resolved" chmod
    fi
    path=${path%/*}
  done
}

# Saves a path under `files`, which the step can change in any way.
save_listed() {
  local parent="${1%/*}"
  resolve "$1" keep
  save_path "$resolved" replace
  if [ -d "$1" ]; then
    [ -L "$1" ] || fail "$1 is a directory. List the files in it"
    return
  fi
  resolve "$1" follow
  save_path "$resolved" replace
  save_path "$resolved" write
  while [ ! -d "$parent/" ]; do parent=${parent%/*}; done
  [ -e "$1" ] || [ -w "$parent/" ] || fail "cannot write in $parent. Set 'become' to a user who can"
}

item() {
  case $1 in
    write | chmod) resolve "$2" follow; save_path "$resolved" "$1" ;;
    replace | copy | symlink) save_placement "$@" ;;
    edit) resolve "$2" follow; save_path "$resolved" replace ;;
    mkdir) save_directory "$2" ;;
    listed) save_listed "$2" ;;
    cd) if [ ! -d "$2" ] || [ ! -x "$2" ]; then fail "the directory $2 must exist before the step. Use absolute paths instead of cd"; fi ;;
    service) save_service "$2" "$3" ;;
  esac
}

remove_expired_runs() {
  local other expires minute
  if read -r minute 2>/dev/null <"$base/.swept" && [ "$minute" = $((now / 60)) ]; then return; fi
  echo $((now / 60)) >"$base/.swept"
  set +f
  set -- "$base"/*
  set -f
  for other do
    if [ "$other" != "$run" ] && read -r expires 2>/dev/null <"$other/expires" && [ "$expires" -lt "$now" ]; then rm -rf -- "$other"; fi
  done
}

# save [wait]: with `wait`, it also records when the worker sends a line after the step's command.
save() {
  local number=1
  now=$(date +%s) || fail 'cannot read the time'
  while [ -e "$run/$number" ]; do number=$((number + 1)); done
  entry=$run/$number
  [ -d "$base" ] || { (umask 022; mkdir -p -- "${base%/*}"); mkdir -- "$base"; } 2>/dev/null
  check_base
  remove_expired_runs
  mkdir -p -- "$entry" 2>/dev/null || problem=$(mkdir -p -- "$entry" 2>&1) || fail "cannot create $entry: ${problem##*: }"
  trap 'rm -rf -- "$entry"' EXIT
  if [ "$number" = 1 ]; then
    write_lines "$run/expires" $((now + lifetime))
    if [ "$me" = 0 ] && has_systemd; then
      systemd-run -q --unit="cavra-saved-${run##*/}" --on-active="$lifetime" rm -rf -- "$run" >/dev/null 2>&1
    fi
  fi
  list_items
  [ "$automatic" = yes ] || mark manual
  write_lines "$entry/step" "$step $count"
  trap - EXIT
  say entry "$number"
  [ "${1-}" = wait ] || return 0
  say end
  read -r _ || exit 0
  record "$number"
}

# Records what the step left, which later tells its changes from those of others.
record() {
  local number=0 owner_step
  entry=$run/$1
  check_base
  read -r owner_step count <"$entry/step" || fail "the saved copies in $entry are missing"
  if [ "$owner_step" != "$step" ] || [ -e "$entry/ended" ]; then fail "$entry does not belong to this attempt"; fi
  while [ $((number += 1)) -le "$count" ]; do
    read_record "$entry/$number"
    describe "$path"
    write_record "$entry/$number.after" "$path"
    say after "$path" "$state" "$stamp" "$details"
    [ -e "$entry/$number.link" ] || continue
    # Programs such as gzip and logrotate refuse a file with an extra link.
    if [ "$inode" = "${saved_stamp%@*}" ]; then
      rm -f -- "$entry/$number.link"
    else
      describe "$entry/$number.link"
      write_record "$entry/$number.shared" "$entry/$number.link"
    fi
  done
  [ ! -e "$entry/enabled" ] || list_enablement >"$entry/enabled.after" || fail "too little space in $base"
  mark ended
}
