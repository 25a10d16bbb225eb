# shellcheck shell=sh
# Runs as root on LockoutHost. `prepare` creates the files of a job, each other function gives the host one condition, and `reset` removes all.
set -eu
[ -x /lockout ]
mounts='/tmp /var/tmp /var/lib /srv/job'

prepare() {
  mkdir -p /srv/job/logs /var/tmp /run/original
  chmod 1777 /var/tmp
  cp -a /etc/sudoers /etc/passwd /etc/pam.d/sshd /etc/ssh/sshd_config /run/original/
  printf '[Service]\nExecStart=/bin/sleep infinity\n' >/etc/systemd/system/job.service
  systemctl start job
  for who in ssh cavra; do
    echo workers=1 >/srv/job/$who.conf
    echo old | tee /srv/job/logs/$who.1.gz >/srv/job/logs/$who.2.gz
    head -c 2M /dev/zero >/srv/job/logs/$who.log
  done
  (umask 077; echo private-line >/srv/job/private)
}

reset() {
  for place in $mounts /dev/shm /disk; do
    if grep -q "^job-disk $place " /proc/mounts; then umount -l "$place"; fi
  done
  cd /run/original
  cp -a sudoers passwd /etc/
  cp -a sshd /etc/pam.d/
  cmp -s sshd_config /etc/ssh/sshd_config || { cp -a sshd_config /etc/ssh/; systemctl restart ssh; }
  systemctl stop job
  rm -rf /srv/job /run/original /etc/systemd/system/job.service /var/log/sudo-io
}

small_disk() {
  mkdir -p /disk
  mount -t tmpfs -o "size=16m,nr_inodes=300$1" job-disk /disk
  for place in $mounts; do
    mkdir -p "/disk$place"
    chmod --reference="$place" "/disk$place"
    [ "$place" != /srv/job ] || cp -a /srv/job/. /disk/srv/job/
    mount --bind "/disk$place" "$place"
  done
}

# Takes the space or the inodes that a command has freed.
refill() {
  [ ! -e /disk/blocks ] || head -c 20M /dev/zero >>/disk/blocks || true
  [ ! -e /disk/inodes ] || seq -f "/disk/$$.%g" 300 | xargs touch || true
} 2>/dev/null

terminals() {
  [ -e /dev/tty ] || mknod -m 666 /dev/tty c 5 0
  [ -e /dev/ptmx ] || mknod -m 666 /dev/ptmx c 5 2
}

plain() { :; }
password() { sed -i '/^deploy/s/NOPASSWD: //' /etc/sudoers; }
restricted() { sed -i '/^deploy/s,NOPASSWD: ALL,NOPASSWD: /usr/bin/systemctl\, /usr/bin/tail\, /usr/bin/sed\, /usr/bin/rm\, /usr/bin/tee,' /etc/sudoers; }
full() { small_disk ''; : >/disk/blocks; refill; }
inodes() { small_disk ''; : >/disk/inodes; refill; }
noexec() { small_disk ,noexec; mount -t tmpfs -o noexec job-disk /dev/shm; }
read_only() { small_disk ''; mount -o remount,bind,ro /var/lib; }
requiretty() { terminals; echo 'Defaults requiretty' >>/etc/sudoers; }
iolog() { terminals; echo 'Defaults log_input, log_output' >>/etc/sudoers; }
sudo_umask() { echo 'Defaults umask=0077' >>/etc/sudoers; }
listpw() { echo 'Defaults listpw=always' >>/etc/sudoers; }
shared_logs() { chmod 775 /srv/job/logs; }
one_session() { sed -i '1i MaxSessions 1' /etc/ssh/sshd_config; systemctl restart ssh; }
slow_login() { echo 'session optional pam_exec.so type=open_session /bin/sleep 22' >>/etc/pam.d/sshd; }
fish_shell() { sed -i '/^deploy/s,/bin/bash,/usr/bin/fish,' /etc/passwd; }
tcsh_shell() { sed -i '/^deploy/s,/bin/bash,/usr/bin/tcsh,' /etc/passwd; }
