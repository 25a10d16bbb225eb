# shellcheck shell=dash
# Runs inspect.sh for an inspection, as the user who will make the change.

fail() {
  say nodiff "$1"
  exit 0
}

visit_match() {
  case $1 in *[[:cntrl:]]*) fail 'a name has a control character' ;; esac
  [ $((match_count += 1)) -le "$max_items" ] || fail "more than $max_items files match"
  say match "$typed" "$1"
  resolve "$1" follow
}

# match_item PATTERN: like a shell, it keeps a pattern that matches nothing.
match_item() {
  local typed="$1" match IFS=''
  anchor "$1"
  set +f
  # shellcheck disable=SC2086
  set -- $anchored
  set -f
  IFS=" $tab$newline"
  for match do visit_match "$match"; done
}

script_item() {
  anchor "$1"
  resolve "$anchored" follow
  say match "$1" "${resolved:-/}"
}

say_if_mounted() {
  if is_mounted "$1"; then say mounted "$1"; fi
}

describe_files() {
  local tools=gnu match_count=0
  cp --version >/dev/null 2>&1 || tools=busybox
  say host "$login_id" "$login_umask" "$login_locale" "$tools"
  say reader "$me" "$(umask)"
  look_up passwd "$login_id"
  look_up passwd "$me"
  # Reading needs no safe path, unlike restoring.
  me=-
  (anchor '~' && say home "$(readlink -f -- "$anchored")") | grep '^home'
  visit ''
  list_items
  if [ -r /proc/1/mountinfo ] && { has docker || has podman; }; then for_each say_if_mounted "$files"; fi
  say_acls
  say_file_systems
}
