#!/bin/sh
### BEGIN INIT INFO
# Provides:          web
# Default-Start:     2 3 4 5
# Default-Stop:      0 1 6
# Short-Description: TLS web server of this demo host
### END INIT INFO
# Runs as deploy, who may start and stop it. Its settings are in /etc/web.conf, its log is /var/log/web.log.
pidfile=/run/web/web.pid
log=/var/log/web.log

note() { echo "$(date -u +%Y-%m-%dT%H:%M:%SZ) web: $*" >>"$log"; }

settings() {
  port='' root='' certificate='' key=''
  while read -r name equals value; do
    case $name in port | root | certificate | key) if [ "$equals" = = ]; then eval "$name=\$value"; fi ;; esac
  done </etc/web.conf
}

refuse() {
  note "not started: $1"
  echo "web: not started: $1" >&2
  exit 1
}

runs() { start-stop-daemon --status --pidfile "$pidfile" --name openssl --user deploy; }

start() {
  if runs; then echo "web is running"; return 0; fi
  settings
  case $port in '' | *[!0-9]*) refuse "/etc/web.conf: port is '$port', not a number" ;; esac
  for file in "$root" "$certificate" "$key"; do
    if [ ! -r "$file" ]; then refuse "/etc/web.conf: '$file' cannot be read"; fi
  done
  note "starting on port $port"
  # The log is opened by the server itself, so that it is deploy's also when root starts it.
  start-stop-daemon --start --quiet --background --make-pidfile --pidfile "$pidfile" --chuid deploy --chdir "$root" --output "$log" \
    --exec /usr/bin/openssl -- s_server -accept "$port" -cert "$certificate" -key "$key" -WWW
  # Started means that it answers.
  tries=50
  until openssl s_client -connect "127.0.0.1:$port" </dev/null >/dev/null 2>&1; do
    tries=$((tries - 1))
    if [ "$tries" -eq 0 ]; then refuse "no answer on port $port; see $log"; fi
    sleep 0.1
  done
  if ! runs; then refuse "another program answers on port $port"; fi
  echo "web started on port $port"
}

stop() {
  if ! runs; then echo "web is not running"; return 0; fi
  start-stop-daemon --stop --quiet --retry TERM/5/KILL/5 --pidfile "$pidfile" --name openssl --user deploy --remove-pidfile
  note "stopped"
  echo "web stopped"
}

case ${1:-} in
  start) start ;;
  stop) stop ;;
  restart | force-reload) stop && start ;;
  status) if runs; then echo "web is running (process $(cat "$pidfile"))"; else echo "web is not running"; exit 3; fi ;;
  *) echo "usage: service web start|stop|restart|status" >&2; exit 2 ;;
esac
