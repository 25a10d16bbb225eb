# shellcheck shell=dash disable=SC2016
# The probe of a Compose command. Its functions take the words for select_project, the verb and the verb's arguments.
#
# list_compose prints "fact" lines, from which ComposePreviewer makes the list. $approved has its requests, one on each line:
#   file PATH CONTENT   A queued edit, in Base64. A dash as the content removes the file.
#   pulls               The command pulls every image, so `project` resolves them while it reads the rest.
#   project SERVICE...  The project with these services, its containers, and the host's images
#   resolve IMAGE...    The digests that the registries have
#   diff ID             The files that a container has written outside its mounts
#
# An approved key is "ACTION SERVICE IMAGE VERSION PLATFORM" or "ACTION -". VERSION is an image ID, or a registry's digest after an @.

say_facts() {
  awk -v prefix="${1:+$1 }" 'NF { print "fact\t" prefix $0 }'
}

# mirror_directory PATH: gives `compose_root` a directory of links to the entries of the real one.
mirror_directory() {
  local entry target copy="$compose_root$1"
  if [ -d "$copy" ] && [ ! -L "$copy" ]; then return; fi
  rm -f -- "$copy" && mkdir -- "$copy" || return
  set +f
  set -- "$1"/* "$1"/.[!.]*
  set -f
  ln -s -- "$@" "$copy/" || return
  # A link can lead to an edited file.
  for entry; do
    [ -L "$entry" ] || continue
    target=$(readlink -- "$entry")
    case $target in /*) target=$compose_root$target ;; esac
    ln -sfn -- "$target" "$compose_root$entry"
  done
}

# Compose reads queued edits from a mirror of the file system in memory, because they can contain secrets.
mirror_file() {
  local path rest directory=''
  path=$(printf %s "$1" | base64 -d) || return
  case $path/ in [!/]* | */../* | */./* | *//*) return 1 ;; esac
  if [ -z "$compose_root" ]; then
    mirror=$(mktemp -d /dev/shm/cavra-compose.XXXXXXXXXX) || return
    trap 'rm -rf -- "$mirror"' EXIT
    trap 'exit 143' HUP INT PIPE TERM
    compose_root=$mirror/root
  fi
  rest=${path#/}
  while [ "$directory" != "$path" ]; do
    mirror_directory "$directory" || return
    directory=$directory/${rest%%/*} rest=${rest#*/}
  done
  rm -f -- "$compose_root$path" || return
  [ "${2-}" = - ] || printf %s "${2-}" | base64 -d >"$compose_root$path"
}

remove_root() {
  sed "s|${compose_root:-^}||g"
}

# An error in an environment file quotes its line.
read_config_error() {
  compose config -q "$@" 2>&1 </dev/null | grep -v level=warning | remove_root | tr '\n' ' ' | sed 's/\(failed to read .*: line [0-9]*\):.*/\1/; s/ *$//'
}

# A message that is the same without the project's variables shows none of their values.
say_config_error() {
  local message
  message=$(read_config_error)
  case $message in
    'failed to read '*': line '* | "couldn't find env file"*) [ -n "$compose_root" ] || { say fact "invalid - $message"; return; } ;;
  esac
  compose_options="$(printf '%s\n' "$compose_options" | sed 's/ --env-file=[^ ]*//g') --env-file=/dev/null"
  if [ "$message" != "$(read_config_error)" ] || find "${mirror:-/dev/null}" -type f -exec grep -lE 'include|\\([xuU]|$)' {} + | grep -q .; then
    message=$(read_config_error --no-interpolate)
  fi
  say fact "invalid - ${message:-Compose rejects the project, with a message that may show a private value. To read it, submit any edits alone and run docker compose config -q}"
}

# Compose hashes a service after it has read its environment files, and replaced the services that it shares with by their containers.
list_hashes() {
  printf '%s\n' "$containers" project "$rendered" | remove_root | awk '
    !is_project { is_project = $0 == "project"; if ($12 != "oneoff" && !($4 in id)) id[$4] = $2; next }'"$awk_follow_keys"'
    { split(value, parts, ":") }
    depth == 2 && key ~ /^(network_mode|pid|ipc)$/ && parts[1] == "service" && (parts[2] in id) { $0 = "    " key ": container:" id[parts[2]] }
    depth == 3 && field == "volumes_from" && parts[1] == "container" { $0 = "      - " parts[2] }
    depth == 3 && field == "volumes_from" && (parts[1] in id) { $0 = "      - " id[parts[1]] }
    { print }' | call_directly compose_rendered config --no-consistency --no-normalize --hash '*'
}

# in_parallel FUNCTION COMMAND...: the pipe keeps their outputs apart.
in_parallel() {
  "$1" | { shift; "$@" </dev/null && cat; }
}

say_project() {
  check_engine || { say unavailable "$docker_problem"; return; }
  in_parallel say_images say_services "$@"
}

say_images() {
  docker images -a --digests --no-trunc --format '{{.ID}} {{.Repository}} {{.Tag}} {{.Digest}}' | say_facts local
}

say_services() {
  cd -- "$compose_root$PWD" || return
  select_project "$words"
  if ! load_project; then
    if is_project_opaque "$verb"; then say unavailable "$docker_problem"; else say_config_error; fi
    return
  fi
  printf '%s\n' "$facts" | awk '$1 == "service" { print "fact\tactive", $2, "-" }'
  in_parallel say_pulled_digests say_state "$@"
}

say_pulled_digests() {
  [ -n "$pulls" ] || return 0
  # shellcheck disable=SC2046
  set -- $(printf '%s\n' "$facts" | awk '
    $1 == "build" || $1 == "pull_policy" { skipped[$2] = 1 }
    $1 == "image" && !($2 in skipped) && $3 ~ /^[A-Za-z0-9._:\/@-]+$/ && !seen[$3]++ { print $3 }')
  [ $# = 0 ] || say_digests "$@"
}

say_state() {
  local containers
  containers=$(read_containers "$project") || { say unavailable 'Docker does not answer this user'; return; }
  # shellcheck disable=SC2046
  load_services "$@" $(printf '%s\n' "$containers" | cut -d ' ' -f 4)
  printf '%s\n' "$facts" | say_facts
  printf '%s\n' "$rendered" | awk "$awk_follow_keys"'
    depth > 2 && field ~ /^(pre_start|volumes)$/ && /^ *(- )?(image: |type: image$)/ { print "fact\textra_image", name, "-" }'
  printf '%s\n' "$containers" | say_facts container
  ! has_fact volumes.name || docker volume ls -q | say_facts 'stored -'
  ! has_fact needs || call_directly compose version --short | say_facts 'version -'
  list_hashes | say_facts hash
}

# One missing image makes Compose fail for all of them. Any other answer, such as the unchanged name from Compose 2.26, gives no fact.
say_digests() {
  local answer image
  if answer=$(printf '%s\n' "$@" | awk 'BEGIN { print "name: images\nservices:" } { print "  s" NR ": {image: \"" $0 "\"}" }' |
    call_directly compose_rendered config --resolve-image-digests 2>&1); then
    printf '%s\n' "$answer" | awk -v names="$*" "$awk_follow_keys"'
      key == "image" && value ~ /@sha(256|512):[0-9a-f]+$/ {
        split(names, images, " "); sub(/.*@/, "", value); print "fact\tdigest", images[substr(name, 2) + 0], value
      }'
  elif [ "${answer#*unknown flag}" != "$answer" ]; then
    return 0
  elif [ $# = 1 ]; then
    say fact "missing $1 $(printf %s "$answer" | tr '\n' ' ')"
  else
    for image; do say_digests "$image"; done
  fi
}

# Directories and mount points also count as changes.
say_written_files() {
  local changes
  changes=$(docker diff -- "$1") && [ -n "$changes" ] || return 0
  { docker container inspect -f '{{range .Mounts}}M {{println .Destination}}{{end}}' -- "$1"; printf '%s\n' "$changes"; } | LC_ALL=C sort -k 2 | awk -v id="$1" '
    { path = substr($0, 3); paths[NR] = path }
    !/^[AC] / { skipped[path] = 1 }
    { sub(/\/[^\/]*$/, "", path); skipped[path] = 1 }
    END {
      for (i = 1; i <= NR; i++) if (!(paths[i] in skipped) && ++count <= 5) sample = sample (count > 1 ? ", " : "") paths[i]
      if (count) print "fact\twritten", id, sample (count > 5 ? " and " count - 5 " more" : "")
    }'
}

list_compose() {
  set -f
  words=$1 verb=$2 pulls=''
  printf '%s\n' "$approved" | {
    while read -r request operands; do
      # shellcheck disable=SC2086
      case $request in
        file) mirror_file $operands || exit ;;
        pulls) pulls=yes ;;
        project) say_project $operands || exit ;;
        resolve) case $operands in *[!A-Za-z0-9\ ._:/@-]*) exit 1 ;; esac; say_digests $operands ;;
        diff) say_written_files "$operands" ;;
      esac </dev/null
    done
  }
}

stop_unapproved() {
  echo "cavra: No container was changed, because $1. Run the command again for a new approval, or use cavra do --no-diff." >&2
  return 1
}

# has_version IMAGE VERSION
has_version() {
  case $(docker image inspect -f ' {{.Id}}{{range .RepoDigests}} {{.}}{{end}}' -- "$1" 2>/dev/null) in *"$2"*) return 0 ;; esac
  return 1
}

# each_approved FUNCTION: calls it with each approved SERVICE IMAGE VERSION, until it fails.
each_approved() {
  printf '%s\n' "$approved" | while read -r _ service image version _; do
    [ -z "$version" ] || "$1" "$service" "$image" "$version" </dev/null || exit
  done
}

verify_name() {
  load_services "$1"
  has_fact image "$1" "$2" || stop_unapproved "$1 does not use the approved image $2"
}

verify_version() {
  has_version "$2" "$3" || stop_unapproved "$2 is no longer the approved image"
}

say_if_pulled() {
  case $3 in @*) ;; *) return 0 ;; esac
  if [ "$pull_option" = always ] || ! has_version "$2" "$3"; then echo "$1"; fi
}

# `up` would pull and replace containers in one go, which leaves no time to verify the images.
pull_before_up() {
  local services policy=''
  services=$(each_approved say_if_pulled)
  if [ -n "$services" ] && has_fact pull_policy && compose pull --help | grep -q -e --policy; then policy=--policy=always; fi
  # shellcheck disable=SC2086
  [ -z "$services" ] || { compose pull -q $policy $services && each_approved verify_version; }
}

verify_local_version() {
  case $3 in @*) ;; *) verify_version "$@" ;; esac
}

limit_compose() {
  local before
  set -f
  select_project "$1"
  # The command's own shell has set the variables.
  compose_variables=''
  shift
  load_project || { compose config -q; return 1; }
  each_approved verify_name || return
  if [ "$1" = pull ]; then
    compose "$@" && each_approved verify_version
    return
  fi
  pull_option=$(printf '%s\n' "$*" | sed -n 's/.* --pull[ =]\([a-z_]*\).*/\1/p')
  each_approved verify_local_version && pull_before_up || return
  # A second pull could replace a verified image. Compose still fetches those that are not listed, such as a hook's.
  [ "$pull_option" = never ] || set -- "$@" --pull missing
  before=$(read_containers "$project")
  compose "$@" --no-build || return
  await_health "$before" "$project" '' "$health_timeout"
  set -- $?
  [ -z "$health" ] || echo "cavra: $health" >&2
  [ "$1" != 1 ]
}
