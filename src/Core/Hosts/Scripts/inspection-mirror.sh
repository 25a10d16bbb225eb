# shellcheck shell=dash
# Asks rsync what it would delete. MirrorCallFinder has checked that its dry run only reads.

# list_deletions POSITION DIRECTORY ARGUMENT...: reports nothing if rsync fails, as for a source that an earlier command has yet to create.
list_deletions() {
  local position="$1"
  cd -- "$2" || return 0
  shift 2
  { timeout 30 rsync --dry-run --itemize-changes "$@" && echo complete; } | tr "$tab" '?' | awk -v OFS="$tab" -v position="$position" '
    sub(/^\*deleting +/, "") { if (++count <= 20) print "deletes", position, substr($0, 1, 300); next }
    $0 == "complete" { print "deletions", position, count + 0 }'
}
