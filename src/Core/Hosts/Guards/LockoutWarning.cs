using System.Buffers;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Guards;

/// <summary>Tells approvers that a step appears to change logins without a lockout guard. It is advice, and decides nothing.</summary>
public static class LockoutWarning
{
    public const string Field = "lockout";

    public const string Text = "No lockout guard covers this change. If it blocks Cavra's login, the host does not revert it.";

    private static readonly string[] FirewallPrograms = ["iptables", "ip6tables", "iptables-restore", "nft", "ufw", "firewall-cmd", "netplan"];
    private static readonly string[] AccountPrograms = ["usermod", "userdel", "deluser", "passwd", "gpasswd", "chage", "chsh"];
    private static readonly string[] HomePrograms = ["chmod", "chown", "chgrp", "setfacl", "rm"];

    /// <summary>Each view of a plan asks about every step, so only commands with one of these are parsed.</summary>
    private static readonly SearchValues<string> Hints = SearchValues.Create(
        ["ssh", "/etc/", "network", "Network", "firewalld", .. FirewallPrograms, .. AccountPrograms, .. HomePrograms], StringComparison.Ordinal);

    public static bool AppliesTo(PlannedStep step)
    {
        if (step is not { Guard: null, IsChange: true, Connector: ShellConnectors.Ssh }
            || step.Hosts.IsDefaultOrEmpty
            || !step.Command.Argv.Append(step.WorkingDirectory).Any(text => text.AsSpan().ContainsAny(Hints)))
            return false;
        var effects = HostCommandAnalyzer.AnalyzeForUndo(step, step.Command, []);
        if (effects.Operations.SelectMany(HostChangeItems.ListSaved).Any(ConcernsLogins) || LoginHome.MayChange(effects.Operations, step.Hosts))
            return true;
        return effects.Problem is not null
            && CommandAnalyzer.Analyze(step.Command, isOnHosts: true).Commands.Any(command => MayChangeLogins(command, step.Hosts));
    }

    private static bool ConcernsLogins(HostChangeItem item) => AccessFiles.NeedsGuard(item)
        || (HostPaths.IsProtected(item) && (item.Action == HostChangeItem.Service || HostPaths.IsBelow(item.Target, "/etc")));

    private static bool MayChangeLogins(AnalyzedCommand command, ImmutableArray<PlannedHost> hosts)
    {
        var words = command.Arguments.Select(word => word.Text).Where(text => text.Length > 0).ToList();
        return command.Program switch
        {
            _ when command.AppearsReadOnly => false,
            "sudo" or "doas" => false,
            "systemctl" or "service" => words.Exists(word => ConcernsLogins(new(HostChangeItem.Service, word))),
            var program when FirewallPrograms.Contains(program) => true,
            var program when AccountPrograms.Contains(program) => hosts.Any(host => words.Contains(host.User)),
            var program when HomePrograms.Contains(program) && words.Exists(IsHome) => true,
            _ => words.Exists(word => ConcernsLogins(new("write", word))),
        };

        bool IsHome(string word) => word[0] is '/' or '~' && LoginHome.MayMatch(word, hosts);
    }
}
