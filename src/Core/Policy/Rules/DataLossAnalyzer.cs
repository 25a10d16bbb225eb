using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Recognizes the commands that are known to destroy data or to replace a password. It chooses labels and what an undo selects, and never
/// decides what needs approval. An unknown program can do both.
/// </summary>
internal static class DataLossAnalyzer
{
    private static readonly FrozenSet<string> Erasers = WordSet.FromText(
        "shred wipe srm truncate dropdb pg_dropcluster mke2fs wipefs blkdiscard lvremove vgremove pvremove");

    private static readonly FrozenSet<string> RedisDeletions = WordSet.FromText(
        "flushall flushdb del unlink hdel lpop rpop lrem ltrim srem spop zrem xdel xtrim");

    private static readonly FrozenSet<string> KubernetesStores = WordSet.FromText("""
        ns namespace namespaces project pv persistentvolume persistentvolumes pvc persistentvolumeclaim persistentvolumeclaims
        crd crds customresourcedefinition customresourcedefinitions volumesnapshot volumesnapshots
        """);

    public static bool DestroysData(StepCommand command, CommandAnalysisResult analysis) =>
        analysis.Commands.Any(call => !call.AppearsReadOnly && (DeletesRows(call) || DeletesFiles(call)))
        || (command.Shell && EmptyingRegex.IsMatch(command.Argv[0]));

    public static bool ReplacesPassword(CommandAnalysisResult analysis) => analysis.Commands.Any(call => call.Program switch
    {
        _ when call.AppearsReadOnly => false,
        "passwd" or "chpasswd" or "htpasswd" or "smbpasswd" => true,
        "usermod" => HasAny(call, "-p", "--password"),
        _ => PasswordRegex.IsMatch(string.Join(' ', call.Arguments.Select(word => word.Text))),
    });

    private static bool DeletesRows(AnalyzedCommand call) => SqlDataLossDetector.DestroysData(call.Sql, call.Arguments.Select(word => word.Text));

    private static bool DeletesFiles(AnalyzedCommand call) => call.Program switch
    {
        "rm" or "unlink" => !RemovesOnlyLocks(call),
        "find" => HasAny(call, "-delete"),
        "rsync" => HasPrefix(call, "--del") && !HasAny(call, "--dry-run") && !HasLetter(call, 'n'),
        "cp" => call.Arguments is [{ Text: "/dev/null" }, _],
        "dd" => HasPrefix(call, "of=/dev/") && !HasAny(call, "of=/dev/null"),
        "journalctl" => HasPrefix(call, "--vacuum"),
        "redis-cli" or "valkey-cli" => call.Arguments.Any(word => RedisDeletions.Contains(word.Text.ToLowerInvariant())),
        "zfs" or "zpool" or "btrfs" => HasAny(call, "destroy", "rollback") || (HasAny(call, "subvolume") && HasAny(call, "delete")),
        "git" => HasAny(call, "--hard") || (HasAny(call, "clean") && HasLetter(call, 'f')),
        "userdel" or "deluser" => HasLetter(call, 'r') || HasPrefix(call, "--remove"),
        "crontab" => HasLetter(call, 'r'),
        "pg_restore" => HasAny(call, "-c", "--clean"),
        "mysqladmin" or "mariadb-admin" => HasAny(call, "drop"),
        "rabbitmqctl" => HasAny(call, "purge_queue", "delete_queue", "delete_vhost", "reset", "force_reset"),
        "postsuper" => HasAny(call, "-d"),
        "terraform" or "tofu" => HasAny(call, "destroy"),
        "aws" => HasAny(call, "s3") && HasAny(call, "rm", "rb", "--delete") && !HasAny(call, "--dryrun"),
        "kubectl" or "oc" => HasAny(call, "delete") && call.Arguments.Any(word => KubernetesStores.Contains(word.Text.Split('/')[0])),
        "docker" or "podman" when HasAny(call, "volume") => HasAny(call, "rm", "remove", "prune"),
        var name => Erasers.Contains(name) || name.StartsWith("mkfs", StringComparison.Ordinal) || ContainerRules.DeletesVolumes(call),
    };

    private static bool RemovesOnlyLocks(AnalyzedCommand call) =>
        call.Arguments.Where(word => !word.Text.StartsWith('-')).ToList() is [_, ..] paths
        && paths.TrueForAll(path => !path.Dynamic && Path.GetExtension(path.Text) is ".pid" or ".lock" or ".sock");

    private static bool HasAny(AnalyzedCommand call, params string[] texts) => call.Arguments.Any(word => texts.Contains(word.Text));

    private static bool HasPrefix(AnalyzedCommand call, string prefix) =>
        call.Arguments.Any(word => word.Text.StartsWith(prefix, StringComparison.Ordinal) && word.Text != "--delay-updates");

    private static bool HasLetter(AnalyzedCommand call, char letter) =>
        call.Arguments.Any(word => word.Text is ['-', not '-', ..] && word.Text.Contains(letter, StringComparison.Ordinal));

    /// <summary>Matches a redirection without output, such as <c>: &gt; FILE</c>.</summary>
    private static BoundedRegex EmptyingRegex => field ??= new(
        """((^|[;\n]|&&|\|\|)\s*|(^|[;\n'"]|&&|\|\|)\s*(:|true|cat /dev/null)\s*)>\s*(?!/dev/)[^&>\s]""",
        RegexOptions.ExplicitCapture, limitMs: 5000);

    private static BoundedRegex PasswordRegex => field ??= new(
        @"\balter\s+(user|role)\b[^;]{0,200}?\b(password|identified)\b|\bset\s+(password|requirepass)\b|\bchange_password\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, limitMs: 5000);
}
