# Command scopes and rules of the built-in evaluator. Path by CAVRA_POLICY__DATA; read again when it changes.
#
# A command is judged by its argument vector after quoting is taken off, and by every program it starts: behind wrappers (timeout, nice, env, xargs,
# find -exec, ...), in the scripts of shell: true steps, in sh -c. Names match the program without its folder; a path must lie in a trusted folder to count
# for the allow-list. Text inside arguments never matches a program's name: "information" is not "format".
#
# An entry of `allow` can be narrowed: subcommands, services, targets, accounts, profiles, step_shell, and reads: true for programs that may only read. docs/reference/policy.md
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

# A run that changes this many hosts, in one step or in several, has at least this blast radius, whatever its author says: high needs two approvals. So has a
# command that changes everything that there is of something.
blast_radius:
  medium: 20
  high: 100
  profiles: [staging-standard, prod-standard, prod-critical]
  commands:
    - {programs: [kubectl, oc], options: [all, A, all-namespaces], radius: high}
    - {programs: [apt, apt-get, dnf, yum, zypper, apk], arguments: [dist-upgrade, full-upgrade], radius: medium}

# In prod a person approves every step. With [prod-standard, prod-critical] here, steps that are proven to only read ask nobody.
# reading_asks_nobody: [prod-standard]

# staging-standard, prod-standard and prod-critical start only what stands here; dev-flex starts anything that no rule below stands against.
allow:
  - programs: [echo, printf, "true", "false", test, "[", cat, head, tail, grep, egrep, fgrep, ls, stat, df, du, free, uptime, ps, id, seq, sleep, env,
               openssl, psql, journalctl, logrotate]
  - programs: [basename, dirname, readlink, realpath, uname, whoami, who, nproc, lsblk, lscpu, findmnt, getent, pgrep, vmstat, iostat]
  - programs: [wc, cut, tr, comm, diff, cmp, fold, tac, nl, od, cksum, md5sum, sha1sum, sha256sum, sha512sum, base64, jq, expr, "yes", tee]
  - programs: [timeout, nice, ionice, nohup, stdbuf, setsid]
  - programs: [pg_isready, pg_dump]
  - programs: [systemctl]
    subcommands: [status, restart, reload, start, is-active, is-enabled, is-failed, show, list-units, list-timers, cat]
  - programs: [service]
  # Programs that can do more than read, only as far as they read: awk without system() and pipes, sed without e, w and -i, date without --set, ...
  - programs: [date, hostname, dmesg, ss, sort, uniq, pidstat, time]
    reads: true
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
  - programs: [touch, mkdir, mktemp, cp, mv, ln, chmod, chown, rm, rmdir, truncate, dd, gzip, gunzip, zcat, xz, find, xargs, sync, install,
               sort, uniq]
    profiles: [staging-standard, prod-standard]
  - programs: [systemctl]
    subcommands: [stop]
    profiles: [staging-standard, prod-standard]
  # What people change in services on ordinary days, by subcommand; of curl that is the method, and the hosts must stand under the step's `network`. In prod
  # a person approves each step, and the rules below ask for two where something is deleted or stopped.
  - programs: [kubectl, oc]
    subcommands: [apply, rollout, scale, set, patch, label, annotate, cordon, uncordon, drain, delete, wait, exec]
    profiles: [staging-standard, prod-standard]
  - programs: [curl]
    subcommands: [POST, PUT, PATCH, DELETE]
    profiles: [staging-standard, prod-standard]
  - programs: [redis-cli]
    subcommands: [set, del, unlink, expire, persist, hset, hdel, lpush, rpush, client, bgsave, sentinel]
    profiles: [staging-standard, prod-standard]
  - programs: [nginx]
    subcommands: [reload, reopen]
    profiles: [staging-standard, prod-standard]
  # Patches must reach prod-critical too. They come from the machine's own package sources (packages.from-files), and removing asks two people.
  - programs: [apt, apt-get]
    subcommands: [update, install, reinstall, upgrade, dist-upgrade, full-upgrade, clean, autoclean, remove, purge, autoremove, list, show, policy]
  - programs: [dnf, yum]
    subcommands: [install, reinstall, upgrade, update, downgrade, check-update, makecache, clean, remove, autoremove, list, info]
  - programs: [apk]
    subcommands: [add, update, upgrade, del, list, info]
  - programs: [zypper]
    subcommands: [refresh, install, update, patch, remove, list-updates, info]
  # prod-critical changes files in this way alone: one program and its words, no script; each file by its whole path, below one of these folders. So the
  # person who approves sees which file becomes what, the worker judges it again, and a path with .. or a link to follow is not needed. What the file then
  # says is in the command, or is an input whose SHA-256 the approval has.
  # Left out on purpose is whatever decides who may log in, who is root and what starts by itself: sudoers, passwd, pam.d, ssh, cron, systemd, profile,
  # ld.so, /usr, /root. Who may write there owns the host, and one approval is too little for that. So are chmod, chown and modes with setuid.
  # Name your services' folders here.
  - programs: [install, cp, mv, rm, mkdir, touch, sed, tar]
    writes: ["/etc/nginx/*", "/etc/apache2/*", "/etc/httpd/*", "/etc/haproxy/*", "/etc/lb/*", "/etc/postgresql/*", "/etc/mysql/*", "/etc/redis/*",
      "/etc/web/*", "/etc/web.conf", "/etc/motd", "/etc/motd.*", "/srv/*", "/var/www/*", "/var/backups/*", "/work/*", "/dev/shm/*"]
  # A host restarts with `shutdown -r`, as root, and nothing else switches one off; power.machine asks two people.
  - programs: [shutdown]
    subcommands: [reboot]
    accounts: [root]
  # It knows nothing but when accounts and passwords end.
  - programs: [chage]
    accounts: [root]
  - programs: [sh]
    step_shell: true
    profiles: [staging-standard, prod-standard]
  # Steps with connector: ansible. What a playbook does cannot be read beforehand, so it counts as root's: privilege.account asks a person, who sees the digest
  # of its folder. On the worker itself nobody starts it.
  - programs: [ansible-playbook]
    accounts: ["*"]
    profiles: [staging-standard, prod-standard]
  # On hosts of the inventory steps may act as another account, by `become` or sudo written out. What they start there must stand above too, and the rule
  # privilege.account asks a person. `accounts: [root, "app-*"]` narrows any entry to commands of these accounts.
  - programs: [sudo, doas]
    accounts: ["*"]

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
    programs: [su, pkexec, runuser, setpriv, capsh]
  - id: opaque.look-alike
    effect: deny
    reason: The program's name does not look like what it is
    opaque: [look-alike-name]
  - id: opaque.allow-list
    effect: deny
    reason: Only commands that can be read beforehand may run here
    profiles: [prod-critical, prod-standard, staging-standard]
    opaque: [dynamic-program, hidden-script, unreadable-script, environment-override]

  - id: packages.own-settings
    effect: deny
    reason: Settings of a package manager can make it start any program.
    profiles: [prod-critical, prod-standard, staging-standard]
    programs: [apt, apt-get, dnf, yum, zypper, apk]
    options: [o, c, option, config-file, config, setopt, installroot, root, no-gpg-checks, nogpgcheck, allow-unauthenticated, allow-untrusted]
  - id: packages.from-files
    effect: deny
    reason: Packages come from the machine's package sources, not from files or addresses.
    profiles: [prod-critical, prod-standard, staging-standard]
    programs: [apt, apt-get, dnf, yum, zypper, apk]
    argument_prefixes: [/, ./, ../, "~", "http:", "https:", "ftp:", "file:"]

  # --- two approvals ---
  - id: opaque.deny-list
    effect: two_keys
    reason: What cannot be read beforehand may be destructive and needs two approvals
    profiles: [dev-flex]
    opaque: [dynamic-program, hidden-script, unreadable-script, environment-override]
  - id: opaque.sql
    effect: two_keys
    reason: SQL that cannot be read beforehand may be destructive and needs two approvals
    opaque: [hidden-sql]
  - id: power.machine
    effect: two_keys
    reason: Stopping or restarting a machine needs two approvals.
    programs: [shutdown, reboot, halt, poweroff, telinit, init, kexec]
  - id: power.systemctl
    effect: two_keys
    reason: Stopping a service or machine needs two approvals.
    programs: [systemctl, loginctl]
    arguments: [stop, kill, disable, mask, isolate, poweroff, reboot, halt, kexec, soft-reboot, emergency, rescue, suspend, hibernate, terminate-session,
      terminate-user, kill-session, kill-user]
  - id: power.service
    effect: two_keys
    reason: Stopping a service needs two approvals.
    programs: [service, rc-service, supervisorctl, pg_ctl, pg_ctlcluster, initctl, nginx, apachectl, apache2ctl]
    arguments: [stop, shutdown, quit, graceful-stop]
  - id: destructive.rm-recursive
    effect: two_keys
    reason: Removing a folder with all its content needs two approvals.
    programs: [rm]
    options: [r, R, recursive]
  - id: destructive.find-delete
    effect: two_keys
    reason: Removing everything that find finds needs two approvals.
    programs: [find]
    arguments: [-delete]
  - id: destructive.find-exec
    effect: two_keys
    reason: Removing everything that find finds needs two approvals.
    programs: [rm, unlink, shred, truncate]
    argument_prefixes: ["{}"]
  - id: destructive.logs
    effect: two_keys
    reason: Removing or moving the machine's logs needs two approvals.
    programs: [journalctl]
    options: [vacuum-size, vacuum-time, vacuum-files, rotate, flush, relinquish-var, smart-relinquish-var, setup-keys]
  - id: destructive.shred
    effect: two_keys
    reason: Overwriting files needs two approvals.
    programs: [shred, wipe, srm]
  - id: destructive.filesystem
    effect: two_keys
    reason: Making or wiping file systems and partitions needs two approvals.
    programs: ["mkfs*", mke2fs, mkswap, wipefs, fdisk, sfdisk, cfdisk, sgdisk, gdisk, parted, blkdiscard, lvremove, vgremove, pvremove, lvreduce, resize2fs,
      cryptsetup, mdadm, tune2fs]
  - id: destructive.dd
    effect: two_keys
    reason: Writing with dd needs two approvals.
    programs: [dd]
    argument_prefixes: ["of="]
  - id: destructive.device-write
    effect: two_keys
    reason: Writing to a device needs two approvals.
    programs: ["(write)", tee, cp, mv, install]
    argument_prefixes: [/dev/sd, /dev/nvme, /dev/vd, /dev/xvd, /dev/hd, /dev/mapper/, /dev/dm-, /dev/md, /dev/loop, /dev/disk/, /dev/mem, /dev/kmem, /dev/port]
  - id: destructive.storage
    effect: two_keys
    reason: Destroying storage needs two approvals.
    programs: [zfs, zpool, btrfs]
    arguments: [destroy, rollback, delete]
  - id: sql.destructive
    effect: two_keys
    reason: DROP, TRUNCATE and DELETE FROM need two approvals.
    sql: [drop, drop-database, truncate, delete]
  - id: sql.update-all
    effect: two_keys
    reason: An UPDATE without WHERE changes every row and needs two approvals.
    sql: [update-all]
  - id: sql.dropdb-two-keys
    effect: two_keys
    reason: Dropping databases or roles needs two approvals.
    programs: [dropdb, dropuser, pg_dropcluster, pg_resetwal]
  - id: destructive.cache-flush
    effect: two_keys
    reason: Emptying or stopping a data store needs two approvals.
    programs: [redis-cli]
    arguments: [FLUSHALL, FLUSHDB, flushall, flushdb, SHUTDOWN, shutdown]
  - id: destructive.orchestrators
    effect: two_keys
    reason: Deleting or stopping resources needs two approvals.
    programs: [kubectl, oc, helm, terraform, tofu, docker, podman, nomad, consul, vault, virsh, gcloud, az, aws]
    arguments: [delete, drain, uninstall, destroy, undefine, rm, rmi, rb, prune, kill, purge, stop, deallocate]
  - id: destructive.cloud
    effect: two_keys
    reason: Deleting or stopping resources needs two approvals.
    programs: [aws]
    argument_prefixes: [delete-, terminate-, stop-, reboot-, deregister-]
  - id: destructive.accounts
    effect: two_keys
    reason: Removing accounts needs two approvals.
    programs: [userdel, groupdel, deluser, delgroup]
  - id: destructive.crontab
    effect: two_keys
    reason: Removing a schedule needs two approvals.
    programs: [crontab]
    options: [r]
  - id: destructive.firewall
    effect: two_keys
    reason: Flushing firewall rules needs two approvals.
    programs: [iptables, ip6tables, ebtables]
    options: [F, X, flush, delete-chain]
  - id: destructive.nft
    effect: two_keys
    reason: Flushing firewall rules needs two approvals.
    programs: [nft, ipset]
    arguments: [flush, delete, destroy]
  - id: destructive.packages
    effect: two_keys
    reason: Removing packages needs two approvals.
    programs: [apt, apt-get, aptitude, dpkg, yum, dnf, rpm, zypper, apk, pacman]
    arguments: [remove, purge, autoremove, erase, del, --remove, --purge, -r, -P, -e, -R]
  - id: destructive.kill-all
    effect: two_keys
    reason: Killing processes by name needs two approvals.
    programs: [killall, killall5, pkill]

  # --- one approval ---
  - id: privilege.account
    effect: approval
    reason: Acting as another account on a host needs a person's approval.
    profiles: [prod-critical, prod-standard, staging-standard]
    accounts: ["*"]

# --- who, where and when ---
# What a change needs whatever its commands are, over the facts of the change (docs/reference/policy.md#requirements). They only make decisions stricter.
# Without their "# ", these say: payments hosts in prod need two people of team payments,
# nothing changes on Friday after 15:00, agents change nothing in prod.
# requirements:
#   - id: payments
#     when: environment == "prod" && hosts.exists(h, h.team == "payments")
#     approval: 2 of payments
#   - {id: friday, when: "now.weekday == 'friday' && now.hour >= 15", zone: Europe/Berlin, deny: No changes before the weekend, except: break_glass}
#   - {id: agents, when: 'requester.kind == "agent" && environment == "prod"', deny: Agents change nothing in production}
