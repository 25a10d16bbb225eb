# shellcheck shell=dash
# Applies sshd's configuration where systemd listens for it. A reload can end such an sshd, and a restart keeps the socket's old port.

# is_ssh_socket NAME.socket: with Accept=yes, each login starts its own sshd, which needs no reload.
is_ssh_socket() {
  case $1 in ssh.socket | sshd.socket) ;; *) return 1 ;; esac
  [ "$(systemctl show --value -p Accept "$1")" = no ]
}

# is_socket_activated UNIT
is_socket_activated() {
  is_ssh_socket "${1%.*}.socket" && systemctl is-active -q "${1%.*}.socket"
}

# restart_ssh_socket UNIT: does what a boot would, including Ubuntu's generator. A socket cannot start while its service runs.
restart_ssh_socket() (
  trap '' HUP PIPE TERM
  systemctl --no-ask-password daemon-reload || exit
  systemctl stop "${1%.*}.socket" "${1%.*}.service"
  systemctl reset-failed "${1%.*}.socket" "${1%.*}.service" 2>/dev/null
  systemctl start "${1%.*}.socket" && systemctl start "${1%.*}.service"
)

# needs_socket_restart VERB UNIT
needs_socket_restart() {
  case $1/$2 in
    reload/* | restart/*) is_socket_activated "$2" ;;
    start/*.socket) is_ssh_socket "$2" && ! systemctl is-active -q "$2" ;;
    *) return 1 ;;
  esac
}
