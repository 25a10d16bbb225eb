# shellcheck shell=dash disable=SC2016
# Restores the containers that containers-save.sh has recorded. It pulls nothing, and never removes a volume.
#
# `container_plan` has a line "ACTION first|later NAME TARGET up|down REPLICAS EARLIER PRESENT" for each. The last two are lines of
# read_containers, and `first` means that the container stops before the files are restored.
container_plan='' tag_plan='' halted=''

with_containers() {
  "$@"
}

# Reads the present containers, and then the records, oldest first. If another user's entries are restored first, they are taken to explain a
# container that was or is down. Otherwise this preview would no longer match once that restore has stopped it.
awk_plan_containers='
  function version(line,  fields) { split(line, fields, " "); return fields[8] " " fields[10] }
  function runs(line,  fields) { split(line, fields, " "); return is_up(fields[5]) }
  function service(line,  fields) { split(line, fields, " "); return fields[3] " " fields[4] }
  NF == 1 { present[substr($0, 1, index($0, " ") - 1)] = $0 }
  NF < 5 { next }
  !($2 in earlier) { earlier[$2] = $3; replicas[$2] = $5 }
  !($2 in target) || $1 ~ /^compose/ { target[$2] = $1 }
  !runs($3) || !runs($4) { has_stopped[$2] = 1 }
  $3 == "-" || substr($3, 1, length($2) + 65) != substr($4, 1, length($2) + 65) { is_replaced[$2] = 1 }
  { later[$2] = $4 }
  END {
    if (follows_other_user) for (name in later) if (!runs(later[name]) || !(name in present) || !runs(present[name])) {
      if (later[name] == "-") delete present[name]; else present[name] = later[name]
    }
    for (name in earlier) if (!(name in present)) { present[name] = "-"; if (earlier[name] != "-") lacks[service(earlier[name])] = 1 }
    for (name in earlier) {
      old = earlier[name]; now = present[name]
      if (old == "-") action = now == "-" || (service(now) in lacks) ? "" : "remove"
      else if (is_replaced[name] && version(now) != version(old)) action = "recreate"
      else if (now == "-") action = "lose"
      else if (!runs(old)) action = runs(now) ? "stop" : "leave"
      else if (!runs(now)) action = "start"
      else action = has_files ? "restart" : "leave"
      if (action == "") continue
      timing = runs(now) && has_files && has_stopped[name] ? "first" : "later"
      print action, timing, name, target[name], (runs(old) ? "up" : "down"), replicas[name], old, now
      if (action ~ /^re(move|create)$/ && version(now) != version(later[name])) print "conflict", "later", name, version(now)
    }
  }'

# select_planned ACTION_PATTERN FIELD
select_planned() {
  printf '%s\n' "$container_plan" | awk -F "$tab" -v pattern="^($1)\$" -v field="$2" '$1 ~ pattern { print $field }'
}

require_image() {
  # shellcheck disable=SC2086
  set -- $1
  read_image_id "$8" >/dev/null || fail "the earlier image of $1 ($9, ID $(printf %.12s "${8#*:}")) was deleted from the host"
}

plan_containers() {
  local entry records='' present restores='' newer_trees=''
  tag_plan='' has_files=1
  for entry in $entries; do
    if [ ! -e "$entry/targets" ] || [ ! -e "$entry/ended" ]; then continue; fi
    records=$(cat -- "$entry/containers")$newline$records
    tag_plan=$tag_plan$newline$(tr ' ' '\t' <"$entry/tags")
  done
  [ -n "$records" ] || return 0
  classify_entries
  if is_run_intact; then has_files=0; fi
  present=$(read_containers) || fail 'Docker does not answer'
  container_plan=$(printf '%s\n' "$present" "$records" |
    awk -F "$tab" -v OFS="$tab" -v has_files="$has_files" -v follows_other_user="${follows_other_user-}" \
      "$awk_is_up$awk_plan_containers" | sort -k 3)
  for_each require_image "$(select_planned recreate 7)"
}

add_container_conflict() {
  [ "$1" != conflict ] || doubts=$doubts${newline}redeployed$tab$3$tab$4
}

find_container_conflicts() {
  for_each add_container_conflict "$container_plan"
}

say_tag() {
  say container "point $1 to its earlier image"
}

say_redeployment() {
  say container "apply the restored files to the running services of the Compose project in ${1#* in }"
}

say_containers() {
  for_each say_redeployment "$redeployments"
  for_each say_tag "$tag_plan"
  [ -n "$container_plan" ] || return 0
  printf '%s\n' "$container_plan" | awk -F "$tab" -v has_files="$has_files" '
    { split($7, old, " "); split($8, now, " ") }
    $1 == "recreate" { print "container\trecreate container " $3 " from its earlier image " old[9] " (ID " substr(old[8], 8, 12) ")" ($5 == "up" ? "" : ", and leave it stopped") }
    $1 == "recreate" && !has_files && $8 != "-" && old[10] != now[10] { print "warning\tno file is restored, so " $3 " keeps its other settings" }
    $1 ~ /^(remove|start|stop|restart)$/ { print "container\t" $1 " container " $3 }
    $1 == "leave" { print "left\t" $3 }
    $1 == "lose" { print "warning\tthe container " $3 " no longer exists" }
    $1 ~ /^re(move|create)$/ { print "warning\tvolumes are not restored, so data and migrations stay as they are" }'
}

# change_containers VERB NAME...
change_containers() {
  [ $# = 1 ] || problem=$(docker "$@" 2>&1 >/dev/null </dev/null) || fail "cannot $*: ${problem%%"$newline"*}"
}

halt_containers() {
  [ -n "$container_plan" ] || return 0
  halted=$(printf '%s\n' "$container_plan" | awk '$2 == "first" { print $3 }')
  # shellcheck disable=SC2086
  change_containers stop $halted
}

recover_containers() {
  # shellcheck disable=SC2086
  [ -z "$halted" ] || docker start $halted >/dev/null 2>&1
}

# borrow_tag IMAGE ID: Compose finds an image by its name. `borrowed` has the tags to put back.
borrow_tag() {
  local present
  present=$(read_image_id "$1")
  [ "$present" != "$2" ] || return 0
  docker tag "$2" "$1" || return
  [ -z "$present" ] || borrowed=$borrowed$newline$1$tab$present$tab$2
}

# restore_tag IMAGE EARLIER_ID LATER_ID: a tag that has moved again stays.
restore_tag() {
  [ "$(read_image_id "$1")" != "$3" ] || docker tag "$2" "$1" 2>/dev/null || say note "the earlier image of $1 was deleted, so the tag stays"
}

# deploy_services MODE [SERVICE REPLICAS IMAGE ID]...: the image can be a dash, for the one in the files.
deploy_services() {
  local arguments='' command="up $1 --no-deps --no-build --pull never" overrides='' borrowed=''
  shift
  load_project || { echo "Compose rejects the project's files"; return 1; }
  while [ $# != 0 ]; do
    load_services "$1"
    if has_fact service "$1"; then
      arguments="$arguments --scale $1=$2 $1"
      [ "$3" = - ] || borrow_tag "$3" "$4" || return
      [ "$3" = - ] || has_fact image "$1" "$3" || overrides="$overrides$newline  \"$1\": {image: \"$3\"}"
    fi
    shift 4
  done
  export COMPOSE_REMOVE_ORPHANS=false
  # shellcheck disable=SC2086
  if [ -n "$overrides" ]; then
    printf '%s\n' "$rendered" --- "services:$overrides" | compose_rendered $command $arguments
  elif [ -n "$arguments" ]; then
    compose $command $arguments </dev/null
  fi
  set -- $?
  for_each restore_tag "$borrowed"
  return "$1"
}

# deploy TARGET COMMAND
deploy() {
  # shellcheck disable=SC2086
  problem=$(umask 022; in_project "$1" $2 2>&1) || fail "cannot restore the Compose project in ${1#* in }: ${problem##*"$newline"}"
}

# Services share a call, so that Compose orders them, unless they need different versions of one tag.
list_deployments() {
  select_planned recreate 0 | awk -F "$tab" '
    { split($7, old, " "); service = $4 FS old[4] }
    !((old[9], old[8]) in turn) { turn[old[9], old[8]] = ++versions[old[9]] }
    !(service in call) || $5 == "up" {
      call[service] = turn[old[9], old[8]] FS $4 FS "deploy_services " ($5 == "up" ? "--detach" : "--no-start")
      words[service] = " " old[4] " " $6 " " old[9] " " old[8]
    }
    END {
      for (service in call) all[call[service]] = all[call[service]] words[service]
      for (each in all) print each all[each]
    }' | sort | cut -f 2-
}

deploy_running_services() {
  local before
  load_project || { echo "Compose rejects the project's files"; return 1; }
  before=$(read_containers "$project") || { echo 'Docker does not answer'; return 1; }
  # shellcheck disable=SC2046
  deploy_services --detach $(printf '%s\n' "$before" | awk "$awk_is_up"'
    $12 != "oneoff" { replicas[$4]++; if (is_up($5)) running[$4] = 1 }
    END { for (service in running) print service, replicas[service], "- -" }') || return
  await_health "$before" "$project" '' 240 || { echo "$health"; return 1; }
}

redeploy() {
  deploy "$1" deploy_running_services
  say note "the Compose project in ${1#* in } runs with the restored files"
}

# Prints a line of the report for each container, from its present state.
verify_containers() {
  { read_containers; printf '%s\n' "$container_plan"; } | awk -F "$tab" -v has_files="$has_files" "$awk_is_up"'
    NF == 1 { split($0, now, " "); present[now[1]] = present[now[3], now[4]] = $0; next }
    $1 == "remove" { print "note\t" $3 ": removed" }
    $1 ~ /^(remove|conflict)$/ { next }
    { split($7, old, " "); line = ($3 in present) || $1 != "recreate" ? present[$3] : present[old[3], old[4]]; split(line, now, " ") }
    line == "" { print "note\t" $3 ": NOT restored, because it is gone and no file defines it"; next }
    $1 == "recreate" && now[8] != old[8] { print "error\t" $3 " does not use its earlier image"; next }
    $5 == "up" && !is_up(now[5]) { print "error\t" $3 " does not stay up, but was running before the run"; next }
    { split($8, found, " "); differs = $1 == "recreate" && now[10] != old[10]; state = now[6] == "-" ? "running" : now[6] }
    differs && !has_files && now[2] == found[2] { print "error\t" $3 " keeps its new settings, which come from no file that the run changed"; next }
    { print "note\t" $3 ": " (differs ? "image restored, but NOT its other settings" : "state restored") " (" (is_up(now[5]) ? state : "stopped") ", " now[9] ")" }
    $1 == "recreate" { has_recreated = 1 }
    END { if (has_recreated) print "note\tvolumes were not touched, so data and migrations stay" }'
}

# shellcheck disable=SC2046
restore_containers() {
  local report names
  for_each restore_tag "$tag_plan"
  if [ -n "$container_plan" ]; then
    change_containers stop $(select_planned 'stop|remove' 3)
    change_containers rm $(select_planned remove 3)
    change_containers start $(select_planned start 3)
    for_each deploy "$(list_deployments)"
    change_containers restart $(select_planned restart 3)
    halted=''
    names=$(printf '%s\n' "$container_plan" | awk -F "$tab" '$5 == "up" { printf "%s ", $3 }')
    [ -z "$names" ] || await_health "$(select_planned '.*' 7)" '' "$names" 240 || fail "after the restore, $health"
    report=$(verify_containers)
    printf '%s\n' "$report"
    case $newline$report in *"${newline}error"*) exit 0 ;; esac
  fi
  for_each redeploy "$redeployments"
}
