using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>Finds the changes of a run that neither a rollback nor an undo has reversed.</summary>
/// <param name="undos">The undo runs so far, in any state.</param>
internal sealed class UndoableChangeFinder(IReadOnlyList<Session> undos)
{
    private readonly ILookup<(SessionId Run, int Step), (SessionId Undo, PlannedStep Step, StepProgress Progress)> _attempts = (
        from undo in undos
        from step in undo.Plan.Steps
        from undone in UndoneSteps.ListForStep(step)
        from number in undone.Steps
        select (Key: (undone.Run, number), Attempt: (undo.Id, step, undo.Steps[step.Number - 1]))).ToLookup(pair => pair.Key, pair => pair.Attempt);

    /// <summary>An undo that has not finished, if there is one.</summary>
    public SessionId? ActiveUndo => undos.FirstOrDefault(undo => !undo.Ended)?.Id;

    /// <summary>Returns when the first saved copy expires, or null if the run has no automatic changes that can be undone now.</summary>
    public static DateTimeOffset? GetExpiry(Session session) => !session.Ended && !PausedRunUndoRules.CanCancel(session) ? null : session.Plan.Steps
        .Select(step => OfferedUndoRules.ToUndone(session, step))
        .Where(step => IsAutomatic(step) && session.Steps[step.Number - 1].MayHaveActed && !RefusedUndoRules.LacksUndo(session, step))
        .Min(step => (session.Steps[step.Number - 1].StartedAt ?? session.StartedAt)?.AddSeconds(step.Rollback!.LifetimeSeconds));

    /// <summary>Returns until when a finished run can be undone. Written rollbacks expire too, because their targets move on.</summary>
    public static DateTimeOffset GetDeadline(Session session) =>
        GetExpiry(session) ?? (session.CompletedAt ?? session.LastAt) + PlannedUndo.DefaultLifetime;

    // Without a lifetime, the saved objects were deleted when the run ended.
    public static bool IsAutomatic(PlannedStep step) => step is { Rollback: { Automatic: true, LifetimeSeconds: > 0 }, EnforceReadOnly: false };

    public static bool IsChange(PlannedStep step) => step switch
    {
        { IsDryRun: true } or { Omitted: not null } => false,
        { IsRepeatableCheck: true } => StepEffectAnalyzer.HasSqlAction(step),
        { Ask: not null } => step.Rollback is not null || step.Irreversible,
        { Rollback: null } when ReloadDetector.IsIndexRefresh(step) => false,
        _ => IsAutomatic(step) || StepEffectAnalyzer.Describe(step, PreviewCoverage.None).Action == EffectAction.Change,
    };

    /// <summary>Returns why the undo of a job cannot reverse the change, or null.</summary>
    public static string? FindProblem(RunChange change, DateTimeOffset now)
    {
        var step = change.Step;
        if (step.Rollback is null)
            return "it has no automatic undo";
        if (GetDeadline(change.Run) <= now || (step.Rollback.Automatic && !IsAutomatic(step)))
            return "it is too old to undo";
        if (!change.IsWritten)
            return null;
        if (StepDataFold.FindMissingRollbackOutput(change.Run, step) is not null)
            return "its rollback needs an output that the step did not produce";
        return WrittenRollbackBuilder.FindProblem(step) ?? (StepEffectAnalyzer.HasEmptyRollback(step) ? "its rollback changes nothing" : null);
    }

    /// <summary>Returns whether an undo or a rollback ended halfway, so that restored files may still lack their restart.</summary>
    public bool HasUnappliedRestore(IEnumerable<RunChange> changes) =>
        undos.Any(undo => undo.State != SessionState.Completed && ListChanges(undo).Count > 0)
        || changes.DistinctBy(change => change.Run.Id).Any(change => change.Run.Steps.Any(step => step.RollbackAttempt > 0));

    /// <summary>Lists the changes that are in place, newest first.</summary>
    public List<RunChange> ListChanges(Session run) =>
    [
        .. from step in Enumerable.Reverse(run.Plan.Steps)
           where (run.Steps[step.Number - 1].MayHaveActed || RollbackStepSelector.CanRollBack(run, step.Number)) && IsChange(step)
           where !OfferedUndoRules.HasChangedNothing(run, step)
           let hosts = ListChangedHosts(run, step).Except(ListRestoredHosts(run, step), StringComparer.Ordinal).ToImmutableArray()
           where !hosts.IsEmpty
           let undone = OfferedUndoRules.ToUndone(run, step)
           let lacksUndo = RefusedUndoRules.LacksUndo(run, step)
           select new RunChange(run, lacksUndo ? step with { Rollback = null, OfferedUndo = null, Irreversible = true } : undone, hosts),
    ];

    /// <summary>Returns the run that reversed the last of this run's automatic changes, or null if some remain.</summary>
    public SessionId? FindCompletingUndo(Session run)
    {
        if (ListChanges(run).Exists(change => IsAutomatic(change.Step)))
            return null;
        var effective = run.Plan.Steps.SelectMany(step => _attempts[(run.Id, step.Number)])
            .Where(attempt => attempt.Progress.Dispatched).Select(attempt => attempt.Undo).ToHashSet();
        return undos.LastOrDefault(undo => effective.Contains(undo.Id))?.Id;
    }

    /// <summary>Returns how much of the run was undone, or null if nothing was.</summary>
    public UndoMark? FindMark(Session run)
    {
        var effective = run.Plan.Steps.SelectMany(step => _attempts[(run.Id, step.Number)])
            .Where(attempt => RunRecapBuilder.HasSucceededAnywhere(attempt.Progress)).Select(attempt => attempt.Undo).ToHashSet();
        if (undos.LastOrDefault(undo => effective.Contains(undo.Id)) is not { } last) return null;
        var remaining = ListChanges(run).Select(change => change.Step.Number).Order().ToArray();
        if (remaining.Length == 0) return new(RunOutcome.Undone, $"Run {last.Id} undid the changes.", last.Id, FindCompletingUndo(run));
        var labels = run.Labels;
        var others = labels.IsNumbered ? $"Those of {labels.Mention(remaining)}" : "Others";
        var result = $"Run {last.Id} undid some changes. {others} remain.";
        return new(RunOutcome.PartlyUndone, result, last.Id, FindCompletingUndo(run));
    }

    private static ImmutableArray<string?> ListChangedHosts(Session run, PlannedStep step) =>
        RunChange.ToHosts(step, StepHostFold.ListChangedHosts(step, run.Steps[step.Number - 1]));

    private IEnumerable<string?> ListRestoredHosts(Session run, PlannedStep step)
    {
        foreach (var (_, undo, progress) in _attempts[(run.Id, step.Number)])
        {
            if (undo.Hosts.IsDefaultOrEmpty && progress.State == StepState.Succeeded)
                yield return null;
            foreach (var host in progress.Hosts.Values.Where(host => host.State == StepState.Succeeded))
                yield return host.Host;
        }
    }
}

/// <summary>The outcome of a run that other runs have undone.</summary>
internal sealed record UndoMark(RunOutcome Outcome, string Result, SessionId LatestUndo, SessionId? CompletingUndo);
