using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Replaces a step's lock on its cluster with locks on the namespaces that its dry run has touched. The worker then keeps the step inside them.
/// The choice is final once the run has asked for its locks, so a held lock never widens.
/// </summary>
internal static class NamespaceLockRules
{
    /// <summary>Applies the result of a step's inspection, or of a preview step.</summary>
    public static Session Choose(Session session, int number, ChangeFindings? findings)
    {
        var step = session.Plan.Steps[number - 1];
        step = step.IsDryRun ? step.FindPreviewed(session.Plan.Steps) : step;

        // A budget is counted for the planned targets, and a written rollback has no dry run.
        var canNarrow = step is { ActionBudget: null, Rollback: null or { Automatic: true } } && KubeStepRules.FindClusterLock(step) is not null;
        if (session.HasChosenLocks || !canNarrow)
            return session;

        var namespaces = findings is { Namespaces.IsDefault: false } ? findings.Namespaces : [];
        return session.WithStep(step!.Number, progress => progress with { LockedNamespaces = namespaces });
    }

    public static ImmutableArray<string> GetLocks(Session session, PlannedStep step)
    {
        var locks = Narrow(session, step, step.Locks);
        return step.LockedTargets.IsDefaultOrEmpty ? locks : [.. locks.Select(name => TargetLockNames.ForRun(name, session.Id))];
    }

    /// <summary>Returns the targets that approvals and views show.</summary>
    public static ImmutableArray<string> GetTargets(Session session, PlannedStep step) => Narrow(session, step, step.Targets);

    private static ImmutableArray<string> Narrow(Session session, PlannedStep step, ImmutableArray<string> targets)
    {
        if (session.Steps[step.Number - 1].LockedNamespaces is not { IsDefaultOrEmpty: false } names)
            return targets;

        var whole = KubeStepRules.FindClusterLock(step)!;
        return [.. targets.Remove(whole).Union(names.Select(name => TargetLockNames.ForScope(whole, name)), StringComparer.Ordinal)];
    }
}
