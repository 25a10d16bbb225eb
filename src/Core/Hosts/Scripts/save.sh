# shellcheck shell=dash
# Saves what a step may change. Each attempt gets a numbered entry in the run's directory (ADR 41 lists its files).

total=0 log_bytes=0 step_file=step

# People delete or empty logs to free their space, which a copy would keep in use. Small ones can still be undone.
check_log() {
  local reason='no copy of a log is kept, so that its space is freed'
  case ${frees_logs-}/${use-} in yes/*[xwc]*) ;; *) return ;; esac
  case $1 in */log/* | */logs/* | *[._]log | *[._]log[.-]* | *.out) ;; *) return ;; esac
  [ $((log_bytes += size)) -lt 1048576 ] || fail "$reason" "$reason"
}

# One copy is saved, and a rollback stages another.
check_limits() {
  local directory excess="the files to save exceed the limit of $((max_bytes / 1048576)) MiB"
  check_log "$1"
  total=$((total + size))
  [ "$total" -le "$max_bytes" ] || fail "with $1, $excess" "$excess"
  [ "$size" -gt 65536 ] || return 0
  for directory in "$entry" "${1%/*}"; do
    has_space "$directory" $((size * 2)) || fail "too little space in $directory to save and restore $1 ($size bytes)" 'too little space'
  done
}

copy_file() {
  if cp -P --preserve=all -- "$1" "$2.copy" 2>/dev/null; then return; fi
  # BusyBox lacks that option, and copies neither ACLs nor extended attributes.
  problem=$(cp -a -- "$1" "$2.copy" 2>&1) || fail "cannot save $1 in $base: ${problem##*: }"
  [ "$kind" = link ] || : >"$2.basic"
}

copy_attributes() {
  step_file=step.uncopied
  mark "$number.empty"
  if cp --attributes-only --preserve=all -- "$1" "$2.copy" 2>/dev/null; then return; fi
  touch -r "$1" -- "$2.copy" "$2.basic" || fail "too little space in $base"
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

# Sets `survivor` to `path` or `link` if the file itself outlasts the step there, with whatever other programs write to it in the meantime.
find_survivor() {
  survivor=''
  if [ "$kind" = link ] || [ -n "$is_chained" ] || { [ -n "$writes" ] && [ "$links" != 1 ]; }; then use=c; fi
  case ${use%[mdlrx]*} in *[cwp]*) return ;; esac
  case ${use%%m*} in *[dlrx]*) ;; *) survivor=path; return ;; esac
  if ln -- "$1" "$record.link" 2>/dev/null; then
    case $use in *[cwp]*) ;; *) survivor='link' ;; esac
  else
    # Without a birth time, a new file with the same inode number would pass for this one.
    case $inode in *:*) ;; *) use=c ;; esac
  fi
}

save_file() {
  [ "$kind" = link ] || [ -r "$1" ] || fail "cannot read $1. Set 'become' to a user who can"
  find_survivor "$1"
  [ "$survivor" = path ] || check_limits "$1"
  if [ -n "$survivor" ] && [ "$size" -gt 65536 ]; then
    copy_attributes "$1" "$record"
    summarize "$1"
    return
  fi
  copy_file "$1" "$record"
  summarize "$1" "$record.copy"
  [ -n "$survivor" ] || [ -e "$record.link" ] || keep_inode "$1" "$record"
}

# Another user can swap the file at any time, so the copy must prove to be what was examined.
save_shared_file() {
  local copied=file
  check_limits "$1"
  case $use in [wp]*[!0-9]* | [!wp]*) use=c ;; esac
  in_parent "$1" timeout 60 cp -P --preserve=all -- "./${1##*/}" "$record.copy" 2>/dev/null || fail "cannot save $1 in $base"
  [ ! -L "$record.copy" ] || copied='link'
  [ "$copied $(stat -c '%a %u %g' -- "$record.copy")" = "$kind $mode $uid $gid" ] || fail "$1 was replaced while it was saved"
  summarize "$1" "$record.copy"
}

check_access() {
  case $access in *replace*)
    [ ! -e "$record.inexact" ] || fail "$1 has hard links, an owner or attributes that a copy would lose, and cannot be linked into $base"
    ;;
  esac
  case $me/$access in 0/*write*)
    if [ -e "$record.basic" ] && [ -x "$1" ]; then
      fail "BusyBox cannot restore the capabilities that the program $1 may have. Replace it with install or mv"
    fi
    ;;
  esac
  if [ "$kind" = file ] && [ ! -w "$1" ] && [ ! -O "$1" ]; then fail "cannot write $1. Set 'become' to a user who can"; fi
}

save_record() {
  local record use access
  number=$((number + 1))
  record=$entry/$number
  eval "use=\$use_$number access=\$access_$number"
  examine_saved "$1"
  [ -z "$shared_path" ] || mark "$number.foreign"
  case $kind in
    special) fail "$1 is a device, socket or pipe" ;;
    file | link) if [ -n "$shared_path" ]; then save_shared_file "$1"; else save_file "$1"; fi ;;
    *) summarize "$1" ;;
  esac
  [ "$kind" != link ] || [ -e "$1" ] || mark "$number.dangling"
  check_access "$1"
  write_record "$record" "$1"
  write_lines "$record.use" "${use:-c}"
  say before "$1" "$state" "$stamp" "$details"
}

is_private_source() {
  local path bits needed=4
  [ -f "$1" ] || return 1
  path=$(readlink -f -- "$1") || return 0
  if is_private_copy "$path"; then return 0; fi
  set --
  while [ -n "$path" ]; do
    set -- "$@" "$path"
    path=${path%/*}
  done
  for bits in $(stat -c %a -- "$@"); do
    [ $((0$bits & needed)) != 0 ] || return 0
    needed=1
  done
  return 1
}

# If not everyone can read a source, any file that the step changes may be a copy of it. A step that only edits the source copies nothing.
note_private_copies() {
  if [ "$saved" = "$newline$1" ] || ! is_private_source "$1"; then return; fi
  printf '%s\n' "$saved" >>"$run/private" || fail "too little space in $base"
}

remove_expired_runs() {
  local other expires minute
  if read -r minute 2>/dev/null <"$base/.swept" && [ "$minute" = $((now / 60)) ]; then return; fi
  echo $((now / 60)) >"$base/.swept"
  set +f
  set -- "$base"/*
  set -f
  for other do
    if [ "$other" != "$run" ] && read -r expires 2>/dev/null <"$other/expires" && [ "$expires" -lt "$now" ]; then
      sh -c "$remove_run" sh "$other"
    fi
  done
}

# Chooses the run's directory. Copies of files must outlast a reboot, so they are never kept in memory.
prepare_run() {
  if [ ! -d "$run" ] && can_save_in_memory && ! has_room "$base" 131072; then run=$memory_base/$run_key; fi
  if [ "${run%/*}" = "$memory_base" ] && can_save_in_memory; then return; fi
  [ -d "$base" ] || { (umask 022; mkdir -p -- "${base%/*}"); mkdir -- "$base"; } 2>/dev/null
  [ -e "$base" ] || fail "the disk of $base is full or read-only"
  check_base
  remove_expired_runs 2>/dev/null
  [ "${run%/*}" = "$memory_base" ] || return 0
  mv -- "$run" "$base/" 2>/dev/null || { rm -rf -- "${base:?}/$run_key"; fail "too little space in $base"; }
  run=$base/$run_key
}

# save [shared,]HINTS [wait]: with `wait`, it also records when the worker sends the outcome of the step's command.
save() {
  local number=1 hints="${1#shared,}," outcome allows_shared=''
  case $1 in shared,*) allows_shared=${can_save_shared-} ;; esac
  now=$(date +%s) || fail 'cannot read the time'
  prepare_run
  while [ -e "$run/$number" ]; do number=$((number + 1)); done
  entry=$run/$number
  mkdir -p -- "$entry" 2>/dev/null || problem=$(mkdir -p -- "$entry" 2>&1) || fail "cannot create $entry: ${problem##*: }"
  trap 'rm -rf -- "$entry"' EXIT
  [ "$number" != 1 ] || set_expiry "$run"
  list_items
  [ -z "$trees" ] || check_trees
  number=0
  for_each save_record "$saved"
  [ -z "$trees" ] || save_trees
  for_each note_private_copies "$sources"
  # Recording needs space even if the step fills the disk.
  printf "%$((32768 + count * 12288))s" '' 2>/dev/null >"$entry/reserve" || mark reserve
  [ "$automatic" = yes ] || mark manual
  write_lines "$entry/${step_name:-$step_file}" "$step $count"
  trap - EXIT
  say entry "${entry##*/}"
  [ "${2-}" = wait ] || return 0
  say end
  read -r outcome || exit 0
  record "${entry##*/}" "$outcome"
}
