using System.Collections.Frozen;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>How much a line in a code block looks like the start of a command.</summary>
internal enum ShellLineKind
{
    /// <summary>A blank line or a comment.</summary>
    Empty,

    /// <summary>A known program, a script, an assignment, or any program with an option.</summary>
    Command,

    /// <summary>A lowercase word that could be the name of a program.</summary>
    UnknownProgram,

    /// <summary>A capitalized word, which usually starts a sentence but can be the name of a program.</summary>
    Sentence,

    /// <summary>Output or configuration, such as a table, a log line or <c>key: value</c>.</summary>
    Output,
}

/// <summary>Distinguishes commands from sample output. The result does not depend on policy, so a document always has the same steps.</summary>
internal static partial class ShellLineClassifier
{
    private const int MaxLineLength = 500;

    private static readonly FrozenSet<string> KnownPrograms = (
        ". : [ [[ { ! alias case cd declare echo eval exec exit export false for function if local logout popd printf pushd pwd read readonly set "
        + "shopt source test time trap true type ulimit umask unset until wait while "
        + "ansible ansible-playbook apk apt apt-get apt-key argocd awk aws az base64 bash blkid brew bundle bunzip2 bzip2 cargo cat ceph certbot cf chgrp "
        + "chmod chown chroot composer consul cp createdb crictl crontab ctr curl cut date dd df diff dig dmesg dnf docker docker-compose doctl dotnet "
        + "dpkg dpkg-reconfigure drush du eksctl emacs env etcdctl fdisk find fly flux free gcloud gem gh git go gpg gradle grep gsutil gunzip gzip head "
        + "helm hostname htop icinga2 id influx ip ipmitool iptables irb istioctl java journalctl jq k9s kcat keytool kill killall kinit knife kops "
        + "kubeadm kubectl kustomize ldapsearch less ln logger ls lsblk lsof lvcreate lvremove lvs make mc mkdir mkfs mkfs.ext4 mkfs.xfs mongo mongosh more mount mv mvn mysql "
        + "mysqldump nano nc ncat netplan netstat nginx nmcli node nohup nomad npm npx nslookup oc openssl openstack packer perl pg_dump pg_restore pgrep "
        + "php ping pip pip3 pkill podman ps psql puppet python python2 python3 rabbitmqctl rails rake rbd rclone reboot redis-cli redis-server restic "
        + "rm rmdir rpm rsync ruby salt scp screen sed service sftp sh shutdown sleep snap sort ss ssh ssh-add ssh-copy-id ssh-keygen ssh-keyscan stat "
        + "stern strace su sudo swapoff swapon sysctl systemctl tail talosctl tar tcpdump tee telnet terraform terragrunt timeout tkn tmux top touch "
        + "truncate tsh ufw umount uname unzip update-ca-certificates uptime useradd userdel usermod vagrant vault velero vi vim virsh virtctl visudo "
        + "watch wc wget which whoami xargs xfs_growfs yarn yq yum zcat zfs zip zpool zypper").Split(' ').ToFrozenSet(StringComparer.Ordinal);

    public static bool StartsWithKnownProgram(string line) => KnownPrograms.Contains(line.TrimStart().Split([' ', '\t', ';'], 2)[0]);

    public static bool HasOption(string line) => OptionRegex().IsMatch(line);

    public static ShellLineKind Classify(string line)
    {
        line = MarkdownText.Truncate(line.Trim(), MaxLineLength);
        if (line is "" or ['#', ..])
            return ShellLineKind.Empty;
        if (SettingRegex.IsMatch(line) || ResultRegex.IsMatch(line) || (TabSeparatedRegex.IsMatch(line) && !StartsWithKnownProgram(line)))
            return ShellLineKind.Output;
        if (StartsWithKnownProgram(line) || ShellSyntaxRegex.IsMatch(line))
            return ShellLineKind.Command;
        if (!ProgramNameRegex.IsMatch(line) || (TableRowRegex.IsMatch(line) && !HasOption(line)))
            return ShellLineKind.Output;
        return HasOption(line) ? ShellLineKind.Command : char.IsAsciiLetterUpper(line[0]) ? ShellLineKind.Sentence : ShellLineKind.UnknownProgram;
    }

    private static BoundedRegex SettingRegex => field ??= new(@"^[\w.-]+\s+=(\s|$)", RegexOptions.ExplicitCapture);

    // Matches what kubectl prints after a change, such as `pod "web-0" deleted`, and log lines, which a shell would run as assignments.
    private static BoundedRegex ResultRegex => field ??= new(
        @"^[a-z][\w.]*(/\S+| ""\S+"") [a-z]+ed$|^([a-z]+=(?>""[^""]*"" |\S+ ))+msg=", RegexOptions.ExplicitCapture);

    private static BoundedRegex TabSeparatedRegex => field ??= new(@"^\S+\t+[^\s#-]\S*\t+[^\s#]");

    // Matches an assignment, a script, a program in a variable or placeholder, a subshell, a function definition or a redirection.
    private static BoundedRegex ShellSyntaxRegex => field ??= new(
        @"^([A-Za-z_]\w*(\[\w+\])?\+?=|\.\.?/|~/|/\S*bin/|\S+\.(sh|py)(\s|$)|""?\$[\w{(]|<[\w -]+>[/ ]|\(|\\\w|[\w-]+ ?\(\)|>>? ?[/""$~])",
        RegexOptions.ExplicitCapture);

    private static BoundedRegex ProgramNameRegex => field ??= new(@"^([A-Za-z_/]|\d[a-z])[\w./+-]*([\s;|&<>]|$)", RegexOptions.ExplicitCapture);

    // Matches a row of column headings, or a row with at least three aligned columns.
    private static BoundedRegex TableRowRegex => field ??= new(
        @"^[A-Z][\w-]*\s{2,}[A-Z]|^\S+\s{2,}[^\s#]+\s{2,}[^\s#]", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"\s--?[A-Za-z]", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex OptionRegex();
}
