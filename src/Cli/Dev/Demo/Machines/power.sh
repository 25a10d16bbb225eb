#!/bin/sh
# Restarts this demo host, as `shutdown` does on others.
case "$(id -u) $*" in
  "0 -r now") delay=1 ;;
  "0 -r +"[0-9] | "0 -r +"[0-9][0-9]) delay=$((${2#+} * 60 + 1)) ;;
  "0 "*) echo "usage: shutdown -r now|+MINUTES" >&2; exit 2 ;;
  *) echo "shutdown: only root may do this" >&2; exit 1 ;;
esac
echo "This host restarts in $delay s."
setsid sh -c 'sleep "$0"; kill -USR1 1' "$delay" </dev/null >/dev/null 2>&1 &
