# shellcheck shell=dash
# Reports how the services and containers of a step are doing now. It changes nothing. HealthReport describes the verdicts.

# The worker asks for the health after recording, so that it can stop the wait and repeat it.
defers_health=yes

# read_history FILE: prints that file of each of the run's entries, up to the current one.
read_history() {
  local number=0
  while [ $((number += 1)) -le "${entry##*/}" ]; do
    [ ! -e "$run/$number/$1" ] || cat -- "$run/$number/$1"
  done
}

say_service_health() {
  read_service_state "$1"
  if [ "$service_state" != active ]; then
    say health inactive "$1 is not running"
  elif read_history units | cut -f 1,3 | grep -qxF "$1${tab}active"; then
    say health running "$1 runs"
  else
    say health started "$1 runs"
  fi
}

list_started_services() {
  awk '{ verb[$1] = $2 } END { for (unit in verb) if (verb[unit] != "stop") print unit }' "$entry/services"
}

health() {
  local number=0 latest=''
  check_base
  while entry=$run/$((number += 1)) && [ -d "$entry" ]; do
    if read_step && [ "$entry_step" = "$step" ]; then latest=$entry; fi
  done
  [ -n "$latest" ] || fail "the saved copies in $run are missing"
  entry=$latest
  [ ! -s "$entry/containers" ] || say_container_health
  [ ! -e "$entry/services" ] || for_each say_service_health "$(list_started_services)"
}
