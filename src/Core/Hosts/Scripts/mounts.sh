# shellcheck shell=dash disable=SC2016
# Finds the mounts of a single file, as containers and sandboxed services have them. Such a mount does not follow a file that is replaced.

# Reads this process's mounts, an empty line, and those of all processes. A place is a device and a path from the root of its file system.
find_file_mount='
  function decode(text,  parts, count, i) {
    count = split(text, parts, /\\/)
    text = parts[1]
    for (i = 2; i <= count; i++) text = text escaped[substr(parts[i], 1, 3)] substr(parts[i], 4)
    return text == "/" ? "" : text
  }
  function locate(mount, name) { return source[mount] substr(name, length(point[mount]) + 1) }
  function is_file(place) { return (place in places) || (!has_root && substr(place, length(place) - length(path) + 1) == path) }
  BEGIN { path = ENVIRON["cavra_path"]; escaped["040"] = " "; escaped["011"] = "\t"; escaped["012"] = "\n"; escaped["134"] = "\\" }
  $0 == "" { is_foreign = 1; next }
  $1 in source { next }
  { parent[$1] = $2; source[$1] = $3 decode($4); point[$1] = decode($5) }
  !is_foreign && index(path "/", point[$1] "/") == 1 { places[locate($1, path)] = 1; has_root = 1 }
  END {
    for (id in parent) if (is_file(source[id]) || ((parent[id] in parent) && is_file(locate(parent[id], point[id])))) exit 0
    exit 1
  }'

# is_mounted RESOLVED_PATH: succeeds if the file is the source or the target of a mount in any process's namespace.
is_mounted() (
  set +f
  # With hidepid, any file may be. A program is still replaced, because it cannot be written while it runs.
  if [ ! -r /proc/1/mountinfo ] && [ ! -x "$1" ]; then exit 0; fi
  {
    cat /proc/self/mountinfo
    echo
    printf '%s\n' /proc/[0-9]*/mountinfo | xargs cat
  } 2>/dev/null | cavra_path=$1 LC_ALL=C awk "$find_file_mount"
)
