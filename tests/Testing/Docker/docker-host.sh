#!/bin/bash
# docker-host.sh ROOT NETWORK PROGRAMS AUTHORITY: runs Docker Engine, a registry and an sshd on port 2222 in the root folder and the network
# namespace of a test host, until its input ends. It prints "ready" once they answer. No process in it can write kernel settings, so
# containers must use the host's network.
set -euo pipefail
root=$1 programs=$3
here=$(dirname "$(readlink -f "$0")")

if [[ "${5:-}" != inside ]]; then
  group=$(findmnt -n -t cgroup2 -o TARGET | head -n 1)/cavra-docker-$$
  mkdir "$group"
  trap 'find "$group" -depth -type d -exec rmdir {} +' EXIT
  "$here/../../Packages/freeze-sysctl" "$group"
  (
    echo "$BASHPID" >"$group/cgroup.procs"
    exec nsenter "--net=$2" unshare --mount --pid --fork --kill-child --cgroup --uts --ipc bash "$0" "$@" inside
  )
  exit
fi

mount --rbind "$root" "$root"
cd "$root"
mkdir -p sys var/lib/docker var/lib/registry etc/docker opt
mount -t overlay -o "ro,lowerdir=$programs/usr:/usr" overlay usr
[[ -z "${CAVRA_TEST_COMPOSE:-}" ]] || mount --bind -o ro "$CAVRA_TEST_COMPOSE" usr/libexec/docker/cli-plugins/docker-compose
mount -t proc proc proc
if { echo docker >proc/sys/kernel/hostname; } 2>/dev/null; then echo 'kernel settings are writable' >&2; exit 1; fi
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
for folder in dev run var/lib/docker var/lib/registry; do mount -t tmpfs -o mode=0755 tmpfs "$folder"; done
cp -a /dev/{null,zero,random,urandom} dev/
mkdir -m 1777 dev/shm
mkdir run/sshd
ln -s /proc/self/fd dev/fd
[[ -e var/run ]] || ln -s /run var/run
install "$(find "$programs" -type f -path '*/bin/busybox')" opt/busybox
install "$here/release.sh" opt/release
echo "$4" >etc/ssh/ca.pub
touch etc/resolv.conf
echo '{"bridge": "none", "iptables": false, "ip6tables": false, "ip-forward": false, "ip-masq": false, "group": "deploy"}' >etc/docker/daemon.json
echo '{version: 0.1, storage: {filesystem: {rootdirectory: /var/lib/registry}}, http: {addr: "127.0.0.1:5000"}}' >etc/docker/registry.yml
pivot_root . .
umount -l .
cd /

# Docker and Compose are Go programs, which start a quarter cheaper if they collect garbage less often.
start() { env -i PATH=/usr/sbin:/usr/bin GOGC=1000 "$@" >>/var/log/daemons.log 2>&1 </dev/null & }
start docker-registry serve /etc/docker/registry.yml
echo $! >/run/registry.pid
start dockerd
start /usr/sbin/sshd -D -p 2222 -o TrustedUserCAKeys=/etc/ssh/ca.pub -o SetEnv=GOGC=1000
env -i PATH=/usr/bin timeout 90 sh -c 'until docker version && curl -f 127.0.0.1:5000; do sleep 0.2; done' >/dev/null 2>&1 ||
  { tail /var/log/daemons.log >&2; exit 1; }
echo ready
cat >/dev/null
