# shellcheck shell=dash
# Answers the password prompt of each sudo in a command, through a wrapper on the PATH. Only one background process has the password, and it
# answers only requests, so no variable, argument or readable pipe exposes it. TypedSudoScript sets cavra_wrapper and cavra_askpass.

cavra_write_helpers() {
  printf '#!/bin/sh\n%s' "$cavra_wrapper" >"$cavra_pipes/sudo" && printf '#!/bin/sh\n%s' "$cavra_askpass" >"$cavra_pipes/.askpass" \
    && command -v sudo >"$cavra_pipes/real" && chmod u+x "$cavra_pipes/sudo" "$cavra_pipes/.askpass" \
    && mkfifo "$cavra_pipes/requests" && "$cavra_pipes/.askpass" --test
}

# cavra_is_from_sudo PID: the parent of a helper that sudo has started belongs to root.
cavra_is_from_sudo() {
  [ -e "$cavra_pipes/rs" ] || [ ! -O "/proc/$(sed -n 's/^PPid:[[:space:]]*//p' "/proc/$1/status")" ]
}

cavra_answer_requests() {
  IFS= read -r cavra_password <&5
  trap 'rm -rf "$cavra_pipes"; exit' HUP TERM
  trap '' PIPE
  while read -r cavra_asker; do
    case $cavra_asker in *[!0-9]*) continue ;; esac
    [ -p "$cavra_pipes/$cavra_asker" ] || continue
    if cavra_is_from_sudo "$cavra_asker"; then printf '%s\n' "$cavra_password"; fi >"$cavra_pipes/$cavra_asker"
  done <>"$cavra_pipes/requests"
}

# A process that has only just started can miss any other signal, and would then keep the password.
cavra_stop_answering() {
  kill -9 "$cavra_server"
  rm -rf "$cavra_pipes"
} </dev/null >/dev/null 2>&1

# cavra_start_answering SECONDS: a sudo in the background may ask that long after the command has ended.
cavra_start_answering() {
  cavra_make_directory cavra_write_helpers || { cavra_pipes=''; return; }
  case $(sudo -V 2>&1 </dev/null) in sudo-rs*) : >"$cavra_pipes/rs" ;; esac
  (exec </dev/null >/dev/null 2>&1 3<&-; cavra_answer_requests) &
  cavra_server=$! cavra_delay=$1
  trap cavra_stop_answering EXIT
  [ "$1" = 0 ] || trap '(exec </dev/null >/dev/null 2>&1 3<&-; sleep "$cavra_delay"; cavra_stop_answering) &' EXIT
}
