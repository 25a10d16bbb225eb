#!/bin/bash
# Prepares the root folder of LockoutHost, which is the working directory. The host has this file as /lockout, and runs only `listen` and `state`.
set -eu
case $1 in
  install)
    install -m 755 "$0" lockout
    mkdir -p var/lib etc/sudoers.d etc/systemd/system/{started.service.wants,ssh.service.d}
    printf '%s\n' "$2" >etc/ssh/ca.pub
    printf '%s\n' 'Port 2222' 'UsePAM yes' 'TrustedUserCAKeys /etc/ssh/ca.pub' >>etc/ssh/sshd_config
    printf '%s required pam_permit.so\n' auth account session >etc/pam.d/sshd
    echo '@includedir /etc/sudoers.d' >>etc/sudoers
    echo "127.0.0.1 localhost $(hostname)" >>etc/hosts
    install -D /dev/stdin etc/systemd/system-generators/ssh-port <<'SCRIPT'
#!/bin/sh
mkdir -p "$1/ssh.socket.d"
{ printf '[Socket]\nListenStream=\n'; sed -n 's/^Port /ListenStream=0.0.0.0:/p' /etc/ssh/sshd_config; } >"$1/ssh.socket.d/port.conf"
SCRIPT
    cd etc/systemd/system
    printf '[Unit]\nBefore=started.service\nStartLimitIntervalSec=0\n' >ssh.service.d/test.conf
    ln -s /lib/systemd/system/ssh.service started.service.wants/
    ln -s started.service.wants multi-user.target.wants
    ln -s /dev/null systemd-tmpfiles-setup.service
    ;;
  firewalls)
    # The programs are unpacked for this host only, and laid over the /usr that it shares with the machine.
    mkdir -p opt/firewalls etc/default
    cd opt/firewalls
    apt-get download -qq iptables nftables ufw libnftables1 libnftnl11 libxtables12 libmnl0 libjansson4 libnetfilter-conntrack3 libnfnetlink0
    # The nightly run also tries these login shells.
    [[ ${CAVRA_NIGHTLY:-} != 1 ]] || apt-get download -qq fish fish-common libpcre2-32-0 tcsh
    for package in *.deb; do dpkg -x "$package" .; done
    for folder in bin lib; do [[ ! -d $folder ]] || cp -a "$folder" usr/; done
    for name in ip{,6}tables{,-save,-restore}; do ln -s xtables-nft-multi "usr/sbin/$name"; done
    cp -a etc/ufw /etc/protocols ../../etc/
    cp usr/share/ufw/iptables/*.rules usr/share/ufw/ufw.conf ../../etc/ufw/
    sed -E 's/^(IPT_SYSCTL|IPT_MODULES)=.*/\1=""/; s/^IPV6=.*/IPV6=no/' etc/default/ufw >../../etc/default/ufw
    cd ../../etc/systemd/system
    printf '%s\n' '[Unit]' DefaultDependencies=no Before=sysinit.target '[Service]' Type=oneshot \
      'ExecStart=/bin/mount -t overlay -o lowerdir=/opt/firewalls/usr:/usr overlay /usr' >firewalls.service
    ln -s ../firewalls.service started.service.wants/
    ;;
  listen)
    systemctl stop ssh.socket ssh.service
    rm /etc/systemd/system/started.service.wants/ssh.*
    ln -s "/lib/systemd/system/ssh.$2" /etc/systemd/system/started.service.wants/
    systemctl daemon-reload
    systemctl start "ssh.$2"
    ;;
  state)
    stat -c '%a %u %n' /home /home/deploy /home/deploy/.ssh
    find /etc/ssh /etc/sudoers* /etc/pam.d /home/deploy/.ssh -type f -printf '%m %u ' -exec sha256sum {} \; | sort
    ip rule
    [[ ! -d /opt/firewalls ]] || { iptables -S; nft list tables inet; }
    # Anything that a guard has left behind.
    find /etc/systemd /run /var/lib -name '*guard*'
    systemctl list-units --all --no-legend '*guard*'
    ;;
esac
