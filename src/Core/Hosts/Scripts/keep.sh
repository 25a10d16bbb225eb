# shellcheck shell=dash
# Keeps what a restore removes or overwrites, and logs each change so that the restore itself can be taken back.

changes='' kept_count=0

# attempt PATH COMMAND...
attempt() {
  local subject="$1"
  shift
  problem=$("$@" 2>&1) || fail "$subject was not restored: ${problem##*: }"
}

log_change() {
  local IFS="$tab"
  changes=$newline$*$changes
}

# The kept files expire separately, because the run's saved copies may be about to expire.
open_kept_directory() {
  kept=$base/kept-$run_key
  if [ ! -s "$kept/expires" ]; then
    attempt "$path" mkdir -p -- "$kept"
    now=$(date +%s)
    [ "$lifetime" != 0 ] || lifetime=604800
    set_expiry "$kept"
  fi
  while [ -e "$kept/$((kept_count += 1))" ]; do :; done
  kept=$kept/$kept_count
  attempt "$path" mkdir -- "$kept"
}

# keep_file replaced|overwritten: sets `kept` to the place of the described file's present version, or to -.
keep_file() {
  local name="${path##*/}"
  kept=-
  case $kind in absent | directory) return ;; esac
  open_kept_directory
  if ! link_kept_file "$1" "$kept/$name"; then
    # A large file must not fill the file system of the saved copies.
    if [ "$size" -gt "$max_bytes" ] || ! has_space "$kept" $((size * 2)); then
      kept=${path%/*}/.cavra-kept-$run_key-$kept_count
      attempt "$path" mkdir -- "$kept"
    fi
    link_kept_file "$1" "$kept/$name" || copy_kept_file "$kept/$name"
  fi
  kept=$kept/$name
  say note "kept the $1 version of $path as $kept"
}

# A link takes no space, and also receives what a program still writes to the file.
link_kept_file() {
  [ "$1 $kind $links" = 'replaced file 1' ] && ln -- "$path" "$2" 2>/dev/null
}

copy_kept_file() {
  staged=$1
  [ -r "$path" ] || [ "$kind" != file ] || chmod u+r -- "$path"
  attempt "$path" cp -a -- "$path" "$1"
  staged=''
}

# set_aside replaced|overwritten: call it before each change to the content at a path.
set_aside() {
  if [ -e "$record.partial" ] && [ ! -e "$record.arrived" ] && [ "$stamp" = "$after_stamp" ]; then
    [ "$1" = overwritten ] || { mark "$number.cleared"; attempt "$path" rm -f -- "$path"; }
    say note "discarded the step's partial $path, because the disk is full"
    return
  fi
  keep_file "$1"
  log_change "$1" "$path" "$kept" "$kind" "$mode" "$uid:$gid"
}

move_file() {
  # mv would enter a link to a directory.
  [ ! -L "$2" ] || attempt "$path" rm -f -- "$2"
  attempt "$path" mv -f -- "$1" "$2"
  log_change moved "$2" "$1"
}

# take_back CHANGE PATH SOURCE KIND MODE OWNER
take_back() {
  local allows_shared=''
  if [ "$1" = tree ]; then
    # The rest is a call, whose failure exits with 0.
    shift
    [ "$("$@"; echo complete)" = complete ] || exit 1
    return
  fi
  path=$2
  examine "$path"
  [ "$kind" != blocked ] || exit 1
  case $1 in
    marked) rm -f -- "$path" ;;
    moved) [ ! -e "$3" ] && mv -- "$path" "$3" ;;
    overwritten) keep_file "$1"; cat -- "$3" >"$path" && take_back attributes "$path" - "$4" "$5" "$6" ;;
    attributes) { [ "$uid:$gid" = "$6" ] || chown "$6" -- "$path"; } && { [ "$mode" = "$5" ] || chmod "0000$5" -- "$path"; } ;;
    replaced)
      keep_file "$1"
      rm -f -- "$path"
      case $4 in
        absent) ;;
        directory) mkdir -p -- "$path" && take_back attributes "$path" - "$4" "$5" "$6" ;;
        *) mv -- "$3" "$path" && say note "moved $3 back to $path" ;;
      esac
      ;;
  esac || exit 1
}
