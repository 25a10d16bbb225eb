# shellcheck shell=dash
# Prints a header and the content of a file, for OpenedFile. It changes nothing.

can_write() {
  [ -e "$path" ] || { [ -w "$directory/" ]; return; }
  [ -w "$path" ] || { [ "$me" != 0 ] && [ -O "$path" ] && [ -w "$directory/" ]; }
}

can_guard() {
  [ -d /run/systemd/system ] || return 1
  [ "$me" = 0 ] || [ "$writer" != - ] || sudo -n -l /bin/sh >/dev/null 2>&1
}

# can_owner_write UID GID NAME: whether that user can replace the file without changing its owner, and the login user can become that user.
can_owner_write() {
  [ "$1" != 0 ] || return 1
  case $(stat -c '%u %A' -- "$directory/") in "$1 drwx"*) ;; *) return 1 ;; esac
  case " $(id -G -- "$3") " in *" $2 "*) ;; *) return 1 ;; esac
  if [ "$me" = 0 ]; then sudo -n -l -U "${SUDO_USER:-root}" -u "$3" /bin/sh; else sudo -n -l -u "$3" /bin/sh; fi
}

# Root saves and restores no file that another user can replace. That user then writes it, or else a reversed patch is the rollback.
choose_writer() {
  local owned="$path"
  if ! can_write; then
    [ "$me" != 0 ] || fail "$path is immutable, or on a read-only file system"
    writer=root
  elif [ "$me" != 0 ]; then
    return
  fi
  [ "$(me=0; examine "$path"; echo "$kind")" = blocked ] || return 0
  [ -e "$path" ] || owned=$directory/
  # shellcheck disable=SC2046
  set -- $(stat -c '%u %g %U' -- "$owned")
  if can_owner_write "$@" >/dev/null 2>&1; then writer=$3; else undo='patch'; fi
}

check_unit() {
  local name="${path%.d/*}"
  [ "$name" = "$path" ] || [ "$(systemctl show -p LoadState -- "${name##*/}" 2>/dev/null)" != LoadState=not-found ] \
    || fail "the unit ${name##*/} does not exist. To create it, add --full"
}

main() {
  local writer=- undo=copy is_public=no
  read_subject
  [ "$subject_kind" != unit ] || check_unit
  if [ "$subject_kind" = crontab ]; then
    undo='patch'
  else
    choose_writer
    if is_access_file "$path" && ! can_guard; then undo='patch'; fi
    is_public=$(me=-; examine "$path"; echo "$public")
  fi
  printf '%s\n%s' "kind=$subject_kind version=$version writer=$writer undo=$undo public=$is_public source=${source:--} path=$path" "$content"
}
