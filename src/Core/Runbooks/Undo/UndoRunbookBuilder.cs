using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Undo;

/// <summary>Builds the runbook that undoes finished runs. Each step needs the approvers of the steps that it undoes.</summary>
public static class UndoRunbookBuilder
{
    private const int MaxListedSteps = 10;

    public static Runbook BuildRunbook(UndoableChanges changes, TargetEnvironment environment) => new()
    {
        RunbookId = PlannedUndo.RunbookId,
        Title = AdHocRunbookBuilder.FormatStepName($"Undo {FormatRuns(changes.Parts)}: {changes.Title}"),
        Environments = [environment],
        WorkerRequirements = changes.Requirements ?? new(),
        Steps = [.. changes.Parts.Select(part => BuildStep(part, changes))],
    };

    /// <summary>Refuses to restore saved state to a target other than the one that it came from.</summary>
    public static Refusal? CheckTargets(UndoableChanges changes, SessionPlan plan)
    {
        var refusals =
            from original in changes.Parts.SelectMany(part => part.Steps)
            from undo in plan.Steps
            select RowUndoRules.CheckAddress(original, undo);
        return refusals.FirstOrDefault(refusal => refusal is not null);
    }

    private static string? DescribeOmissions(UndoPart part, UndoableChanges changes)
    {
        List<string> sentences = [.. changes.Warnings.IsDefault ? [] : changes.Warnings];
        if (changes.PausedRun is { } paused)
            sentences.Add($"Paused run {paused.Id} was cancelled for this undo, and cannot be resumed.");
        if (!part.SkippedPreparations.IsDefaultOrEmpty)
        {
            var skipped = string.Join(", ", part.SkippedPreparations.Select(AdHocRunbookBuilder.FormatStepName));
            sentences.Add($"This undo restarts or stops a service without first repeating {skipped}.");
            sentences.Add("If the service must be drained, drain it before you approve.");
        }

        foreach (var restart in part.Undo.Restarts.IsDefault ? [] : part.Undo.Restarts.Take(MaxListedSteps))
        {
            var action = restart.Name == HostChangeItem.Run ? restart.Target : $"{restart.Name} of {restart.Target}";
            sentences.Add($"This undo repeats the ticket's later {action}.");
        }

        if (part is { IsWritten: true, Undo.Steps.IsEmpty: true })
            return $"This undo repeats a command of run {part.Undo.Run} to apply what it restores: {AdHocRunbookBuilder.FormatStepName(part.Steps[0].Name)}";
        // The approvers of the undo may have no access to these runs, so their commands are not named.
        if (!changes.RemainingRuns.IsDefaultOrEmpty)
            sentences.Add($"Some changes are not undone: see {FormatNumbers("run", changes.RemainingRuns.Select(run => run.Value))}.");
        if (!changes.RemainingSteps.IsEmpty)
            sentences.Add($"Not undone, for lack of an automatic rollback: {FormatSteps(changes.RemainingSteps)}.");
        return sentences.Count == 0 ? null : string.Join(' ', sentences);
    }

    private static RunbookStep BuildStep(UndoPart part, UndoableChanges changes)
    {
        var newest = part.Steps[0];
        var quorum = QuorumExpression.CombineQuorums(part.Steps.Select(step => QuorumExpression.Parse(step.Quorum)).Distinct(), out _);
        var runbooks = part.Runbooks.IsDefault ? [] : part.Runbooks;
        var undo = new RunbookStep
        {
            Name = FormatName(part),
            Description = DescribeOmissions(part, changes),
            Command = new() { Argv = ["undo", "run", .. part.Undo.ListRuns().Select(run => $"{run.Run}")] },
            Undo = part.Undo,
            SourceRunbooks = [.. runbooks, .. SourceRunbook.ListForSteps(part.Steps)],
            // Approving the preview also accepts the later changes by others that it shows, so a person must see it.
            Critical = true,
            Quorum = (quorum ?? QuorumExpression.Parse(newest.Quorum).WithTwoKeys()).Text,
            BlastRadius = part.Steps.Max(step => step.BlastRadius),
            OnFailure = OnFailure.Pause,
            Guard = UndoGuard.ForPart(part),
            Rollout = RolloutRule.Default with { AtOnce = new(part.Steps.Min(step => step.Rollout?.AtOnce ?? 1), false) },
            Targets = [.. part.Steps.SelectMany(step => step.Targets).Distinct(StringComparer.Ordinal)],
        };
        if (part.IsWritten)
            return WrittenRollbackBuilder.AddCommand(undo, part);
        undo = TargetKinds.Get<IUndoRules>(newest).AddUndoTarget(undo, part);
        return undo with { Preview = new(undo.Command, []) { IsAuto = true } };
    }

    private static string FormatName(UndoPart part) => part.Undo switch
    {
        { Steps.IsEmpty: true } => "Activate the restored files",
        { Older.IsDefaultOrEmpty: true } => $"Undo {FormatSteps(part.Undo.Steps)} of run {part.Undo.Run}",
        _ => $"Undo {FormatRuns([part])}",
    };

    private static string FormatRuns(IEnumerable<UndoPart> parts) =>
        FormatNumbers("run", parts.SelectMany(part => part.Undo.ListRuns()).Where(run => !run.Steps.IsEmpty).Select(run => run.Run.Value));

    private static string FormatSteps(ImmutableArray<int> steps) => FormatNumbers("step", steps.Select(step => (long)step));

    private static string FormatNumbers(string noun, IEnumerable<long> values)
    {
        var numbers = values.Distinct().Order().ToList();
        var list = $"{noun}{(numbers.Count == 1 ? "" : "s")} {string.Join(", ", numbers.Take(MaxListedSteps))}";
        return numbers.Count > MaxListedSteps ? $"{list} and {numbers.Count - MaxListedSteps} more" : list;
    }
}
