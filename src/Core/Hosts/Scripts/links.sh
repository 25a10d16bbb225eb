# shellcheck shell=dash
# Keeps an undo from restoring a link whose target has been removed since. Like superseded.sh, it only adds records to `superseded`.

# Collects the paths that the undo brings back.
list_returning_path() {
  read_change || return 0
  case $saved_state/$after_state in absent* | directory*/directory*) return 0 ;; esac
  returning_paths=$returning_paths$newline$path
}

list_returning_tree() {
  [ "$1" != rename ] || returning_paths=$returning_paths$newline$3
}

# Succeeds if the path exists, or leads through one that comes back.
will_exist() (
  [ ! -e "$1" ] || exit 0
  # shellcheck disable=SC2317
  visit() {
    if contains "$returning_paths" "$1"; then exit 0; fi
  }
  resolve "$1" follow >/dev/null
  exit 1
)

keep_if_target_is_missing() {
  local destination
  read_change && [ ! -e "$record.dangling" ] || return 0
  read_old_state "$saved_state"
  [ "$old_kind" = link ] || return 0
  case $old_digest in /*) destination=$old_digest ;; *) destination=${path%/*}/$old_digest ;; esac
  if will_exist "$destination"; then return; fi
  superseded=$superseded$newline$record
  superseded_notes="$superseded_notes${newline}warning$tab$path stays as it is, because its earlier target $old_digest is missing"
}

find_dangling_links() {
  local entry returning_paths='' newer_trees=''
  # Another user's part of the undo comes first, and may bring the target back.
  [ -z "${follows_other_user-}" ] || return 0
  for entry in $newer $entries; do
    [ ! -e "$entry/restored" ] || continue
    for_each_record list_returning_path
    for_each_tree list_returning_tree
  done
  for entry in $entries; do
    [ -e "$entry/restored" ] || for_each_record keep_if_target_is_missing
  done
}
