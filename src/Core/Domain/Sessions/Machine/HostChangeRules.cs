using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>The run's part in automatic previews and rollbacks on hosts (ADR 41).</summary>
internal static class HostChangeRules
{
    /// <summary>The creation time keeps apart the runs of installations that share a host.</summary>
    public static string GetRunKey(Session session) => FormattableString.Invariant($"{session.Id}-{session.CreatedAt.ToUnixTimeSeconds()}");

    public static bool IsRestoredOnHosts(PlannedStep step) => step is { HostChange: not null, Rollback.Automatic: true };

    /// <summary>Returns what the worker must know about the other steps and its approval, or null if that is nothing.</summary>
    public static HostChangeScope? CreateScope(Session session, PlannedStep step, bool isRollback)
    {
        var scope = CreateChangeScope(session, step, isRollback);
        if (ReplicaDeletionRules.NeedsTwoApprovals(session, step))
            scope = (scope ?? new(GetRunKey(session))) with { CanDeleteLastReplica = true };
        if (OfferedUndoRules.IsWithdrawn(session, step))
            scope = (scope ?? new(GetRunKey(session))) with { CanRunUnsaved = true };
        if (session.Steps[step.Number - 1].LockedNamespaces is { IsDefaultOrEmpty: false } locked && session.Run is not { IsInspection: true })
            scope = (scope ?? new(GetRunKey(session))) with { LockedNamespaces = locked };
        return scope;
    }

    private static HostChangeScope? CreateChangeScope(Session session, PlannedStep step, bool isRollback)
    {
        if (step is { HostChange: null, Guard: null, Inspection: null } || (isRollback && step.AllHosts.IsEmpty))
            return RefusedUndoRules.CanRunUnsaved(session, step) ? new(GetRunKey(session)) { CanRunUnsaved = true } : null;
        var scope = HealthRules.AddToScope(new(GetRunKey(session)), session, step.Number, isRollback);
        var neighbors = FindStepsOnSameHosts(step, session.Plan.Steps).Where(other => other.HostChange is not null).Select(other => other.Number);
        if (RecheckRules.FindRunning(session.Steps[step.Number - 1]) is { } recheck)
            scope = AddApproval(scope, session, step) with { Recheck = recheck.Kind };
        var isInspection = session.Run is { IsInspection: true };
        if (isInspection || step.IsDryRun)
        {
            var ahead = neighbors.Where(number => (isInspection || number > step.Number) && session.Steps[number - 1].IsAhead);
            return scope with { NextStep = RecheckRules.FindNextChange(session), Steps = [.. ahead] };
        }

        if (step.Inspection is { Searches.IsDefault: false })
            scope = scope with { UncheckedHosts = GrantRules.ListUncheckedHosts(session.Steps[step.Number - 1]) };
        if (!isRollback)
            return AddApproval(scope, session, step);
        var progress = session.Steps[step.Number - 1];
        return scope with
        {
            Steps = [.. ListRemainingRollbacks(session, step).TakeWhile(IsRestoredOnHosts).Select(other => other.Number)],
            UnconfirmedHosts = [.. StepHostFold.ListChangedHosts(step, progress).Where(host => !HasCertainlyStarted(progress, host))],
            CheckStep = FindCheckToRepeat(session, step)?.Number,
        };
    }

    /// <summary>Returns whether a failed step has made its changes on every host, and may keep them.</summary>
    public static bool HasOnlyFailedRead(PlannedStep step, StepProgress progress) =>
        step.HostChange is { IsKeptAfterFailedRead: true } && progress.Reason is StepReason.ExitCode or StepReason.Timeout
        && step.Hosts.All(host => progress.Hosts.GetValueOrDefault(host.Name) is { State: StepState.Succeeded } or { HasOnlyFailedRead: true });

    public static bool HasCertainlyStarted(StepProgress progress, string host) =>
        progress.Hosts.GetValueOrDefault(host) is { Outcome: StepOutcome.Succeeded or StepOutcome.Failed, IsUnchanged: false };

    /// <summary>Returns the failed check that the step's rollback repeats. A check on the worker waits for the last automatic rollback.</summary>
    public static PlannedStep? FindCheckToRepeat(Session session, PlannedStep step)
    {
        if (!ListRemainingRollbacks(session, step).All(other => AreRestoredTogether(step, other)))
            return null;
        var check = session.Plan.Steps.Skip(step.Number).LastOrDefault(
            later => later.IsRepeatableCheck && session.Steps[later.Number - 1] is { State: StepState.Failed, Outcome: StepOutcome.Failed });
        var isLast = session.Rollback?.Remaining.All(number => number == step.Number || !IsRestoredOnHosts(session.Plan.Steps[number - 1]));
        return check is { Hosts.IsDefaultOrEmpty: true } && isLast != true ? null : check;
    }

    /// <summary>Returns whether one call to a host can restore the other step along with this automatic one.</summary>
    public static bool AreRestoredTogether(PlannedStep step, PlannedStep other) =>
        IsRestoredOnHosts(other) && other.HostChange!.Account == step.HostChange?.Account;

    public static IEnumerable<PlannedStep> FindStepsOnSameHosts(PlannedStep step, IEnumerable<PlannedStep> candidates)
    {
        var hosts = step.HostNames.ToHashSet(StringComparer.Ordinal);
        return candidates.Where(other => !other.IsDryRun && other.HostNames.Any(hosts.Contains));
    }

    private static HostChangeScope AddApproval(HostChangeScope scope, Session session, PlannedStep step) =>
        PreviewFold.AddApproved(scope, session, step) with
        {
            CanRunUnsaved = RefusedUndoRules.CanRunUnsaved(session, step),
            IsUndoOffered = RefusedUndoRules.IsOffered(session, step),
        };

    private static IEnumerable<PlannedStep> ListRemainingRollbacks(Session session, PlannedStep step) =>
        FindStepsOnSameHosts(step, (session.Rollback?.Remaining ?? []).Select(number => session.Plan.Steps[number - 1]));
}
