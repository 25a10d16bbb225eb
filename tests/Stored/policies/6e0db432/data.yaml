# Command scopes and rules of the built-in evaluator. Path by CAVRA_POLICY__DATA; read again when it changes.
#
# A command is judged by its argument vector after quoting is taken off, and by every program it starts: behind wrappers (timeout, nice, env, xargs,
# find -exec, ...), in the scripts of shell: true steps, in sh -c. Names match the program without its folder; a path must lie in a trusted folder to count
# for the allow-list. Text inside arguments never matches a program's name: "information" is not "format".
#
# An entry of `allow` can be narrowed: subcommands, services, targets, profiles, step_shell, and reads: true for programs that may only read. docs/reference/policy.md
# says what counts as reading.
#
# Profiles themselves (controls, scope, mandatory rollback) are in the code and not configurable.
version: 1

trusted_folders: [/bin, /sbin, /usr/bin, /usr/sbin, /usr/local/bin, /usr/local/sbin, /usr/lib/postgresql/*/bin]

# Parts of the shell itself, allowed inside scripts of shell: true steps.
shell_builtins:
  [":", "[", cd, export, set, unset, exit, return, break, continue, shift, read, local, readonly, umask, wait, getopts, times, type, hash, jobs, pwd, echo, printf,
   test, "true", "false", trap, ulimit, kill, command, exec, declare, typeset, let, mapfile, readarray, shopt, pushd, popd, dirs, disown]

# Cloud metadata services give out credentials; no step reaches them.
denied_hosts: [169.254.169.254, "fd00:ec2::254", metadata.google.internal, metadata, 100.100.100.200]

# staging-standard, prod-standard and prod-critical start only what stands here; dev-flex starts anything that no rule below stands against.
allow:
  - programs: [echo, printf, "true", "false", test, "[", cat, head, tail, grep, egrep, fgrep, ls, stat, df, du, free, uptime, ps, ss, id, date, seq, sleep, env,
               openssl, psql, journalctl, logrotate]
  - programs: [basename, dirname, readlink, realpath, hostname, uname, whoami, who, nproc, lsblk, lscpu, findmnt, getent, pgrep, vmstat, iostat, pidstat, dmesg]
  - programs: [wc, sort, uniq, cut, tr, comm, diff, cmp, fold, tac, nl, od, cksum, md5sum, sha1sum, sha256sum, sha512sum, base64, jq, expr, "yes", tee]
  - programs: [timeout, nice, ionice, nohup, stdbuf, setsid, time]
  - programs: [pg_isready, pg_dump]
  - programs: [systemctl]
    subcommands: [status, restart, reload, start, is-active, is-enabled, is-failed, show, list-units, list-timers, cat]
  - programs: [service]
  # Programs that can do more than read, only as far as they read: awk without system() and pipes, sed without e, w and -i, tar -t, ...
  - programs: [awk, gawk, mawk, nawk, sed, tar, ip, top, iotop, sar, lsof, nginx, crontab, dpkg, rpm, timedatectl, hostnamectl, sysctl]
    reads: true
  - programs: [netstat, mpstat, last, w, which, pstree, lsmod, lspci, paste, join, rev, column, zgrep, getfacl]
  # The same for what asks other machines and daemons. curl may GET from hosts that the step lists under `network`.
  - programs: [curl, kubectl, oc, docker, podman, git, mysql, mariadb, sqlite3, redis-cli, ping]
    reads: true
    profiles: [staging-standard, prod-standard]
  - programs: [dig, nslookup, host, traceroute, tracepath]
    profiles: [staging-standard, prod-standard]
  # What changes files; the sandbox lets it change only what the step declares as writable.
  - programs: [touch, mkdir, mktemp, cp, mv, ln, chmod, chown, rm, rmdir, truncate, dd, gzip, gunzip, zcat, xz, find, xargs, sync, install]
    profiles: [staging-standard, prod-standard]
  - programs: [systemctl]
    subcommands: [stop]
    profiles: [staging-standard, prod-standard]
  - programs: [sh]
    step_shell: true
    profiles: [staging-standard, prod-standard]

rules:
  # --- never ---
  - id: destructive.root
    effect: deny
    reason: Changing a whole system folder is never allowed.
    programs: [rm, chmod, chown]
    options: [r, R, recursive]
    arguments: [/, "/*", /., /bin, /boot, /dev, /etc, /home, /lib, /lib64, /opt, /proc, /root, /run, /sbin, /srv, /sys, /usr, /var,
      /bin/, /boot/, /dev/, /etc/, /home/, /lib/, /opt/, /root/, /usr/, /var/]
  - id: destructive.root-find
    effect: deny
    reason: Removing a whole system folder is never allowed.
    programs: [find]
    options: [delete]
    arguments: [/, /., /bin, /boot, /dev, /etc, /lib, /lib64, /proc, /root, /sbin, /sys, /usr, /bin/, /boot/, /dev/, /etc/, /lib/, /root/, /sbin/, /usr/]
  - id: sql.drop-database
    effect: deny
    reason: Dropping a database is not allowed in prod.
    profiles: [prod-critical, prod-standard]
    sql: [drop-database]
  - id: sql.dropdb
    effect: deny
    reason: Dropping a database is not allowed in prod.
    profiles: [prod-critical, prod-standard]
    programs: [dropdb]
  - id: sql.client-escape
    effect: deny
    reason: A database client may not start programs or read other scripts from inside SQL.
    sql: [client-escape, program]
  - id: privilege.escalation
    effect: deny
    reason: Steps may not change who they are.
    profiles: [prod-critical, prod-standard, staging-standard]
    programs: [sudo, su, doas, pkexec, runuser, setpriv, capsh]
  - id: opaque.look-alike
    effect: deny
    reason: The program's name does not look like what it is
    opaque: [look-alike-name]
  - id: opaque.allow-list
    effect: deny
    reason: Only commands that can be read beforehand may run here
    profiles: [prod-critical, prod-standard, staging-standard]
    opaque: [dynamic-program, hidden-script, unreadable-script, environment-override]

  # --- two keys ---
  - id: opaque.deny-list
    effect: two_keys
    reason: What cannot be read beforehand may be destructive and needs two keys
    profiles: [dev-flex]
    opaque: [dynamic-program, hidden-script, unreadable-script, environment-override]
  - id: opaque.sql
    effect: two_keys
    reason: SQL that cannot be read beforehand may be destructive and needs two keys
    opaque: [hidden-sql]
  - id: power.machine
    effect: two_keys
    reason: Stopping or restarting a machine needs two keys.
    programs: [shutdown, reboot, halt, poweroff, telinit, init, kexec]
  - id: power.systemctl
    effect: two_keys
    reason: Stopping a service or machine needs two keys.
    programs: [systemctl, loginctl]
    arguments: [stop, kill, disable, mask, isolate, poweroff, reboot, halt, kexec, soft-reboot, emergency, rescue, suspend, hibernate, terminate-session,
      terminate-user, kill-session, kill-user]
  - id: power.service
    effect: two_keys
    reason: Stopping a service needs two keys.
    programs: [service, rc-service, supervisorctl, pg_ctl, pg_ctlcluster, initctl, nginx, apachectl, apache2ctl]
    arguments: [stop, shutdown, quit, graceful-stop]
  - id: destructive.rm-recursive
    effect: two_keys
    reason: Removing a folder with all its content needs two keys.
    programs: [rm]
    options: [r, R, recursive]
  - id: destructive.find-delete
    effect: two_keys
    reason: Removing everything that find finds needs two keys.
    programs: [find]
    arguments: [-delete]
  - id: destructive.find-exec
    effect: two_keys
    reason: Removing everything that find finds needs two keys.
    programs: [rm, unlink, shred, truncate]
    argument_prefixes: ["{}"]
  - id: destructive.logs
    effect: two_keys
    reason: Removing the machine's logs needs two keys.
    programs: [journalctl]
    options: [vacuum-size, vacuum-time, vacuum-files]
  - id: destructive.shred
    effect: two_keys
    reason: Overwriting files needs two keys.
    programs: [shred, wipe, srm]
  - id: destructive.filesystem
    effect: two_keys
    reason: Making or wiping file systems and partitions needs two keys.
    programs: ["mkfs*", mke2fs, mkswap, wipefs, fdisk, sfdisk, cfdisk, sgdisk, gdisk, parted, blkdiscard, lvremove, vgremove, pvremove, lvreduce, resize2fs,
      cryptsetup, mdadm, tune2fs]
  - id: destructive.dd
    effect: two_keys
    reason: Writing with dd needs two keys.
    programs: [dd]
    argument_prefixes: ["of="]
  - id: destructive.device-write
    effect: two_keys
    reason: Writing to a device needs two keys.
    programs: ["(write)", tee, cp, mv, install]
    argument_prefixes: [/dev/sd, /dev/nvme, /dev/vd, /dev/xvd, /dev/hd, /dev/mapper/, /dev/dm-, /dev/md, /dev/loop, /dev/disk/, /dev/mem, /dev/kmem, /dev/port]
  - id: destructive.storage
    effect: two_keys
    reason: Destroying storage needs two keys.
    programs: [zfs, zpool, btrfs]
    arguments: [destroy, rollback, delete]
  - id: sql.destructive
    effect: two_keys
    reason: DROP, TRUNCATE and DELETE FROM need two keys.
    sql: [drop, drop-database, truncate, delete]
  - id: sql.update-all
    effect: two_keys
    reason: An UPDATE without WHERE changes every row and needs two keys.
    sql: [update-all]
  - id: sql.dropdb-two-keys
    effect: two_keys
    reason: Dropping databases or roles needs two keys.
    programs: [dropdb, dropuser, pg_dropcluster, pg_resetwal]
  - id: destructive.cache-flush
    effect: two_keys
    reason: Emptying or stopping a data store needs two keys.
    programs: [redis-cli]
    arguments: [FLUSHALL, FLUSHDB, flushall, flushdb, SHUTDOWN, shutdown]
  - id: destructive.orchestrators
    effect: two_keys
    reason: Deleting or stopping resources needs two keys.
    programs: [kubectl, oc, helm, terraform, tofu, docker, podman, nomad, consul, vault, virsh, gcloud, az, aws]
    arguments: [delete, drain, uninstall, destroy, undefine, rm, rmi, rb, prune, kill, purge, stop, deallocate]
  - id: destructive.cloud
    effect: two_keys
    reason: Deleting or stopping resources needs two keys.
    programs: [aws]
    argument_prefixes: [delete-, terminate-, stop-, reboot-, deregister-]
  - id: destructive.accounts
    effect: two_keys
    reason: Removing accounts needs two keys.
    programs: [userdel, groupdel, deluser, delgroup]
  - id: destructive.crontab
    effect: two_keys
    reason: Removing a schedule needs two keys.
    programs: [crontab]
    options: [r]
  - id: destructive.firewall
    effect: two_keys
    reason: Flushing firewall rules needs two keys.
    programs: [iptables, ip6tables, ebtables]
    options: [F, X, flush, delete-chain]
  - id: destructive.nft
    effect: two_keys
    reason: Flushing firewall rules needs two keys.
    programs: [nft, ipset]
    arguments: [flush, delete, destroy]
  - id: destructive.packages
    effect: two_keys
    reason: Removing packages needs two keys.
    programs: [apt, apt-get, aptitude, dpkg, yum, dnf, rpm, zypper, apk, pacman]
    arguments: [remove, purge, autoremove, erase, del, --remove, --purge, -r, -P, -e, -R]
  - id: destructive.kill-all
    effect: two_keys
    reason: Killing processes by name needs two keys.
    programs: [killall, killall5, pkill]
