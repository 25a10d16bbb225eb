# shellcheck shell=dash disable=SC2016
# Lists what `docker volume rm` and `docker OBJECT prune` delete.

# say_objects KIND: reads "KEY NAME" lines.
say_objects() {
  awk -v kind="$1" 'NF { print "entry\t" $1 "\t0\t" kind "\t" substr($0, length($1) + 2) }'
}

say_volumes() {
  [ $# != 0 ] || return 0
  docker volume inspect -f '{{.Name}} {{.Name}}' -- "$@" | say_objects volume
  say note "Deleting a volume destroys its data."
}

list_docker_volumes() {
  check_engine && docker version >/dev/null || return
  say_volumes "$@"
}

# select_unused FIELD: prints the input lines whose first word is in that field of no remaining container.
select_unused() {
  { printf '%s\n' "$remaining" objects; cat; } | awk -v field="$1" '
    is_object { if (!($1 in used)) print; next }
    { is_object = $0 == "objects"; for (i = split($field, names, ","); i; i--) used[names[i]] = 1 }'
}

list_pruned_volumes() {
  local filter='' volumes used
  # From API 1.42, named volumes are pruned only on request.
  if [ "${api#1.}" -ge 42 ] && [ "$1" != all ]; then filter=label=com.docker.volume.anonymous; fi
  volumes=$(docker volume ls -q --filter driver=local ${filter:+--filter "$filter"}) || return
  # shellcheck disable=SC2046
  say_volumes $(printf '%s\n' "$volumes" | select_unused 13)
  used=$(docker volume ls -q --filter dangling=false ${filter:+--filter "$filter"} | head -n 50 | xargs)
  [ -z "$used" ] || say note "These volumes stay only while a container uses them: $used"
}

list_pruned_images() {
  local filter=dangling=true images
  [ "$1" != all ] || filter=''
  images=$(docker images --no-trunc ${filter:+--filter "$filter"} --format '{{.ID}} {{.Repository}}:{{.Tag}} ({{slice .ID 7 19}})' | select_unused 8)
  printf '%s\n' "$images" | say_objects image
  case $images in *' cavra-saved:'*) say note 'Without the cavra-saved images, earlier deployments cannot be undone.' ;; esac
}

# list_docker_prune KIND...: containers come first, because their removal leaves other objects unused.
list_docker_prune() {
  local kind running
  check_engine && remaining=$(read_containers) && api=$(docker version -f '{{.Client.APIVersion}}') || return
  running=$(printf '%s\n' "$remaining" | awk "$awk_is_up"' is_up($5)')
  for kind; do
    case $kind in
      container)
        printf '%s\n' "$remaining" | awk "$awk_is_up"' NF && !is_up($5) { print $2, $1 }' | say_objects container
        remaining=$running
        ;;
      volume | all-volume) list_pruned_volumes "${kind%-*}" || return ;;
      image | all-image) list_pruned_images "${kind%-*}" ;;
      network) docker network ls --filter type=custom --format '{{.Name}} {{.Name}}' | (remaining=$running; select_unused 14) | say_objects network ;;
      cache) say note 'The build cache is deleted too.' ;;
      filter) say note "The command's filter may spare some of these." ;;
    esac
  done
}
