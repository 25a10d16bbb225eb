# shellcheck shell=dash disable=SC2016
# Saves and records the containers of a step (ADR 49). A target is "container NAME", "compose WORD... in DIRECTORY",
# or "images" for a prune after those.

# in_project TARGET COMMAND...: the project must not see the variables that files.sh sets.
in_project() (
  directory=${1#* in }
  unset TZ LC_ALL
  case $directory in '~' | '~'/*) directory=$HOME${directory#?} ;; esac
  cd -- "$directory" 2>/dev/null || exit
  select_project "${1%% in *}"
  shift
  "$@"
)

find_build() {
  local service image
  printf '%s\n' "$facts" | sed -n 's/^image //p' | while read -r service image; do
    has_fact build "$service" || continue
    if has_fact pull_policy "$service" build || ! read_image_id "$image" >/dev/null; then echo "Compose builds the image of $service"; fi
  done
}

# A new container would get new, empty volumes.
find_anonymous_volume() {
  read_containers "$project" | awk '$12 != "oneoff" {
    for (i = split($13, names, ","); i; i--) if (length(names[i]) == 64 && names[i] !~ /[^0-9a-f]/) print $1 " has data in an anonymous volume"
  }'
}

find_orphan() {
  local service
  for service in $(read_containers "$project" | cut -d ' ' -f 4); do
    load_services "$service"
    has_fact service "$service" || echo "the project's files no longer define $service"
  done
}

# find_project_obstacle VERB [orphans]: an invalid project is no obstacle, because a queued edit may repair it.
find_project_obstacle() {
  if ! load_project; then
    ! is_project_opaque "$1" || echo "$docker_problem"
  elif has_fact provider || has_fact models; then
    echo 'a plugin provides one of the services'
  else
    case $1 in up) find_build ;; down) find_anonymous_volume ;; esac
    [ "${is_check-}${2-}" != yesorphans ] || find_orphan
  fi
}

# container_item TARGET VERB [orphans]
container_item() {
  local target="$1" obstacle=''
  hints=${hints#*,}
  check_engine || refuse "$docker_problem"
  shift
  case $target in
    compose*)
      anchor "${target#* in }"
      target="${target%% in *} in $anchored"
      [ "$1" = pull ] || obstacle=$(in_project "$target" find_project_obstacle "$@" | head -n 1)
      ;;
    container*)
      case $1/$(docker container inspect -f "$container_format" -- "${target#* }" 2>/dev/null) in
        stop/*' transient '* | stop/*' oneoff '*) obstacle="${target#* } may be removed when it stops" ;;
      esac
      ;;
  esac
  [ -z "$obstacle" ] || refuse "$obstacle"
  if [ -n "${is_check-}" ]; then
    [ -w /var/run/docker.sock ] || docker version >/dev/null 2>&1 || refuse 'Docker does not answer this user'
    return
  fi
  step_name=${step_name:-step.containers}
  [ -e "$entry/targets" ] || write_engine_state before
  if [ "$target" = images ]; then
    awk '$3 != "-" { print $8 }' "$entry/containers.before" | keep_images
    return 0
  fi
  say "$target" "$1" >>"$entry/targets" || fail "too little space in $base"
}

# write_engine_state before|after
write_engine_state() {
  read_containers >"$entry/containers.$1" || fail 'Docker does not answer this user'
  docker images --no-trunc --format '{{.Repository}}:{{.Tag}} {{.ID}}' >"$entry/tags.$1" || fail 'Docker does not answer this user'
}

# record_changes TARGET FIELD VALUE: prints "TARGET NAME BEFORE AFTER REPLICAS" for each changed container that has the value in that field.
record_changes() {
  cavra_target=$1 awk -v OFS="$tab" -v field="$2" -v value="$3" "$awk_is_up"'
    $field "" != value "" || (field == 3 && $12 == "oneoff") { next }
    { names[$1] = $4; state = $2 " " is_up($5) " " $7 }
    FILENAME == ARGV[1] { before[$1] = $0; old[$1] = state; replicas[$4]++; next }
    { after[$1] = $0; new[$1] = state }
    END {
      for (name in names) if (old[name] != new[name])
        print ENVIRON["cavra_target"], name, (name in before ? before[name] : "-"), (name in after ? after[name] : "-"), replicas[names[name]] + 0
    }' "$entry/containers.before" "$entry/containers.after"
}

# Prints "IMAGE EARLIER_ID LATER_ID" for each of the project's tags that has moved.
record_tags() {
  printf '%s\n' "$facts" | awk '
    NF == 3 && $1 == "image" { sub(/^docker\.io\//, "", $3); sub(/^library\//, "", $3); used[$3] = used[$3 ":latest"] = 1 }
    NF == 2 && ($1 in used) { if (!($1 in old) && FILENAME ~ /before$/) old[$1] = $2; else if (($1 in old) && old[$1] != $2) print $1, old[$1], $2 }
  ' - "$entry/tags.before" "$entry/tags.after"
}

# is_release TARGET: succeeds for an `up`, and for a start or restart that applies files which the run has changed.
is_release() {
  local number=0
  if grep -qxF "$1${tab}up" "$entry/targets"; then return; fi
  grep -qxF -e "$1${tab}start" -e "$1${tab}restart" "$entry/targets" || return
  while [ $((number += 1)) -lt "${entry##*/}" ]; do
    [ -e "${entry%/*}/$number/intact" ] || return 0
  done
  [ -z "$is_intact" ]
}

record_project() {
  load_project --profile '*' || load_project || return
  record_changes "$1" 3 "$project" >>"$entry/containers" && record_tags >>"$entry/tags" || return
  if is_release "$1"; then echo "$project" >>"$entry/released"; fi
}

record_container() {
  local found
  found=$(docker container inspect -f '{{.Id}}{{.Name}}' -- "${1#* }" 2>/dev/null)
  record_changes "$1" 2 "${found%%/*}" >>"$entry/containers" || return
  if [ -n "$found" ] && is_release "$1"; then say - "${found#*/}" >>"$entry/released"; fi
}

# Without a readable project, any changed container may be the step's.
is_engine_unchanged() {
  [ "$(cut -d ' ' -f 2,5,7 "$entry/containers.before")" = "$(cut -d ' ' -f 2,5,7 "$entry/containers.after")" ]
}

record_target() {
  case $1 in
    compose*) in_project "$1" record_project "$1" ;;
    *) record_container "$1" ;;
  esac || is_engine_unchanged || fail "cannot read the state of $1"
}

# Reads image IDs. A tag protects an image from `docker image prune`. The run's file `images` lists the tags, which expire with it.
keep_images() {
  local id tag
  sort -u | while read -r id; do
    tag=cavra-saved:$(printf '%.12s-%.100s' "${id#*:}" "${entry#"${entry%/*/*}"/}" | tr -c 'A-Za-z0-9.-' -)
    echo "$tag" >>"${entry%/*}/images" && docker tag "$id" "$tag" 2>/dev/null
  done
}

record_containers() {
  write_engine_state after
  mark containers
  mark tags
  for_each record_target "$(cut -f 1 "$entry/targets" | sort -u)"
  if [ ! -s "$entry/containers" ] && [ ! -s "$entry/tags" ]; then
    rm -f -- "$entry/targets"
  elif grep -qE "$tab(up|pull|down)\$" "$entry/targets"; then
    { cut -f 3 "$entry/containers" | cut -s -d ' ' -f 8; cut -d ' ' -f 2 "$entry/tags"; } | keep_images
  fi
}

# check_release PROJECT, or check_release - CONTAINER
check_release() {
  await_health "$(cat -- "$entry/containers.before")" "${1#-}" "${2-}" "$health_timeout"
  case $? in 1) say unhealthy "$health" ;; 2) say starting "$health" ;; esac
}
