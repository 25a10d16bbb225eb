# A systemd with a process tree, mounts, a network and control groups of its own. Called as: service-manager.sh ROOT. The caller holds its standard
# input open, and with its end everything here ends. Prints the number of its first process once that has started.
set -eu
root=$1
# In a private mount namespace, a killed test run leaves no mount that would block the removal of its directory.
[ $# -gt 1 ] || exec unshare --mount sh "$0" "$root" outside
# The host gets the machine's version of control groups. On a machine that has both, CAVRA_TEST_HOST_CGROUPS=2 selects version 2.
version=${CAVRA_TEST_HOST_CGROUPS:-1}
[ -d /sys/fs/cgroup/systemd ] || version=2
if [ "${2:-}" != inside ]; then
  groups=$root.groups
  mkdir -p "$groups" "$root"
  if [ "$version" = 1 ]; then
    mount -t cgroup -o none,name=systemd cgroup "$groups"
  else
    top=/sys/fs/cgroup
    [ -e "$top/cgroup.controllers" ] || top=$top/unified
    # A new mount would reset the options of the machine's hierarchy.
    mount --bind "$top$(sed -n 's/^0:://p' /proc/self/cgroup)" "$groups"
  fi
  # The hierarchy is the machine's: others may have a systemd in it too.
  group=$groups/$(basename "$(dirname "$root")")
  mkdir -p "$group"
  echo $$ >"$group/cgroup.procs"
  # systemd also tracks processes in the unified hierarchy, where hosts that have the same units would remove each other's groups.
  unified=
  if [ "$version" = 1 ] && [ -n "${JOIN_NETWORK:-}" ] && [ -e /sys/fs/cgroup/unified/cgroup.procs ]; then
    unified=/sys/fs/cgroup/unified$(sed -n 's/^0:://p' /proc/self/cgroup)/${group##*/}
    mkdir -p "$unified"
    echo $$ >"$unified/cgroup.procs"
  fi
  # JOIN_NETWORK names an existing network namespace to use instead of a new one.
  if [ -n "${JOIN_NETWORK:-}" ]; then set -- nsenter "--net=$JOIN_NETWORK" unshare; else set -- unshare --net; fi
  "$@" --fork --pid --mount --uts --ipc --cgroup --mount-proc --kill-child sh "$0" "$root" inside </dev/null >"$root.log" 2>&1 &
  outer=$!
  end() {
    trap - EXIT
    kill -KILL $(cat "/proc/$outer/task/$outer/children") "$outer" || :
    wait "$outer" || :
    echo $$ >"$groups/cgroup.procs"
    [ -z "$unified" ] || echo $$ >"${unified%/*}/cgroup.procs"
    for own in "$group" ${unified:+"$unified"}; do
      until find "$own" -depth -type d -exec rmdir {} +; do sleep 0.01; done
    done
    umount "$groups"
  }
  trap end EXIT
  until [ -e "$root/started" ]; do kill -0 "$PPID"; sleep 0.05; done
  cat "/proc/$outer/task/$outer/children"
  echo
  cat >/dev/null
  exit
fi
mkdir -p "$root/usr" "$root/etc/systemd/system" "$root/run" "$root/var/log" "$root/tmp" "$root/proc" "$root/sys" "$root/dev"
for link in bin sbin lib lib64; do [ -L "$root/$link" ] || cp -a "/$link" "$root/$link"; done
mount --rbind /usr "$root/usr"
mount -o remount,bind,ro "$root/usr"
[ -e "$root/etc/passwd" ] || cp -a /etc/passwd /etc/group /etc/nsswitch.conf /etc/ld.so.cache "$root/etc/"
echo 0123456789abcdef0123456789abcdef >"$root/etc/machine-id"
printf '[Service]\nType=oneshot\nExecStart=/bin/touch /started\n' >"$root/etc/systemd/system/started.service"
mount -t proc proc "$root/proc"
# Otherwise systemd-sysctl would apply its defaults to the machine's kernel.
mount -o bind,ro "$root/proc/sys" "$root/proc/sys"
mount -t sysfs sysfs "$root/sys"
mount -o remount,bind,ro "$root/sys"
mount -t tmpfs tmpfs "$root/run"
mount -t tmpfs tmpfs "$root/dev"
# These are new nodes, so a change of their mode or owner does not reach the machine's.
cp -a /dev/null /dev/zero /dev/random /dev/urandom "$root/dev/"
if [ "$version" = 1 ]; then
  mount -t tmpfs cgroup "$root/sys/fs/cgroup"
  mkdir "$root/sys/fs/cgroup/systemd"
  mount -t cgroup -o none,name=systemd cgroup "$root/sys/fs/cgroup/systemd"
else
  mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
fi
export container=docker
exec chroot "$root" /lib/systemd/systemd --system --unit=started.service --log-target=console
