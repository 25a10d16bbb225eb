using System.IO.Enumeration;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Operations;

/// <summary>The protected files and services that decide who can log in. An automatic rollback covers them only under a lockout guard.</summary>
public static class AccessFiles
{
    /// <summary>The directory that exists only while systemd runs.</summary>
    public const string SystemdDirectory = "/run/systemd/system";

    public const string NoSystemdReason = "a change to logins needs the lockout guard, and the host does not run systemd";

    private static readonly string[] SocketFiles = ["*/systemd/system/ssh.socket*", "*/systemd/system/sshd.socket*"];

    /// <summary>Shell patterns. Each also covers the paths below it.</summary>
    private static readonly string[] Paths =
    [
        "/etc/ssh", "*/.ssh", "/etc/default/ssh", "*/systemd/system/ssh.service*", "*/systemd/system/sshd.service*", .. SocketFiles,
        "/etc/sudo*", "/etc/doas.*", "/etc/pam.d", "/etc/nologin", "/etc/hosts.allow", "/etc/hosts.deny",
    ];

    private static readonly string[] ReadAtReload = ["/etc/ssh/sshd_config", "/etc/ssh/sshd_config.d/*.conf", "/etc/ssh/ssh_host_*_key"];
    private static readonly string[] ReadAtRestart = ["/etc/default/ssh", "*/systemd/system/ssh.service*", "*/systemd/system/sshd.service*"];

    /// <summary>Defines the shell function <c>is_access_file PATH</c>.</summary>
    internal static string ShellFunction { get; } =
        $"is_access_file() {{ case $1/ in {string.Join('|', Paths.Select(path => path + "/*"))}) return 0 ;; esac; return 1; }}\n";

    /// <summary>Returns whether a guarded step may save the item although it is protected.</summary>
    public static bool Covers(HostChangeItem item) =>
        IsSshService(item) || (item.IsChangedPath && Paths.Any(pattern => Matches(pattern + "/*", item.Target + "/")));

    /// <summary>A user's other SSH files, such as <c>known_hosts</c>, lock nobody out and must not start to need root.</summary>
    public static bool NeedsGuard(HostChangeItem item) =>
        Covers(item) && (!Matches("*/.ssh/*", item.Target) || Matches("*/.ssh/authorized_*", item.Target));

    /// <summary>Returns whether no automatic rollback can cover a write to this path alone.</summary>
    public static bool IsProtectedDespiteGuard(string path) => HostPaths.IsProtected(new("write", path)) && !NeedsGuard(new("write", path));

    public static bool IsSshService(HostChangeItem item) => IsSocketRestart(item) || item is
    {
        Action: HostChangeItem.Service,
        Target: "ssh" or "sshd" or "ssh.service" or "sshd.service",
        Name: "start" or "restart" or "reload" or "enable",
    };

    /// <summary>
    /// Returns the user whose keys are all that root changes, or null. Root restores nothing in another user's directory, but that user can.
    /// </summary>
    public static string? FindKeyOwner(IEnumerable<HostOperation> operations)
    {
        var owners = operations.Where(operation => operation.Kind != HostOperationKind.EnterDirectory).SelectMany(ListKeyOwners).Distinct().ToList();
        return owners is [var only] ? only : null;
    }

    /// <summary>Returns what sshd still needs after the items to use its changed files, or null.</summary>
    /// <param name="areAllPerformed">Whether a successful command has certainly performed each item, in this order.</param>
    public static string? FindActivation(ImmutableArray<HostChangeItem> items, bool areAllPerformed)
    {
        if (items.Any(item => Changes(item, ReadAtRestart) || Changes(item, SocketFiles)))
            return "restart";
        var last = items.LastOrDefault(item => MayChangeSettings(item) || (areAllPerformed && IsActivation(item)));
        return last is { IsChangedPath: true } ? "reload" : null;
    }

    /// <summary>Returns whether a guarded step changes sshd's files and reloads it, which is not enough if systemd listens for it.</summary>
    public static bool LoadsOwnSettings(PlannedStep step) =>
        step is { Guard: { Activation: null, Unit: null }, Rollback.Automatic: true, HostChange: { } change } && change.Items.Any(MayChangeSettings);

    private static bool MayChangeSettings(HostChangeItem item)
    {
        var isPattern = (item.Target + item.Name).AsSpan().ContainsAny("*?[") && HostPaths.IsBelow(item.Target + "/", "/etc/ssh");
        var isWholeDirectory = item is { Target: "/etc/ssh/sshd_config.d", Action: not "mkdir" };
        return Changes(item, ReadAtReload) || (item.IsChangedPath && (isPattern || isWholeDirectory));
    }

    private static bool IsSocketRestart(HostChangeItem item) =>
        item is { Action: HostChangeItem.Service, Target: "ssh.socket" or "sshd.socket", Name: "restart" };

    private static bool IsActivation(HostChangeItem item) => IsSshService(item) && !IsSocketRestart(item) && item.Name is "reload" or "restart";

    private static IEnumerable<string?> ListKeyOwners(HostOperation operation)
    {
        foreach (var item in HostChangeItems.ListSaved(operation))
        {
            var owner = item.Target.Split('/') is ["", "home", var name, ".ssh", ..] && IsUserName(name) ? name : null;
            var keepsOwner = operation.Kind is not (HostOperationKind.ChangeOwner or HostOperationKind.MakeDirectory)
                && (operation.User ?? owner) == owner;
            yield return operation.Account == "root" && keepsOwner ? owner : null;
        }
    }

    private static bool IsUserName(string name) => name is [not '-', ..] && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.');

    private static bool Changes(HostChangeItem item, string[] patterns) =>
        item.IsChangedPath && patterns.Any(pattern => Matches(pattern, item.Target) || Matches(pattern, $"{item.Target}/{item.Name}"));

    private static bool Matches(string pattern, string path) => FileSystemName.MatchesSimpleExpression(pattern, path, ignoreCase: false);
}
