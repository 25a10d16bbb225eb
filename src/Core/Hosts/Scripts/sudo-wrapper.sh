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
"$cavra_sudo" -n "$@"
exit
