using System.IO.Enumeration;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Paths;

/// <summary>Rules for the paths and services that an automatic rollback can cover. Hosts apply them again after resolving links.</summary>
public static class HostPaths
{
    /// <summary>The maximum number of files and services in one step.</summary>
    public const int MaxItems = 200;

    /// <summary>The maximum total size of the files that one step saves on one host.</summary>
    public const int MaxSavedBytes = 64 * 1024 * 1024;

    /// <summary>The maximum number of entries whose owner and mode one step saves on one host.</summary>
    public const int MaxTreeEntries = 200_000;

    public const string ProtectedReason = "belongs to the host's SSH, sudo, network or kernel configuration, which a rollback depends on";

    /// <summary>Shell patterns. Each also covers the paths below it.</summary>
    internal static readonly ImmutableArray<string> ProtectedPaths =
    [
        "/etc/ssh", "*/.ssh", "/etc/dropbear", "/etc/default/ssh", "*/systemd/system/ssh.*", "*/systemd/system/sshd.*",
        "/etc/sudo*", "/etc/doas.*", "/etc/pam.d", "/etc/passwd", "/etc/shadow", "/etc/group", "/etc/gshadow", "/etc/nsswitch.conf", "/etc/nologin",
        "/etc/network", "/etc/netplan", "/etc/systemd/network", "/etc/NetworkManager", "/etc/sysconfig/network*", "/etc/resolv.conf",
        "/etc/nftables*", "/etc/iptables", "/etc/sysconfig/iptables", "/etc/ufw", "/etc/firewalld", "/etc/hosts.allow", "/etc/hosts.deny",
        "/proc", "/sys", "/dev", "/var/lib/cavra-saved", "/var/tmp/cavra-saved-*",
    ];

    internal static readonly ImmutableArray<string> ProtectedServices =
    [
        "ssh", "sshd", "dropbear", "network", "networking", "NetworkManager", "systemd-networkd", "nftables", "iptables", "ufw", "firewalld",
    ];

    public static string GetParent(string path) => path[..Math.Max(1, path.LastIndexOf('/'))];

    /// <summary>Returns whether the path is in the temporary copy of the step's input files or folder.</summary>
    public static bool IsStepFile(string path) => IsBelow(path, InputFile.Folder) || IsBelow(path, InputFile.StepFolderPath);

    internal static bool IsBelow(string path, string directory) => path.StartsWith(directory + "/", StringComparison.Ordinal);

    /// <summary>Removes needless slashes and dots. Returns null for a relative path, and for <c>..</c>, whose meaning depends on links.</summary>
    internal static string? Normalize(string path) => HasParent(path) ? null : NormalizeOperand(path);

    /// <summary>Like <see cref="Normalize"/>, but leaves <c>..</c> for the host to resolve, unless the plan must know where it leads.</summary>
    internal static string? NormalizeOperand(string path)
    {
        if (!path.StartsWith('/') || path.Length > 1024 || path.Any(char.IsControl))
            return null;
        var plain = "/" + string.Join('/', path.Split('/').Where(part => part is not ("" or ".")));
        var isUnclear = HasParent(plain) && (HasOwnRules(plain) || HasOwnRules(RemoveParents(plain)));
        return isUnclear ? null : plain;

        static bool HasOwnRules(string path) => IsStepFile(path + "/") || IsProtected(new("write", path));
    }

    internal static bool HasParent(string path) => (path + "/").Contains("/../", StringComparison.Ordinal);

    /// <summary>
    /// Resolves <c>..</c> as if no directory were a link, which is what every comparison of planned paths assumes. Never save or show the result.
    /// </summary>
    public static string RemoveParents(string path)
    {
        if (!HasParent(path))
            return path;
        var parts = path.Split('/');
        List<string> names = [parts[0]];
        foreach (var part in parts.Skip(1))
        {
            if (part == ".." && names is [_, .., not ".."])
                names.RemoveAt(names.Count - 1);
            else if (part != ".." || names is not [""])
                names.Add(part);
        }

        return names is [""] ? "/" : string.Join('/', names);
    }

    public static bool IsProtected(HostChangeItem item) => item.Action == HostChangeItem.Service
        ? !item.IsContainer && ProtectedServices.Contains(Path.GetFileNameWithoutExtension(item.Target))
        : item.IsChangedPath && ProtectedPaths.Any(
            pattern => FileSystemName.MatchesSimpleExpression(pattern + "/*", item.Target + "/", ignoreCase: false));
}
