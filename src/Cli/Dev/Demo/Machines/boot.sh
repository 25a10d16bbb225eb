# First program of a demo host, inside its new namespaces: turns a folder into a machine and becomes its sshd.
# Called as: sh -eu boot.sh ROOT HOSTNAME ADDRESS/PREFIX tied|free. Writes "waiting" when the network interface may be given, reads a line once it was,
# and writes "started" when its services run. A maker that died closes the pipe, and the host ends here; a tied host also when that happens later.
root=$1 name=$2 address=$3 life=$4
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8

echo waiting
read -r attached

echo "$name" >/proc/sys/kernel/hostname
# Lets `deploy` serve the ports below 1024.
echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start
ip -batch - <<COMMANDS
link set lo up
address add $address dev eth0
link set eth0 up
COMMANDS

mount -o bind,nosuid,nodev "$root" "$root"
mount --all --fstab "$root/etc/fstab" --target-prefix "$root"
cd "$root"
# Programs that restart it.
mkdir -p etc/power
mount --bind etc/power usr/local/sbin
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty etc/dev/* dev/

# The old root ends up above the new one, from where it is taken away.
pivot_root . .
umount -l .
cd /
# Without the rights to mount, to load modules, to make devices or to change the clock, not even root on this host reaches the machine below.
rights=-all,+chown,+dac_override,+fowner,+kill,+setgid,+setuid,+net_bind_service,+sys_chroot,+audit_write
exec setpriv --bounding-set "$rights" --inh-caps -all /bin/sh /etc/rc.host "$life" 3<&0 4>&1 </dev/null >/dev/null
