# shellcheck shell=dash
# Restores a step's files for a lockout guard, with the functions of restore.sh. Nobody can be asked about conflicts, so it overwrites them and
# keeps those versions.

# Services cannot be awaited while the host starts or shuts down. The guard restarts sshd, and the run's rollback handles the others.
plan_services() {
  services='' named='' affected='' healthy=''
}

flush() {
  find "$run" ! -type l -exec sync -- "$base" {} +
}

flush_path() {
  read_record "$record"
  sync -- "$path" "${path%/*}/" 2>/dev/null
}

revert() {
  local is_unchanged=yes
  scope=part assumed='' staged='' stops=''
  select_runs "$step" "$step" "$step"
  find_conflicts
  prepare_restore
  for entry in $entries; do
    [ -e "$entry/restored" ] || restore_entry
    for_each_record flush_path
    if [ ! -e "$entry/intact" ] || [ -e "$entry/services" ] || [ -e "$entry/enabled" ]; then is_unchanged=''; fi
  done
  reload_systemd
  [ -z "$is_unchanged" ] || say unchanged
}
