#!/bin/bash
# The services of LiveHost, which has this file as /live. `install` runs in the host's root folder before it starts, and the rest on the host.
set -eu
units=(store front app blue green nginx edge lazy)

write_unit() {
  printf '%s\n' '[Unit]' StartLimitIntervalSec=0 "${@:2}" >"etc/systemd/system/$1.service"
}

wait_for_jobs() {
  timeout 30 sh -c 'while systemctl list-jobs --no-legend | grep -q service; do sleep 0.05; done'
}

case $1 in
  install)
    install -m 755 "$0" live
    mkdir -p etc/nginx etc/systemd/system/started.service.wants var/log/nginx var/lib/nginx
    echo 'messagebus:x:990:990::/:/bin/false' >>etc/passwd
    grep -v OOMScoreAdjust /lib/systemd/system/dbus.service >etc/systemd/system/dbus.service
    idle='ExecStart=/bin/sleep infinity'
    write_unit login Before=started.service Wants=dbus.service After=dbus.service '[Service]' Type=notify RuntimeDirectory=sshd \
      'ExecStart=/usr/sbin/sshd -D -p 2222'
    write_unit store '[Service]' RuntimeDirectory=store 'ExecStartPre=/bin/grep -q good /etc/store.conf' 'ExecStart=/live store' \
      'ExecStartPost=/bin/sh -c "until [ -e /run/store/ready ]; do sleep 0.02; done"' '[Install]' WantedBy=multi-user.target
    write_unit front Requires=store.service After=store.service '[Service]' "$idle"
    # It needs the store without declaring that.
    write_unit app '[Service]' 'ExecStartPre=/bin/test -e /run/store/ready' "$idle"
    write_unit blue '[Service]' "$idle"
    write_unit green Conflicts=blue.service After=blue.service '[Service]' "$idle"
    write_unit nginx '[Service]' Type=forking PIDFile=/run/nginx.pid ExecStart=/usr/sbin/nginx 'ExecReload=/usr/sbin/nginx -s reload'
    write_unit edge Requires=nginx.service After=nginx.service '[Service]' "$idle"
    # With a bad setting, it starts and then crashes.
    write_unit lazy '[Service]' Restart=always 'ExecStart=/bin/sh -c "grep -q good /etc/lazy.conf && exec sleep infinity; sleep 1; exit 1"'
    ln -s ../login.service etc/systemd/system/started.service.wants/
    ln -s /dev/null etc/systemd/system/systemd-tmpfiles-setup.service
    ;;
  store)
    exec perl - <<'PERL'
open(my $data, '>>', '/srv/live/data') && open(my $acknowledged, '>>', '/run/acknowledged') or die $!;
my ($number, $is_stopping) = (0, 0);
$SIG{TERM} = sub { $is_stopping = 1 };
sub write_record {
  my $line = "record $$-" . ++$number . "\n";
  syswrite($data, $line) && syswrite($acknowledged, $line) or die $!;
}
until ($is_stopping) {
  write_record();
  mkdir '/run/store/ready';
  select(undef, undef, undef, 0.1);
}
write_record();
PERL
    ;;
  reset)
    systemctl stop "${units[@]}"
    systemctl reset-failed
    rm -rf /srv/live /srv/live.old /srv/.cavra-kept-* /var/lib/cavra-saved /run/acknowledged /etc/nginx/*
    mkdir -p /srv/live
    echo original >/srv/live/data
    echo backup >/srv/live/backup
    echo 'good 1' | tee /etc/store.conf >/etc/lazy.conf
    echo 'user nobody nogroup; pid /run/nginx.pid; events { worker_connections 768; } include /etc/nginx/*.site;' >/etc/nginx/nginx.conf
    systemctl start front blue edge lazy || systemctl status --failed >&2
    systemctl start app
    ;;
  running)
    wait_for_jobs
    paste <(printf '%s\n' "${units[@]}") <(systemctl is-active "${units[@]}") | awk '$2 == "active" { print $1 }'
    ;;
  files)
    find /srv/live /etc/store.conf /etc/nginx -printf '%p %y %m %u\n' | sort
    # When cp overwrites the data while the store appends to it, the rest of a record can remain.
    grep -rvE '^(record|[0-9]+-[0-9]+$)' /srv/live /etc/store.conf /etc/nginx | sort
    ;;
  lost)
    # Prints the acknowledged records that none of the given paths has.
    acknowledged=$(grep -v '^$' /run/acknowledged | sort)
    comm -23 <(echo "$acknowledged") <(grep -rhs '^record' "${@:2}" | sort -u)
    ;;
esac
