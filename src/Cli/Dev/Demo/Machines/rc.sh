# What a host starts: its services, then the SSH server. Called with "tied" when the host ends with the pipe on 3. Whoever waits for the host reads the
# pipe on 4. It stays the host's first process: `shutdown -r` (power.sh) asks it to end all others and to begin again.
life=$1 again=
trap 'exit 0' TERM
trap 'again=yes' USR1
[ "$life" = tied ] || exec 3<&-

# Old logs that a runbook can find and delete.
while read -r disk; do
  mkdir "$disk/logs"
  number=1
  while head -c 1048576 /dev/zero >"$disk/logs/app.log.$number" 2>/dev/null; do number=$((number + 1)); done
  rm "$disk/logs/app.log.$number"
  chown -R deploy: "$disk/logs"
done </etc/full-disks

# Real hosts have these from syslog: the log of the SSH server has no times, and that of sudo has others.
: >>/var/log/auth.log >>/var/log/sudo.log
return=$(printf '\r')
dated() { while read -r line; do line=${line%"$return"}; echo "$(date +%FT%T.%6N%:z) $(hostname) $1: ${line#$2}"; done; }

while :; do
  tail -n 0 -F /var/log/auth.log 2>/dev/null 3<&- 4>&- | dated 'sshd[1]' '' >>/var/log/secure 3<&- 4>&- &
  tail -n 0 -F /var/log/sudo.log 2>/dev/null 3<&- 4>&- | dated sudo '* : ' >>/var/log/secure 3<&- 4>&- &
  if [ "$life" = tied ]; then (exec 4>&-; read -r _ <&3; kill -TERM 1) & fi
  # Who logged in when; the SSH server does not make the files.
  : >>/run/utmp >>/var/log/wtmp >>/var/log/lastlog
  if [ -x /etc/init.d/web ]; then /etc/init.d/web start 3<&- 4>&-; fi
  [ -n "$again" ] || echo started >&4 || :
  exec 4>&-
  again=
  /usr/sbin/sshd -D -E /var/log/auth.log 3<&- &
  wait $!
  [ -n "$again" ] || exit 0

  kill -KILL -1
  # A host that does not come back, for those who want to see what then happens.
  if rm /etc/stays-down 2>/dev/null; then sleep infinity & wait $!; fi
  find /tmp /dev/shm -mindepth 1 -delete
done
