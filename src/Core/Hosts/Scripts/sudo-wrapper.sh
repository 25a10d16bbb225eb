# shellcheck shell=sh
# Takes the place of sudo on a command's PATH. See typed-sudo.sh.

cavra_pipes=${0%/*}
PATH=${PATH#"$cavra_pipes":}
read -r cavra_sudo <"$cavra_pipes/real"
case ${1-} in -n | --non-interactive) shift ;; esac
for cavra_option do
  case $cavra_option in
    -[SA]* | -[kEH]S | --stdin | --askpass | -V | --version | -K | -h | --help) exec "$cavra_sudo" "$@" ;;
    -*) ;;
    *) break ;;
  esac
done
if [ ! -e "$cavra_pipes/rs" ]; then
  export SUDO_ASKPASS="$cavra_pipes/.askpass"
  exec "$cavra_sudo" -A "$@"
fi
# Not every sudo-rs has -A. It remembers a password for the other children of this process.
[ -e "$cavra_pipes/wrong" ] || "$cavra_pipes/.askpass" </dev/null | "$cavra_sudo" -S -p '' -v || : >"$cavra_pipes/wrong"
if [ -e "$cavra_pipes/wrong" ] || "$cavra_sudo" -n -l >/dev/null 2>&1 </dev/null || ! command -v script >/dev/null; then
  "$cavra_sudo" -n "$@"
  exit
fi
# With timestamp_timeout=0, it remembers nothing. It then asks on a terminal of its own, so that the command keeps its input and output.
cavra_quote() {
  printf "'%s' " "$(printf '%s.' "$1" | sed "s/'/'\\\\''/g; \$s/\\.\$/''/")"
}
cavra_line="SHELL=$(cavra_quote "${SHELL-/bin/sh}") exec"
for cavra_word in "$cavra_sudo" -p 'cavra-prompt
' "$@"; do
  cavra_line="$cavra_line $(cavra_quote "$cavra_word")"
done
mkfifo -m 600 "$cavra_pipes/keys.$$" "$cavra_pipes/screen.$$" || exit
while IFS= read -r cavra_said; do
  # The helper answers each parent only once.
  case $cavra_said in *cavra-prompt*) ("$cavra_pipes/.askpass" </dev/null; :) ;; esac
done >"$cavra_pipes/keys.$$" <"$cavra_pipes/screen.$$" 2>/dev/null &
SHELL=/bin/sh script -qec "$cavra_line <&5 >&6 2>&7 5<&- 6>&- 7>&-" /dev/null 5<&0 6>&1 7>&2 <"$cavra_pipes/keys.$$" >"$cavra_pipes/screen.$$"
exit
