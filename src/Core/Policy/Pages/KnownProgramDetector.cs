using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.Policy.Pages;

/// <summary>Recognizes well-known programs, to distinguish commands from sample output in a Markdown runbook.</summary>
internal static class KnownProgramDetector
{
    private const string ShellKeywords = "if then else elif fi for while until do done case esac { } ( ) function";

    // Programs that are common in Markdown runbooks but that the default policy does not mention.
    private const string AdditionalPrograms =
        "ansible ansible-playbook apt-key aws az bash bundle bunzip2 bzip2 cargo cf composer consul createdb crictl ctr curl dig doctl dotnet dpkg-reconfigure "
            + "drush emacs etcdctl fly flux gcloud gem gh go gpg gradle gsutil helm htop icinga2 influx ipmitool irb istioctl java journalctl k9s kcat keytool "
            + "kinit knife kops kustomize ldapsearch less logger make mkfs mkfs.ext4 mkfs.xfs mc mongo mongosh more mount mvn mysqldump nano nc ncat netplan nmcli node nomad npm npx oc "
            + "openstack packer perl pg_restore php pip pip3 pkill platform puppet python python2 python3 rabbitmqctl rails rake rclone redis-server restic "
            + "rsync ruby salt scp screen sftp sh snap ssh ssh-add ssh-copy-id ssh-keygen ssh-keyscan strace stern su sudo swapoff swapon talosctl tcpdump telnet "
            + "terraform terragrunt tkn tmux tsh ufw umount unzip update-ca-certificates useradd userdel usermod vagrant vault velero vi vim virsh virtctl visudo watch "
            + "wget xfs_growfs yarn zcat zip";

    private static readonly FrozenSet<string> Names = PolicyData.Default.AllowList.SelectMany(a => a.Programs)
        .Concat(PolicyData.Default.Rules.SelectMany(r => r.Programs).Where(p => !p.Contains('*', StringComparison.Ordinal) && p[0] != '('))
        .Concat(PolicyData.Default.ShellBuiltins).Concat(ShellKeywords.Split(' ')).Concat(AdditionalPrograms.Split(' '))
        .ToFrozenSet(StringComparer.Ordinal);

    /// <summary>Returns whether every command in a script starts with a known program. Skips continuation lines and here-documents.</summary>
    public static bool AreAllCommandsKnown(string script)
    {
        var (isContinuation, heredocDelimiter) = (false, (string?)null);
        foreach (var line in script.Split('\n'))
        {
            if (heredocDelimiter is not null)
            {
                if (line.Trim() == heredocDelimiter)
                    heredocDelimiter = null;
                continue;
            }

            if (!isContinuation && !IsKnownCommand(line))
                return false;
            isContinuation = line.EndsWith('\\') || line.EndsWith('|') || line.EndsWith("&&", StringComparison.Ordinal);
            if (line.IndexOf("<<", StringComparison.Ordinal) is >= 0 and var heredocIndex && !line.AsSpan(heredocIndex).StartsWith("<<<"))
                heredocDelimiter = line[(heredocIndex + 2)..].TrimStart('-').Trim().Split(' ')[0].Trim('\'', '"', '\\');
        }

        return true;
    }

    /// <summary>Returns whether a line starts with a known program or runs no program at all.</summary>
    public static bool IsKnownCommand(string line)
    {
        // A command substitution in an assignment also runs a program.
        if (line.IndexOf("=$(", StringComparison.Ordinal) is > 0 and var equalsIndex && IsAssignment(line[..(equalsIndex + 1)].Trim()))
            return IsKnownCommand(line[(equalsIndex + 3)..]);
        var words = line.Split([' ', '\t', ';'], StringSplitOptions.RemoveEmptyEntries);
        var program = words.FirstOrDefault(w => !IsAssignment(w));
        if (program is null || program[0] == '#')
            return true;
        var name = NestedCommandFinder.GetProgramName(program);
        // Accept a known program name in any directory, and local scripts such as `./script.sh`.
        return Names.Contains(name) || ReadOnlyCommandCatalog.ContainsProgram(name) || program.StartsWith("./", StringComparison.Ordinal);
    }

    private static bool IsAssignment(string word)
    {
        var equalsIndex = word.IndexOf('=', StringComparison.Ordinal);
        return equalsIndex > 0 && word[..equalsIndex].All(c => char.IsAsciiLetterOrDigit(c) || c == '_');
    }
}
