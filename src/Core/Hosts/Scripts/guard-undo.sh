# shellcheck shell=dash disable=SC2317
# Makes an undo store its log of changes, one numbered file each, from which a lockout guard takes it back. The guard creates `undo_log`.

logged_count=0

if [ -d "$undo_log" ]; then
  log_change() {
    changes=stored
    say "$@" >"$undo_log/next" || fail "too little space in $base"
    case $1 in
      replaced | overwritten) [ "$3" = - ] || sync -- "$3" "${3%/*}" 2>/dev/null ;;
    esac
    sync -- "$undo_log/next"
    mv -- "$undo_log/next" "$undo_log/change.$((logged_count += 1))" || fail "too little space in $base"
    sync -- "$undo_log"
  }

  # The saved copies stay until the undo is confirmed, so that it can be tried again.
  close_entry() {
    log_change marked "$entry/done"
    mark 'done'
  }

  # The guard takes back a failed undo, which must not happen twice.
  recover_services() {
    :
  }
fi
