# shellcheck shell=dash
# Applies a patch on the host, so that secrets never leave it. FileEditScript writes the patch as calls of the first four functions.

keep_lines() {
  local count="$1"
  while [ $((count -= 1)) -ge 0 ]; do
    IFS= read -r line || exit
    printf '%s\n' "$line"
  done
}

# remove_line TEXT [NUMBER TEXT]...: checks the next line, and sets hidden_NUMBER to what stands between the texts.
remove_line() {
  local rest value
  if IFS= read -r line; then line=$line$newline; fi
  case $line in "$1"*) rest=${line#"$1"} ;; *) exit 1 ;; esac
  shift
  while [ $# != 0 ]; do
    case $#/$rest in
      2/*"$2") value=${rest%"$2"} rest='' ;;
      2/*) exit 1 ;;
      "$#/"*"$2"*) value=${rest%%"$2"*} rest=${rest#*"$2"} ;;
      *) exit 1 ;;
    esac
    eval "hidden_$1=\$value"
    shift 2
  done
  [ -z "$rest" ] || exit
}

keep_line() {
  remove_line "$@"
  printf %s "$line"
}

add_line() {
  printf %s "$1"
  shift
  while [ $# != 0 ]; do
    eval "printf %s \"\$hidden_$1\" \"\$2\""
    shift 2
  done
}

# Sets `result` to the content after the patch in the named function.
calculate() {
  result=$(printf %s "$content" 2>/dev/null | { "$1"; cat && echo .; }) && result=${result%.}
}

fail_as_changed() {
  fail "$label has changed since it was $1, so nothing was written"
}

# check_unchanged PATH
check_unchanged() {
  local expected="$version"
  [ -z "$source" ] || expected=new
  [ "$(print_file_version "$1")" = "$expected" ] || fail_as_changed opened
}

# The working directory keeps another user from swapping the staged file.
enter_stage() {
  stage=$(mktemp -d "${path%/*}/.cavra-edit.XXXXXX" 2>/dev/null) || return
  trap 'rmdir -- "$stage"' EXIT
  if ! cd -P -- "$stage" || [ "$PWD" != "$stage" ] || [ ! -O . ]; then fail "another program has replaced $stage"; fi
  trap 'rm -f -- "./$name"; cd /; rmdir -- "$stage"' EXIT
}

write_stage() {
  printf %s "$result" 2>/dev/null >"./$name" || fail "too little space for $path, so nothing was written"
  sync -- "./$name" 2>/dev/null
}

create_file() {
  if ! mkdir -p -- "${path%/*}/" || ! enter_stage; then fail "cannot create $path"; fi
  write_stage
  case $path in /etc/sudoers.d/*) chmod 440 -- "./$name" ;; esac
  check_unchanged "../$name"
  mv -- "./$name" .. || fail "cannot create $path"
  if has restorecon; then restorecon -- "$path"; fi
}

# Fails if a new inode cannot stand in for the file, which has hard links, is mounted, or has attributes that this user cannot set.
replace_file() {
  local status
  enter_stage && cp -P --attributes-only --preserve=all -- "../$name" . 2>/dev/null && [ ! -L "./$name" ] || return
  if is_mounted "$path"; then return 1; fi
  status=$(stat -c '%a %u %g %h' -- "../$name")
  [ "$(stat -c '%a %u %g %h' -- "./$name")" = "$status" ] && chmod u+w -- "./$name" || return
  write_stage
  check_unchanged "../$name"
  chmod "${status%% *}" -- "./$name" && mv -f -- "./$name" .. 2>/dev/null
}

overwrite_with() {
  printf %s "$1" 1<>/dev/fd/5 && dd if=/dev/null of=/dev/fd/5 bs=1 seek="${#1}"
}

# The copy outlasts a crash during the write. A full disk or a read-only directory must not prevent the edit, so it is optional.
stage_old_content() {
  [ "$PWD" = "$stage" ] && rm -f -- "./$name" && printf %s "$content" >"./$name" || return
  old_copy=$stage/$name
  sync -- "./$name" || true
}

# The file is never emptied, so its old content fits again if the disk is full.
overwrite_file() {
  local status=0 is_read_only='' old_copy=''
  stage_old_content 2>/dev/null || [ "$PWD" != "$stage" ] || rm -f -- "./$name"
  exec 5<"$path"
  [ "$(stat -L -c '%i %s %y' /dev/fd/5 | hash_version)" = "$version" ] || fail_as_changed opened
  [ -w /dev/fd/5 ] || { chmod u+w /dev/fd/5 && is_read_only=yes; } || fail "cannot write $path"
  if ! overwrite_with "$result" 2>/dev/null; then
    status=$unchanged_code
    overwrite_with "$content" 2>/dev/null || status=1
  fi
  [ -z "$is_read_only" ] || chmod u-w /dev/fd/5
  sync /dev/fd/5 2>/dev/null
  if [ "$status" = 1 ] && [ -n "$old_copy" ]; then
    trap - EXIT
    fail "$path is only partly written. Its old content is in $old_copy" 1
  fi
  [ "$status" = 0 ] || fail "cannot write $path. Check the free space" "$status"
}

write_result() {
  name=${path##*/}
  case $path in /etc/sudoers | /etc/sudoers.d/*)
    if has visudo && ! printf %s "$result" | visudo -c -f - >/dev/null; then fail "visudo rejects the new $path, so nothing was written"; fi
    ;;
  esac
  # A lost connection must not interrupt the write.
  trap '' HUP INT PIPE TERM XFSZ
  if [ "$subject_kind" = crontab ]; then
    printf %s "$result" | run_crontab - || fail 'crontab rejects the new lines, so nothing was written'
  elif [ "$version" = new ] || [ -n "$source" ]; then
    create_file
  else
    replace_file || overwrite_file
  fi
}

open_subject() {
  denied_code=$unchanged_code
  read_subject
  [ "$path" = "$subject" ] || fail "$subject leads to $path through a link, so nothing was written. Edit that path"
}

finish() {
  [ "$subject_kind" != unit ] || systemctl daemon-reload || exit 1
  printf '%s\n' "$1 $label"
}

edit() {
  open_subject
  if [ "$version $source" != "$opened_version $opened_source" ] || ! calculate patch_lines; then fail_as_changed opened; fi
  write_result
  finish wrote
}

revert() {
  open_subject
  if [ "$version" = "$opened_version" ] && calculate reverse_lines; then echo 'nothing is left to restore'; return; fi
  calculate patch_lines || fail_as_changed edited
  case $opened_version/$subject_kind/$result in
    new/crontab/) run_crontab -r || exit ;;
    new/file/) rm -- "$path" || exit ;;
    *) write_result ;;
  esac
  finish restored
}
