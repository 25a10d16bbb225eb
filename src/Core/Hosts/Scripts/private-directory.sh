# shellcheck shell=sh
# cavra_make_directory FILL: sets cavra_pipes to a new private directory that the function has filled. Memory comes first, because the disk may
# be full.
cavra_make_directory() {
  for cavra_place in /dev/shm "${XDG_RUNTIME_DIR-}" /run/lock "${TMPDIR:-/tmp}" "${HOME-}"; do
    [ -d "$cavra_place" ] || continue
    cavra_pipes=$(mktemp -d "$cavra_place/cavra-sudo.XXXXXXXXXX") || continue
    if "$1"; then return 0; fi
    rm -rf "$cavra_pipes"
  done 2>/dev/null
  return 1
}
