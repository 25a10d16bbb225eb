# shellcheck shell=dash
# Prints a checksum of the paths and services in CAVRA_CHANGE. It changes nothing. If the checksum is the same after a failed command, the
# command's written rollback has nothing to reverse.

visit() {
  if [ -d "$1" ] && [ ! -x "$1" ]; then fail "$1 is not accessible"; fi
  if [ -e "$1" ] || [ -L "$1" ]; then found=$found$newline$1; fi
}

observe_service() {
  if has_systemd; then list_enablement; elif [ "$2" = reload ]; then fail 'a reload leaves no trace'; fi
  read_service_state "$1"
  [ "$service_state$service_run" != active- ] || fail 'a restart leaves no trace'
  say "$service_state" "$service_run" "$service_change"
  # An attempt to start it can stop other units.
  [ "$service_state" = active ] || list_running_units | grep -v @
}

# observe content|identity|service TARGET [VERB]
observe() {
  local found='' IFS="$newline"
  if [ "$1" = service ]; then observe_service "$2" "$3"; return; fi
  resolve "$2" follow
  # shellcheck disable=SC2086
  stat -c '%N %i %w %f %u %g' -- / $found || fail "cannot examine $2"
  [ -e "$2" ] && [ ! -d "$2" ] || return 0
  [ -f "$2" ] || fail "$2 is not a regular file"
  (list_attributes "$resolved")
  # Without a birth time, a new file can pass for the old one.
  case $1/$(stat -L -c %w -- "$2") in identity/*:*) return ;; esac
  stat -L -c '%s %y %z' -- "$2"
  # Some hosts show only whole seconds.
  head -c 1048576 -- "$2" 2>/dev/null | sha256sum
}

main() {
  local facts
  facts=$(for_each observe "$CAVRA_CHANGE"; echo complete)
  contains "$newline$facts" complete || fail 'the state cannot be observed'
  facts=$(printf %s "$facts" | sha256sum)
  say token "${facts%% *}"
}
