using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>Finds the restarts that would interrupt a service although the undo gives it nothing new to read.</summary>
internal static class NeedlessRestartRules
{
    public const string Reason = "nothing is restored that another restart or reload would apply";

    /// <summary>Lists the restarts whose written rollback is another restart. For an automatic one, the host decides.</summary>
    public static HashSet<RunChange> ListWritten(List<RunChange> changes) =>
    [
        .. changes.Where(change => ActivationRules.IsRolledBackByReload(change.Step) && ReloadDetector.IsRepeatable(change.Step))
            .Where(change => !change.Hosts.Any(host => MayAffect(changes, host))),
    ];

    /// <summary>Returns whether undoing the changes may alter what a service on the host reads, which includes any database.</summary>
    public static bool MayAffect(IEnumerable<RunChange> changes, string? host) => changes
        .Where(change => host is null || change.Hosts is [null] || change.Hosts.Contains(host))
        .Any(change => ActivationRules.RestoresContent(change.Step) || IsBuild(change));

    private static bool IsBuild(RunChange change) => ActivationRules.IsOwnRollback(change.Step) && !ReloadDetector.IsRestartOrReload(change.Step);
}
