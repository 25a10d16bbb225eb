# The default policy: the command allow-list and rules for the built-in evaluator. See docs/reference/policy.md.
# To use your own file, set CAVRA_POLICY__DATA. The file is reloaded when it changes.
#
# Policy evaluates a command's arguments after removing quotes. It also evaluates every program that the command starts, including programs behind
# wrappers (timeout, nice, env, xargs, find -exec, ...), in shell: true scripts and in sh -c. Program names are matched without their directory.
# A program given by path matches the allow-list only if it is in one of the trusted_folders. Text in arguments never matches a program name.
#
# You can restrict an `allow` entry with subcommands, services, targets, accounts, profiles and step_shell, or to read-only use with reads: true.
#
# The profiles themselves (controls, scope and mandatory rollback) are defined in code and cannot be configured.
version: 1

trusted_folders: [/bin, /sbin, /usr/bin, /usr/sbin, /usr/local/bin, /usr/local/sbin, /usr/lib/postgresql/*/bin]

# Shell builtins that are allowed in the scripts of shell: true steps.
shell_builtins:
  [":", "[", cd, export, set, unset, exit, return, break, continue, shift, read, local, readonly, umask, wait, getopts, times, type, hash, jobs, pwd, echo, printf,
   test, "true", "false", trap, ulimit, kill, command, exec, declare, typeset, let, mapfile, readarray, shopt, pushd, popd, dirs, disown]

# Cloud metadata services expose credentials, so no step can connect to them.
denied_hosts: [169.254.169.254, "fd00:ec2::254", metadata.google.internal, metadata, 100.100.100.200]

# Minimum blast radius, regardless of what the runbook declares. The numbers count the hosts that a run changes across all of its steps.
# `commands` lists commands that affect everything of one kind. A high blast radius needs two approvals.
blast_radius:
  medium: 20
  high: 100
  profiles: [staging-standard, prod-standard, prod-critical]
  commands:
    - {programs: [kubectl, oc], options: [all, A, all-namespaces], radius: high}
    - {programs: [apt, apt-get, dnf, yum, zypper, apk], arguments: [dist-upgrade, full-upgrade], radius: medium}

# By default, every step in prod needs approval. List prod-standard or prod-critical here to let read-only steps run without approval.
# reading_asks_nobody: [prod-standard]

# staging-standard, prod-standard and prod-critical allow only these programs. dev-flex allows any program that no rule below denies.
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
  # Read-only use of programs that can also write: awk without system() and pipes, sed without e, w and -i, date without --set, and so on.
  - programs: [date, hostname, dmesg, ss, sort, uniq, pidstat, time]
    reads: true
  - programs: [awk, gawk, mawk, nawk, sed, tar, ip, top, iotop, sar, lsof, nginx, crontab, dpkg, rpm, timedatectl, hostnamectl, sysctl]
    reads: true
  - programs: [netstat, mpstat, last, w, which, pstree, lsmod, lspci, paste, join, rev, column, zgrep, getfacl]
  # Every read-only use that Cavra knows, of any program. The lists above also apply to prod-critical.
  - programs: ["*"]
    reads: true
    profiles: [staging-standard, prod-standard]
  - programs: [dig, nslookup, host, traceroute, tracepath]
    profiles: [staging-standard, prod-standard]
  # Programs that change files. In the sandbox, they can change only the paths in the step's `writable` field.
  - programs: [touch, mkdir, mktemp, cp, mv, ln, chmod, chown, rm, rmdir, truncate, dd, gzip, gunzip, zcat, xz, find, xargs, sync, install,
               sort, uniq]
    profiles: [staging-standard, prod-standard]
  - programs: [systemctl]
    subcommands: [stop]
    profiles: [staging-standard, prod-standard]
  # Routine service changes, listed by subcommand. For curl, the subcommand is the HTTP method. On the worker, its address must be in `network`.
  # In prod, each step needs approval. The rules below require two approvals to delete or stop something.
  - programs: [kubectl, oc]
    subcommands: [apply, rollout, scale, set, patch, label, annotate, cordon, uncordon, drain, delete, wait, exec, diff, create-job-from-cronjob]
    profiles: [staging-standard, prod-standard]
  - programs: [helm]
    subcommands: [rollback]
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
  # Package managers are allowed in every profile, so that prod-critical hosts can be patched. Packages must come from the configured repositories
  # (rule packages.from-files), and removing a package needs two approvals.
  - programs: [apt, apt-get]
    subcommands: [update, install, reinstall, upgrade, dist-upgrade, full-upgrade, clean, autoclean, remove, purge, autoremove, list, show, policy]
  - programs: [dnf, yum]
    subcommands: [install, reinstall, upgrade, update, downgrade, check-update, makecache, clean, remove, autoremove, list, info]
  - programs: [apk]
    subcommands: [add, update, upgrade, del, list, info]
  - programs: [zypper]
    subcommands: [refresh, install, update, patch, remove, list-updates, info]
  # This entry is the only way to change files in prod-critical: a single command, not a script, with absolute paths in the directories below.
  # The approver can see exactly which files change, and the worker checks the paths again. The new content is either part of the command or an
  # input file whose SHA-256 checksum is covered by the approval.
  # Files that control logins, root access or automatic startup are deliberately excluded: sudoers, passwd, pam.d, ssh, cron, systemd, profile,
  # ld.so, /usr and /root. Write access to them gives full control of the host, and one approval is not enough for that. chmod, chown and setuid
  # modes are excluded for the same reason.
  # Add the directories of your own services here.
  - programs: [install, cp, mv, rm, mkdir, touch, sed, tar]
    writes: ["/etc/nginx/*", "/etc/apache2/*", "/etc/httpd/*", "/etc/haproxy/*", "/etc/lb/*", "/etc/postgresql/*", "/etc/mysql/*", "/etc/redis/*",
      "/etc/web/*", "/etc/web.conf", "/etc/motd", "/etc/motd.*", "/srv/*", "/var/www/*", "/var/backups/*", "/work/*", "/dev/shm/*"]
  # Hosts can be rebooted with `shutdown -r` as root, but not powered off. The rule power.machine requires two approvals.
  - programs: [shutdown]
    subcommands: [reboot]
    accounts: [root]
  # chage changes only the expiration dates of accounts and passwords.
  - programs: [chage]
    accounts: [root]
  - programs: [sh]
    step_shell: true
    profiles: [staging-standard, prod-standard]
  # For steps with connector: ansible. A playbook cannot be analyzed in advance, so it is treated as a root command. The rule privilege.account
  # requires approval, which covers the digest of the playbook directory. This entry does not allow running ansible-playbook as a local command.
  - programs: [ansible-playbook]
    accounts: ["*"]
    profiles: [staging-standard, prod-standard]
  # Steps on hosts can run as another user, with `become` or an explicit sudo or doas. The command itself must also be allowed above, and the rule
  # privilege.account requires approval. To restrict any entry to specific users, add `accounts: [root, "app-*"]`.
  - programs: [sudo, doas]
    accounts: ["*"]

rules:
  # --- always denied ---
  - id: destructive.root
    effect: deny
    reason: Recursive changes to a system directory are never allowed.
    programs: [rm, chmod, chown]
    options: [r, R, recursive]
    arguments: [/, "/*", /., /bin, /boot, /dev, /etc, /home, /lib, /lib64, /opt, /proc, /root, /run, /sbin, /srv, /sys, /usr, /var,
      /bin/, /boot/, /dev/, /etc/, /home/, /lib/, /opt/, /root/, /usr/, /var/]
  - id: destructive.root-find
    effect: deny
    reason: Deleting a system directory is never allowed.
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
    reason: SQL must not start programs or load other scripts.
    sql: [client-escape, program]
  - id: privilege.escalation
    effect: deny
    reason: Steps must not switch users with this program.
    profiles: [prod-critical, prod-standard, staging-standard]
    programs: [su, pkexec, runuser, setpriv, capsh]
  - id: opaque.look-alike
    effect: deny
    reason: The program name contains misleading characters
    opaque: [look-alike-name]
  - id: opaque.allow-list
    effect: deny
    reason: This profile allows only commands that can be analyzed before they run
    profiles: [prod-critical, prod-standard, staging-standard]
    opaque: [dynamic-program, hidden-script, unreadable-script, environment-override]

  - id: packages.own-settings
    effect: deny
    reason: Overriding package manager settings is not allowed, because they can run arbitrary programs.
    profiles: [prod-critical, prod-standard, staging-standard]
    programs: [apt, apt-get, dnf, yum, zypper, apk]
    options: [o, c, option, config-file, config, setopt, installroot, root, no-gpg-checks, nogpgcheck, allow-unauthenticated, allow-untrusted]
  - id: packages.from-files
    effect: deny
    reason: Packages must come from the configured package repositories, not from files or URLs.
    profiles: [prod-critical, prod-standard, staging-standard]
    programs: [apt, apt-get, dnf, yum, zypper, apk]
    argument_prefixes: [/, ./, ../, "~", "http:", "https:", "ftp:", "file:"]

  - id: secrets.helm-status
    effect: deny
    reason: With --output, `helm status` prints the release's values and Secrets. Omit the option, or use `helm list --output json`.
    profiles: [prod-critical, prod-standard, staging-standard]
    programs: [helm]
    arguments: [status]
    options: [o, output]

  # --- two approvals ---
  - id: opaque.deny-list
    effect: two_keys
    reason: A command that cannot be analyzed may be destructive and needs two approvals
    profiles: [dev-flex]
    opaque: [dynamic-program, hidden-script, unreadable-script, environment-override]
  - id: opaque.sql
    effect: two_keys
    reason: SQL that cannot be analyzed may be destructive and needs two approvals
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
    reason: Deleting a directory recursively needs two approvals.
    programs: [rm]
    options: [r, R, recursive]
  - id: destructive.find-delete
    effect: two_keys
    reason: Bulk deletion with find needs two approvals.
    programs: [find]
    arguments: [-delete]
  - id: destructive.find-exec
    effect: two_keys
    reason: Bulk deletion with find needs two approvals.
    programs: [rm, unlink, shred, truncate]
    argument_prefixes: ["{}"]
  - id: destructive.logs
    effect: two_keys
    reason: Deleting or rotating system logs needs two approvals.
    programs: [journalctl]
    options: [vacuum-size, vacuum-time, vacuum-files, rotate, flush, relinquish-var, smart-relinquish-var, setup-keys]
  - id: destructive.shred
    effect: two_keys
    reason: Overwriting files needs two approvals.
    programs: [shred, wipe, srm]
  - id: destructive.filesystem
    effect: two_keys
    reason: Creating or wiping file systems and partitions needs two approvals.
    programs: ["mkfs*", mke2fs, mkswap, wipefs, fdisk, sfdisk, cfdisk, sgdisk, gdisk, parted, blkdiscard, lvremove, vgremove, pvremove, lvreduce, resize2fs,
      cryptsetup, mdadm, tune2fs]
    except_reads: true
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
    reason: Flushing or stopping a data store needs two approvals.
    programs: [redis-cli]
    arguments: [FLUSHALL, FLUSHDB, flushall, flushdb, SHUTDOWN, shutdown]
  - id: destructive.orchestrators
    effect: two_keys
    reason: Deleting or stopping resources needs two approvals.
    programs: [kubectl, oc, helm, terraform, tofu, docker, podman, nomad, consul, vault, virsh, gcloud, az, aws]
    arguments: [delete, drain, uninstall, destroy, undefine, rm, rmi, rb, prune, kill, purge, stop, deallocate]
    except_reads: true
  - id: destructive.kube-force
    effect: two_keys
    reason: Pruning or forcing a change can delete Kubernetes objects and needs two approvals.
    programs: [kubectl, oc, helm]
    arguments: [--prune, --prune=true, --force, --force=true, --force-replace]
  - id: destructive.kube-scale-to-zero
    effect: two_keys
    reason: Scaling to zero replicas stops a service and needs two approvals.
    programs: [kubectl, oc]
    argument_prefixes: [--replicas=0]
  # The same rule for `--replicas 0`, written as two arguments.
  - id: destructive.kube-scale-to-zero-separate
    effect: two_keys
    reason: Scaling to zero replicas stops a service and needs two approvals.
    programs: [kubectl, oc]
    options: [replicas]
    arguments: ["0"]
  - id: destructive.cloud
    effect: two_keys
    reason: Deleting or stopping resources needs two approvals.
    programs: [aws]
    argument_prefixes: [delete-, terminate-, stop-, reboot-, deregister-]
  - id: destructive.accounts
    effect: two_keys
    reason: Deleting users or groups needs two approvals.
    programs: [userdel, groupdel, deluser, delgroup]
  - id: destructive.crontab
    effect: two_keys
    reason: Deleting a crontab needs two approvals.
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
    reason: Running a command as another user on a host needs approval.
    profiles: [prod-critical, prod-standard, staging-standard]
    accounts: ["*"]

# --- requirements ---
# Requirements add approvers or deny changes based on requester, hosts and time (see docs/reference/policy.md#requirements). They can only make
# decisions stricter. If you uncomment the examples below, changes to payments hosts in prod need two approvers from the payments team, no changes
# are allowed on Fridays after 15:00, and AI agents cannot make changes in prod.
# requirements:
#   - id: payments
#     when: environment == "prod" && hosts.exists(h, h.team == "payments")
#     approval: 2 of payments
#   - {id: friday, when: "now.weekday == 'friday' && now.hour >= 15", zone: Europe/Berlin, deny: No changes before the weekend, except: break_glass}
#   - {id: agents, when: 'requester.kind == "agent" && environment == "prod"', deny: AI agents cannot make changes in production}
