# shellcheck shell=dash
# The inspection before an approval (ADR 47). It starts as the login user and changes nothing. InspectionScript sets `library`,
# and defines `ask_sudo`, `describe_change`, `check_change` and `read_scripts` with the functions here.

rules='' sudo_problem='' shells='' is_unlisted=''

last_line() {
  printf %s "${1##*"$newline"}" | tr -s '[:cntrl:]' ' ' | cut -c -300
}

# Asking for the list keeps a refused command out of the host's security log.
read_rules() {
  if [ -z "$rules" ] && ! rules=$(sudo -n -l 2>&1 </dev/null); then
    sudo_problem=$(last_line "${rules:-sudo fails}")
    has sudo || sudo_problem='sudo is not installed'
    case $rules in
      *'must have a tty'*) say terminal ;;
      # With listpw=always, only the list needs a password.
      *'password is required'*) if { sudo -n -v || sudo -n true; } >/dev/null 2>&1 </dev/null; then sudo_problem='' is_unlisted=yes; fi ;;
    esac
  fi
  [ -z "$sudo_problem" ]
}

# may_cover RULE_PATTERN PROGRAM
may_cover() {
  printf '%s,\n' "$rules" | grep -E "^ +\\(.*$1" | sed 's/([^)]*)//; s/$/,/' | grep -qF -e "${2##*/}" -e ' ALL' -e '*' -e '/,' -e '^'
}

# is_allowed ACCOUNT exact|program WORD...: sets `problem` if sudo would refuse.
is_allowed() {
  local account="$1" extent="$2" said
  shift 2
  read_rules || { problem=$sudo_problem; return 1; }
  [ -z "$is_unlisted" ] || return 0
  problem='no sudoers rule allows it'
  if [ "$extent" = program ]; then
    may_cover '' "$1" || return
  elif ! said=$(sudo -n -l -u "$account" -- "$@" 2>&1 </dev/null); then
    # The command may install the program first.
    case $said in *'not found'*) return 0 ;; *) return 1 ;; esac
  fi
  problem='sudo: a password is required'
  [ -z "$has_password" ] && [ "$me" != 0 ] || return 0
  case $rules in *'!authenticate'*) return 0 ;; esac
  may_cover NOPASSWD "$1" || sudo -n -v >/dev/null 2>&1 </dev/null
}

is_missing_user() {
  case $1 in '#'*) return 1 ;; esac
  if id -u -- "$1" >/dev/null 2>&1; then return 1; fi
  say nouser "$1"
}

# check_command POSITION ACCOUNT exact|program WORD...
check_command() {
  local position="$1"
  shift
  is_allowed "$@" || is_missing_user "$1" || say denied "$position" "$problem"
}

# run_as ACCOUNT PROGRAM: fails if the login user cannot start a shell as that user.
run_as() {
  local account="$1" settings="hints=$hints login_id=$me login_umask=$login_umask login_locale=$login_locale" program="$2"
  set -- "$method" -n -u "$account"
  if [ "$account" = "$login" ]; then
    set --
  elif [ "$method" = sudo ] && ! contains "$shells" "$account"; then
    is_allowed "$account" exact /bin/sh || return
    shells=$shells$newline$account
  fi
  printf '(\n%s\n%s\n%s\n) </dev/null\nexit 0\n' "$library" "$settings" "$program" | "$@" /bin/sh
}

# check_as ACCOUNT PROGRAM
check_as() {
  run_as "$@" || is_missing_user "$1" || say unavailable "$method allows $login no shell as $1"
}

# The request is "diff", "scripts", or the hints for `check`.
main() {
  case $CAVRA_CHANGE in *[!a-z0-9,]*) fail 'the request is invalid' ;; esac
  hints=$CAVRA_CHANGE login_umask=$(umask) login_locale=C
  case $host_locale in *[Uu][Tt][Ff]*) login_locale=C.UTF-8 ;; esac
  case $has_password/$(command -v sudo) in /* | */cavra-sudo.* | yes/) ;; *) fail 'no directory can hold the helper that gives sudo its password' ;; esac
  if [ "$hints" = scripts ]; then
    read_scripts
    return
  fi
  [ "$hints" = diff ] || ask_sudo
  describe_change
  [ "$hints" = diff ] || check_change
}
