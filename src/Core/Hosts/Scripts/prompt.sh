# shellcheck shell=bash disable=SC2016,SC2030,SC2031
# Runs in the shell of a line of `cavra shell`, which is sh only on a host without bash (ADR 48). ShellCaptureScript describes the snapshots.
unset cavra_hooks
cavra_sudo_path=''
case ${PATH%%:*} in */cavra-sudo.*) cavra_sudo_path=${PATH%%:*}: PATH=${PATH#*:} ;; esac

# Like LoginProfileScript, except that a broken profile does not stop the line.
cavra_read_profile() {
  case ${SHELL-} in */bash | */zsh | */ksh | */fish) cavra_shell=$SHELL ;; *) cavra_shell=/bin/sh ;; esac
  cavra_profile=$(
    cd 2>/dev/null || :
    { "$cavra_shell" -l -c "/bin/sh -c 'unset PWD OLDPWD SHLVL IFS TMOUT _; exec >&9; export -p; echo : $cavra_nonce'" \
      9>&1 </dev/null >/dev/null 2>&1 & } |
      while IFS= read -r cavra_line; do printf '%s\n' "$cavra_line"; [ "$cavra_line" != ": $cavra_nonce" ] || break; done
  )
  case $cavra_profile in *"$cavra_nonce") return 0 ;; esac
  cavra_profile=''
  echo 'cavra: the login profile exits or replaces the shell, so its variables are not set' >&2
}

# cavra_import NAME export|:
cavra_import() {
  cavra_value=$(eval "$cavra_profile"; eval "printf %s \"\${$1+=\$$1}\"")
  [ -z "$cavra_value" ] || eval "$1=\${cavra_value#=}; $2 $1"
}

# cavra_enter DIRECTORY DESTINATION: a shell can leave a directory that has been removed.
cavra_enter() {
  ! cd "$1" 2>/dev/null || return 0
  cd "$2" || exit
  OLDPWD=$1 cavra_previous=0
  cavra_begin
  cavra_end
}

cavra_put() {
  command printf '%s\000' "$@"
}

# cavra_put_list NAME ITEM...
cavra_put_list() {
  [ $# -gt 1 ] || return 0
  cavra_put "$1" -a $(($# - 1))
  shift
  cavra_index=0
  for _ do cavra_put $cavra_index; cavra_index=$((cavra_index + 1)); done
  cavra_put "$@"
}

cavra_put_variable() {
  case $1 in '' | [0-9]* | *[!A-Za-z0-9_]* | cavra_*) return ;; esac
  if [ -z "$BASH_VERSION" ]; then
    case $(export -p) in *"export $1="*) cavra_kind=-x ;; *) cavra_kind=-- ;; esac
    eval "[ -z \"\${$1+set}\" ] || cavra_put $1 $cavra_kind 1 0 \"\$$1\""
    return
  fi
  cavra_kind=$(declare -p "$1") || return
  cavra_kind=${cavra_kind#declare }
  cavra_kind=${cavra_kind%% *}
  case $cavra_kind in
    *[An]*) cavra_put "$1" "$cavra_kind" 0 ;;
    *) eval "cavra_put $1 $cavra_kind \"\${#$1[@]}\" \"\${!$1[@]}\" \"\${$1[@]}\"" ;;
  esac
}

# cavra_put_settings FLAGS TRAPS
# shellcheck disable=SC2046,SC2086
cavra_put_settings() {
  IFS=' :
'
  cavra_put '(umask)' -- 1 0 "$(umask)"
  for cavra_name in aallexport Cnoclobber eerrexit fnoglob kkeyword Pphysical xxtrace; do
    case $1 in *"${cavra_name%"${cavra_name#?}"}"*) cavra_put "(set -o ${cavra_name#?})" -- 1 0 on ;; esac
  done
  case $1 in *u*) ;; *) cavra_put '(set +o nounset)' -- 1 0 on ;; esac
  false | true || cavra_put '(set -o pipefail)' -- 1 0 on
  [ -n "$BASH_VERSION" ] || return 0
  for cavra_name in $BASHOPTS; do cavra_put "(shopt -s $cavra_name)" -- 1 0 on; done
  eval 'cavra_put_list "(stack)" "${DIRSTACK[@]:1}"'
  cavra_put_list '(functions)' $(compgen -A function -X 'cavra_*')
  cavra_put_list '(dropped)' $(compgen -a -P alias=) $2
}

# The subshell keeps the line's state. Output that has been redirected to a file must not receive the values.
cavra_save() (
  cavra_flags=$-
  set +aeuvx -f
  [ -n "$cavra_saves" ] && [ ! -f /dev/fd/1 ] || exit 0
  case $PATH in *"$cavra_sudo_path"*) PATH=${PATH%%"$cavra_sudo_path"*}${PATH#*"$cavra_sudo_path"} ;; esac
  cavra_put '' "$cavra_nonce-state"
  [ -z "$1" ] || cavra_put '(exit)' -- 1 0 yes
  {
    command printf '%s\n' "$cavra_saves"
    case $cavra_saves in *'*'*) compgen -v || set ;; esac
  } | while IFS= command read -r cavra_name; do cavra_put_variable "${cavra_name%%=*}"; done
  cavra_put_settings "$cavra_flags" "$cavra_traps"
  cavra_put "$cavra_nonce-done"
)

cavra_begin() {
  PATH=$cavra_sudo_path${PATH-}
  cavra_save '' || :
  trap '{ cavra_save exited || :; } 2>/dev/null' EXIT
  return "$cavra_previous"
}

# A sourced file can have replaced the trap.
cavra_end() {
  cavra_status=$? cavra_traps=''
  case $cavra_saves in *'*'*)
    for cavra_name in EXIT HUP INT TERM; do
      case $(trap -p $cavra_name) in '' | *cavra_save*) ;; *) cavra_traps="$cavra_traps trap=$cavra_name" ;; esac
    done
  esac
  trap '{ cavra_save "" || :; } 2>/dev/null' EXIT
  exit "$cavra_status"
}
