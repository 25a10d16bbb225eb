# shellcheck shell=dash disable=SC2016
# Reads the state of Docker and of a Compose project. It changes nothing, and prints no environment value.
compose_program='docker compose' compose_options='' compose_variables='' compose_root='' docker_problem=''

# The fields of a container's line, with a dash for no value:
#   1 name, 2 ID, 3 project, 4 service, 5 status, 6 health, 7 start time, 8 image ID, 9 image name, 10 configuration hash, 11 exit code,
#   12 "oneoff", "transient" or "lasting", 13 volumes and 14 networks, each after a comma
container_format='{{$labels := .Config.Labels}}{{slice .Name 1}} {{.Id}} {{or (index $labels "com.docker.compose.project") "-"}}'
container_format=$container_format' {{or (index $labels "com.docker.compose.service") "-"}} {{.State.Status}}'
container_format=$container_format' {{with index .State "Health"}}{{.Status}}{{else}}-{{end}} {{.State.StartedAt}} {{.Image}} {{.Config.Image}}'
container_format=$container_format' {{or (index $labels "com.docker.compose.config-hash") "-"}} {{.State.ExitCode}}'
container_format=$container_format' {{if eq (or (index $labels "com.docker.compose.oneoff") "") "True"}}oneoff'
container_format=$container_format'{{else if or .HostConfig.AutoRemove (index $labels "com.docker.swarm.task.id")}}transient{{else}}lasting{{end}}'
container_format=$container_format' -{{range .Mounts}}{{if eq .Type "volume"}},{{.Name}}{{end}}{{end}}'
container_format=$container_format' -{{range $name, $_ := .NetworkSettings.Networks}},{{$name}}{{end}}'

awk_is_up='function is_up(status) { return status == "running" || status == "restarting" || status == "paused" }'

# Follows the keys of `docker compose config`, which indents each level by two spaces.
awk_follow_keys='
  function unquote(text) { gsub(/["\047]|:$/, "", text); return text }
  { depth = (match($0, /[^ ]/) - 1) / 2; key = unquote($1); value = unquote($2) }
  depth == 0 { section = key }
  depth == 1 { name = key; field = "" }
  depth == 2 { field = key }'

# Prints "FACT SERVICE VALUE" for what decides the effect of a command.
awk_list_facts='
  depth == 0 && key == "name" { project = value; print "project", "-", value }
  depth == 2 && section ~ /^(volumes|networks)$/ && key ~ /^(name|external)$/ { print section "." key, name, value }
  section != "services" { next }
  depth == 1 { print "service", name, "-"; image[name] = project "-" name }
  depth == 2 && key == "image" { image[name] = value; print "named", name, "-" }
  depth == 2 && key ~ /^(pull_policy|platform|scale)$/ { print key, name, value }
  depth == 2 && key ~ /^(build|provider|models)$/ { print key, name, "-" }
  depth == 2 && key ~ /^(network_mode|pid|ipc)$/ && value ~ /^service:/ { print "shares", name, substr(value, 9) }
  depth == 3 && field == "volumes_from" { sub(/:.*/, "", value); print "shares", name, value }
  depth == 3 && field == "deploy" && key == "replicas" { print "scale", name, value }
  depth == 3 && field == "networks" { print "network", name, key }
  depth == 3 && field == "depends_on" { dependency = key; print "needs", name, key }
  depth == 4 && field == "depends_on" && key value == "restarttrue" { print "follows", name, dependency }
  depth == 3 && field == "volumes" { is_volume = $3 == "volume" }
  depth == 4 && field == "volumes" && key == "source" && is_volume { print "volume", name, value }
  END { for (name in image) print "image", name, image[name] }'

# Fails with a `docker_problem` unless `docker` controls a Docker Engine on this host.
check_engine() {
  local endpoint="${DOCKER_HOST:-unix:}"
  docker_problem='the host has no docker'
  command -v docker >/dev/null || return 1
  docker_problem='docker is Podman on this host'
  if command -v podman >/dev/null && docker --version 2>&1 | grep -qi podman; then return 1; fi
  if [ -n "${DOCKER_CONTEXT-}" ] || grep -qs currentContext "${DOCKER_CONFIG:-${HOME-}/.docker}/config.json"; then
    endpoint=$(docker context inspect -f '{{.Endpoints.docker.Host}}')
  fi
  docker_problem='docker uses a remote engine'
  case $endpoint in unix:*) ;; *) return 1 ;; esac
}

# select_project WORDS: each word is NAME=VALUE or --OPTION=VALUE. Absolute paths start at `compose_root`.
select_project() {
  local word
  compose_options='' compose_variables=''
  for word in $1; do
    case $word in
      -*) case ${word#*=} in /*) word=${word%%=*}=$compose_root${word#*=} ;; esac; compose_options="$compose_options $word" ;;
      *=*) compose_variables="$compose_variables $word" ;;
    esac
  done
}

# A remote `include` would make Compose fetch from wherever the project's files say.
compose() {
  # shellcheck disable=SC2086
  env $compose_variables COMPOSE_EXPERIMENTAL_GIT_REMOTE=false COMPOSE_EXPERIMENTAL_OCI_REMOTE=false $compose_program $compose_options "$@"
}

# compose_rendered ARGUMENT...: takes the output of `config` as its input.
compose_rendered() {
  $compose_program --env-file /dev/null --profile '*' -f - "$@"
}

# call_directly COMMAND...: `docker compose` starts its plugin twice, which doubles the time of a read. This calls the plugin itself if docker
# is no wrapper script, and can find only the packaged one.
call_directly() {
  local directory found='' settings="${DOCKER_CONFIG:-${HOME-}/.docker}" compose_program='docker compose'
  for directory in "$settings" /usr/local/lib/docker /usr/local/libexec/docker /usr/lib/docker /usr/libexec/docker; do
    [ ! -e "$directory/cli-plugins/docker-compose" ] || found=$found$directory
  done
  case $(command -v docker):$found in
    /usr/*:/usr/lib/docker | /usr/*:/usr/libexec/docker)
      if [ "$(head -c 2 "$(command -v docker)")" != '#!' ] && ! grep -qs cliPluginsExtraDirs "$settings/config.json"; then
        compose_program=$found/cli-plugins/docker-compose
      fi
      ;;
  esac
  "$@"
}

# load_project [OPTION...]: sets `rendered`, which has secrets, and `facts` and `project`. If it fails, they stay as they are.
load_project() {
  local text
  text=$(call_directly compose "$@" config 2>/dev/null </dev/null) || return
  case $text in name:*) rendered=$text ;; *) return 1 ;; esac
  facts=$(printf '%s\n' "$rendered" | awk "$awk_follow_keys$awk_list_facts")
  project=${facts#project - }
  project=${project%%[[:space:]]*}
}

has_fact() {
  case "$facts " in *[[:space:]]"$*"[[:space:]]*) return 0 ;; esac
  return 1
}

# load_services SERVICE...: also loads the inactive profiles, if one of the services may be in them.
load_services() {
  local service
  for service; do
    has_fact service "$service" || { load_project --profile '*'; return 0; }
  done
}

# Succeeds with a `docker_problem` if a command can work although `load_project` has failed.
is_project_opaque() {
  docker_problem='the host has no Compose 2'
  docker compose version >/dev/null 2>&1 || return 0
  docker_problem='the project includes remote files'
  if compose config -q 2>&1 </dev/null | grep -q 'remote resource is disabled'; then return 0; fi
  docker_problem="Compose finds the project's containers, but not all of its files"
  case $1 in up | pull) compose config -q ;; *) compose ps -q ;; esac >/dev/null 2>&1 </dev/null
}

# read_containers [PROJECT]
read_containers() {
  local ids
  ids=$(docker ps -aq ${1:+--filter "label=com.docker.compose.project=$1"} 2>/dev/null) || return
  # A container can disappear in between.
  # shellcheck disable=SC2086
  [ -z "$ids" ] || docker container inspect -f "$container_format" $ids 2>/dev/null | LC_ALL=C sort | sed '/^$/d'
}

read_image_id() {
  docker image inspect -f '{{.Id}}' -- "$1" 2>/dev/null
}

# Reads earlier containers, a line "now", and the present ones. It judges those that have started in between, or that `names` lists.
awk_judge_health='
  function judge(verdict, text) { print ($1 in was_broken ? "note" : verdict), $1, text ($1 in was_broken ? ", as it was before" : "") }
  $0 == "now" { is_present = 1; next }
  !is_present { start[$2] = $7; was_up[$1] = is_up($5) }
  !is_present && (($5 == "running" && $6 == "unhealthy") || $5 == "restarting") { was_broken[$1] = 1 }
  !is_present || $12 == "oneoff" { next }
  names == "" ? start[$2] == $7 : !index(" " names " ", " " $1 " ") { next }
  $5 == "restarting" || ($5 == "running" && $6 != "healthy" && $7 > settled) {
    if (waited < 30) print "wait", $1, "is still starting"; else judge("bad", "keeps restarting")
    next
  }
  $5 == "running" && $6 == "starting" { print ($7 > overdue ? "wait" : "late"), $1, "is still starting" }
  $5 == "running" && $6 == "unhealthy" { judge("bad", "is unhealthy") }
  ($5 == "exited" || $5 == "dead") && ($11 != 0 || was_up[$1]) { judge("bad", "has exited with code " $11) }'

format_time() {
  date -u -d "@$1" +%Y-%m-%dT%H:%M:%S
}

has_verdict() {
  printf '%s\n' "$verdicts" | grep -qE "^($1) "
}

# await_health EARLIER_CONTAINERS PROJECT NAMES SECONDS: sets `health` to what is wrong. It returns 1 for a new failure, and 2 if a container
# has been starting for that long. A container without a health check must stay up for three seconds.
await_health() {
  local began now verdicts present
  began=$(date +%s)
  while :; do
    now=$(date +%s)
    present=$(read_containers "$2") || { health='Docker does not answer'; return 1; }
    verdicts=$(printf '%s\n' "$1" now "$present" | LC_ALL=C awk -v names="$3" -v waited=$((now - began)) \
      -v settled="$(format_time $((now - 3)))" -v overdue="$(format_time $((now - $4)))" "$awk_is_up$awk_judge_health")
    if has_verdict bad || ! has_verdict wait || [ $((now - began)) -ge "$4" ]; then break; fi
    sleep 1
  done
  health=$(printf '%s\n' "$verdicts" | sort | awk 'NF && ++count <= 10 { printf "%s%s", (count > 1 ? "; " : ""), substr($0, length($1) + 2) }')
  ! has_verdict bad || return 1
  ! has_verdict 'wait|late' || return 2
}
