# shellcheck shell=dash disable=SC2016
# Judges a release whose rollback nobody requested (ADR 49). It changes nothing. HealthReport describes the verdicts.

# Further fields of a container's line: 15 restarts, 16 creation time, and then the writable mounts.
release_format=$container_format' {{.RestartCount}} {{.Created}}'
release_format=$release_format'{{range .Mounts}}{{if and .RW (ne .Type "tmpfs")}} {{json .Destination}}{{end}}{{end}}'

# Reads earlier containers, oldest first, a line "now", and the present ones. It judges those that have started in between.
awk_judge_release='
  function judge(verdict, text) { print verdict, $1, text }
  function has_data(  i) { for (i = 17; i <= NF; i++) if ($i !~ /\.sock"$|^"\/etc\/(localtime|timezone)"$/) return 1; return 0 }
  function judge_stopped(text) {
    if ($1 in ran) judge("down", text)
    else if ($1 in failed) judge("note", text ", as it did before")
    else judge("failed", text)
  }
  $0 == "now" { is_present = 1; next }
  !is_present {
    start[$2] = $7
    if (!($1 in image)) image[$1] = $8
    if ($5 == "running") ran[$1] = $6
    else if ($5 == "restarting" || $11 != 0) failed[$1] = 1
    next
  }
  !NF || $12 == "oneoff" || start[$2] == $7 { next }
  $5 == "created" { judge(($1 in ran) ? "down" : "unstarted", "was not started"); next }
  $5 == "exited" || $5 == "dead" { if ($11 != 0 || ($1 in ran)) judge_stopped("has exited with code " $11); next }
  { is_young = $6 != "healthy" && $7 > settled; has_had_time = is_last || waited >= 30 || (!($2 in start) && $16 < half_minute) }
  has_had_time && ($5 == "restarting" || (is_young && $15)) { judge_stopped("keeps restarting"); next }
  { judge(($1 in ran) ? "running" : "started", "runs") }
  has_data() && !($1 in image) { judge("created", "has writable data") }
  has_data() && ($1 in image) && image[$1] != $8 { judge("upgraded", "has writable data") }
  $5 == "restarting" || is_young || ($15 && $6 != "healthy" && $7 > half_minute) || $6 == "starting" {
    judge((is_last || $7 <= overdue) ? "late" : "wait", "is still starting")
    next
  }
  $6 != "unhealthy" { next }
  ($1 in ran) && ran[$1] == "unhealthy" { judge("note", "is unhealthy, as it was before"); next }
  { judge((!is_last && $7 > grace) ? "grace" : "unhealthy", "is unhealthy") }'

# judge_release EARLIER_CONTAINERS SECONDS COMMAND...: sets `verdicts` for the containers that the command lists, once they have settled.
judge_release() {
  local earlier="$1" timeout="$2" container_format="$release_format" began now present has_warned=''
  shift 2
  began=$(date +%s)
  while :; do
    now=$(date +%s)
    present=$("$@") || return
    verdicts=$(printf '%s\n' "$earlier" now "$present" | LC_ALL=C awk -v waited=$((now - began)) -v is_last=$((now - began >= timeout)) \
      -v settled="$(format_time $((now - 3)))" -v half_minute="$(format_time $((now - 30)))" \
      -v grace="$(format_time $((now - health_grace)))" -v overdue="$(format_time $((now - timeout)))" "$awk_judge_release")
    has_verdict 'wait|grace' || return 0
    # An upgraded container that keeps running prevents the rollback, so its fate must be known.
    if has_verdict down && ! has_verdict upgraded; then return 0; fi
    if [ -z "$has_warned" ] && has_verdict grace; then
      echo "cavra: $(describe_verdicts grace). Waiting until $health_grace s after its start" >&2
      has_warned=yes
    fi
    sleep 1
  done
}

describe_verdicts() {
  printf '%s\n' "$verdicts" | grep -E "^($1) " | awk 'NR <= 10 { printf "%s%s", (NR > 1 ? "; " : ""), substr($0, length($1) + 2) }'
}

# Takes the place of await_health after `up`. A failed container that was not running may be a one-shot job, so the command goes on.
await_release() {
  local verdicts
  judge_release "$1" "$4" read_containers "$2" || { health='Docker does not answer'; return 1; }
  health=$(describe_verdicts 'down|unhealthy|failed|late|note')
  ! has_verdict 'down|unhealthy'
}

# Prints the present state of the containers that the entry has changed.
read_changed_containers() {
  local present
  present=$(read_containers) || return
  printf '%s\n' "$present" | awk -F "$tab" 'NF > 1 { changed[$2] = 1; next } substr($0, 1, index($0, " ") - 1) in changed' "$entry/containers" -
}

# A start or restart that applies no files is not a release, so only its own health request can fail it.
say_container_health() {
  local verdicts timeout=0 shown='running|started'
  if [ -e "$entry/released" ]; then timeout=$health_timeout shown='[a-z]+'; fi
  judge_release "$(read_history containers.before)" "$timeout" read_changed_containers || fail 'Docker does not answer'
  printf '%s\n' "$verdicts" | sed -En "s/^($shown) /health$tab\\1$tab/p"
}
