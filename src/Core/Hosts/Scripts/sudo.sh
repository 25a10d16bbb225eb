# shellcheck shell=sh
# Functions that start a command through sudo or sudo-rs on a host. They recognize a refusal without knowing the host's language, and they leave
# the command's environment as it is. The caller sets cavra_account, cavra_keep (an option or empty) and, if there is one, cavra_password, and
# defines cavra_enter, which changes to the command's folder.
#
# Login certificates contain a hash of this code without its comment lines. See CertificateScriptBuilder before you change it.

# No process can change to this folder. With it, sudo-rs makes all its checks and then stops with a message that names the folder.
cavra_nowhere=/dev/null/cavra-probe
cavra_mode=plain cavra_report='' cavra_servers=''

cavra_is_rs() {
  case $(sudo -V 2>&1 </dev/null) in sudo-rs*) return 0 ;; esac
  return 1
}

# Up to 0.2.12, sudo-rs may stop at the impossible folder before it asks for the password.
cavra_is_old_rs() {
  case $(sudo -V 2>&1 </dev/null) in 'sudo-rs 0.2.'[0-9] | 'sudo-rs 0.2.1'[0-2]) return 0 ;; esac
  return 1
}

# Gives the password to the first reader of a named pipe. A second request means that the password was wrong. It is recorded and gets no answer,
# so a wrong password counts as one failed login.
cavra_serve() {
  mkfifo "$1" || return
  (
    # shellcheck disable=SC2094
    { rm -f "$1"; mkfifo "$1"; printf '%s\n' "$cavra_password"; } >"$1"
    while { true >"$1.again"; } >"$1"; do :; done
  ) </dev/null >/dev/null 2>&1 3<&- &
  cavra_servers="$cavra_servers $!"
}

# Calls sudo-rs with options that start no command, and answers one prompt. Sets the mode stdin if there was a prompt.
cavra_ask_rs() {
  [ -p "$cavra_pipes/in" ] || mkfifo "$cavra_pipes/in" "$cavra_pipes/out" || return
  (
    cavra_enter
    LC_ALL=C exec sudo -S -p 'cavra-prompt
' "$@"
  ) <"$cavra_pipes/in" >"$cavra_pipes/out" 2>&1 3<&- &
  cavra_prober=$! cavra_said='' cavra_accepted=''
  while IFS= read -r cavra_line; do
    case $cavra_line in
      *cavra-prompt)
        if [ "$cavra_mode" = stdin ]; then
          kill -KILL "$cavra_prober" 2>/dev/null
          cavra_said='sudo-rs: incorrect password'
          break
        fi
        cavra_mode=stdin
        (printf '%s\n' "$cavra_password" >&6)
        ;;
      *"$cavra_nowhere"*) cavra_accepted=yes ;;
      *) cavra_said=${cavra_line#\] *: } ;;
    esac
  done 6>"$cavra_pipes/in" <"$cavra_pipes/out"
  wait "$cavra_prober" 2>/dev/null
}

# sudo-rs reads the password from standard input, which the command inherits. So it may only get the password if it is certain to ask for it.
cavra_probe_rs() {
  cavra_ask_rs -k -u "$cavra_account" ${cavra_keep:+"$cavra_keep"} -D "$cavra_nowhere" -- "$@"
  [ -n "$cavra_accepted" ] || return 1
  if [ "$cavra_mode" = stdin ] || ! cavra_is_old_rs; then return 0; fi
  # Listing asks for a password only if every rule does. With mixed rules, the command relies on the cached authentication instead.
  cavra_ask_rs -k -l || return
  [ "$cavra_mode" = plain ] || return 0
  cavra_ask_rs -v || return
  cavra_mode=plain
}

# sudo writes a command's input and environment to its I/O log. cavra_log_options matches the options that would record the step's credentials.
cavra_is_logged() {
  [ -n "${cavra_log_options-}" ] || return 1
  if [ "$cavra_mode" = askpass ]; then
    cavra_serve "$cavra_pipes/rules" || return 0
    set -- -A -p "$cavra_pipes/rules"
  else
    set -- -n
  fi
  SUDO_ASKPASS=$(command -v cat) LC_ALL=C sudo "$@" -l </dev/null 2>/dev/null | grep -oiE "(!|no)?log_($cavra_log_options)" | awk '
    { name = tolower($0); is_on = !sub(/^(!|no)/, "", name); state[name] = is_on }
    END { for (name in state) if (state[name]) exit 0; exit 1 }'
}

# Fails if the command must not be started.
cavra_prepare() {
  cavra_choose_mode "$@" || return
  if cavra_is_logged; then echo cavra-sudo-logs-credentials >&2; return 1; fi
  if [ -e "${cavra_pipes:-/dev/null}/rules.again" ]; then echo 'sudo: incorrect password' >&2; return 1; fi
}

# Chooses how sudo gets the password.
cavra_choose_mode() {
  [ -n "${cavra_password+set}" ] || return 0
  cavra_make_directory true || return
  trap 'kill $cavra_servers 2>/dev/null; rm -rf "$cavra_pipes"' EXIT
  trap 'exit 143' TERM HUP PIPE
  if cavra_is_rs; then
    cavra_report='checked sudo-rs'
    cavra_probe_rs "$@" || { printf '%s\n' "$cavra_said" >&2; return 1; }
  else
    cavra_mode=askpass
    cavra_serve "$cavra_pipes/run"
  fi
}

# Replaces the current subshell. In the mode askpass, sudo passes its prompt to the helper cat, and the prompt is the path of the pipe.
cavra_sudo() {
  cavra_enter
  set -- -u "$cavra_account" ${cavra_keep:+"$cavra_keep"} -- "$@"
  case $cavra_mode in
    askpass) SUDO_ASKPASS=$(command -v cat); export SUDO_ASKPASS; exec sudo -A -p "$cavra_pipes/run" "$@" ;;
    stdin) exec sudo -k -S -p '' "$@" ;;
    *) exec sudo -n "$@" ;;
  esac
}

# Starts an argument list in the background, without input.
cavra_start() {
  if [ "$cavra_mode" = stdin ]; then
    printf '%s\n' "$cavra_password" | cavra_sudo "$@" 3<&- &
  else
    cavra_sudo "$@" </dev/null 3<&- &
  fi
  cavra_command=$!
}

# Runs a shell that reads the rest of standard input. Old versions of sudo-rs read up to 8 KiB past the password, so a blank line follows it.
cavra_run_shell() {
  if [ "$cavra_mode" = stdin ]; then
    exec 3<&0
    { { printf '%s\n%9000s\n' "$cavra_password" ''; exec cat; } <&3 3<&- 2>/dev/null & } | cavra_sudo /bin/sh 3<&-
  else
    (cavra_sudo /bin/sh)
  fi
}

# Checks whether a NOPASSWD rule might cover the program. If so, a request for a password may come from a sudo call within the command.
cavra_may_need_no_password() {
  LC_ALL=C sudo -n -l | grep NOPASSWD | grep -E "\\([^)]*(ALL|%|#|$cavra_account)" | grep -qF -e "${1##*/}" -e ': ALL' -e ', ALL' -e '*'
}

cavra_report_prompt() {
  if [ "$cavra_account" = root ] || ! cavra_may_need_no_password "$1"; then
    cavra_said=$(sudo -n -v 2>&1) || cavra_report="$cavra_report
$cavra_said"
  fi
}

# After exit code 1: succeeds if sudo refused the command. Otherwise cavra_report may get a second line, the text with which this sudo asks for
# a password in the host's language. The worker compares it with the error output.
cavra_is_refused() {
  if cavra_is_rs; then
    cavra_report='checked sudo-rs'
    [ "$cavra_mode" = plain ] || return 1
    case $(cavra_enter; LC_ALL=C sudo -n -u "$cavra_account" ${cavra_keep:+"$cavra_keep"} -D "$cavra_nowhere" -- "$@" 2>&1) in
      *"$cavra_nowhere"*) ;;
      *) return 0 ;;
    esac
    if cavra_is_old_rs; then cavra_report_prompt "$1"; fi
    return 1
  fi
  cavra_report=checked
  if [ "$cavra_mode" = askpass ]; then
    [ ! -e "$cavra_pipes/run.again" ] || return 0
    cavra_serve "$cavra_pipes/list" || return 1
    ! (cavra_enter; SUDO_ASKPASS=$(command -v cat) sudo -A -p "$cavra_pipes/list" -l -u "$cavra_account" -- "$@")
    return
  fi
  if ! cavra_said=$(cavra_enter; LC_ALL=C sudo -n -l -u "$cavra_account" -- "$@" 2>&1); then
    case $cavra_said in *'password is required'*) ;; *) return 0 ;; esac
    cavra_report="checked
$(cavra_enter; sudo -n -l -u "$cavra_account" -- "$@" 2>&1)"
    return 1
  fi
  cavra_report_prompt "$1"
  return 1
}
