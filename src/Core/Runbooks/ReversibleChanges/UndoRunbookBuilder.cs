using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Rollouts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.ReversibleChanges;

/// <summary>Builds the runbook that undoes a finished run. Each step has a preview, and needs the approvers of the steps that it undoes.</summary>
public static class UndoRunbookBuilder
{
    private const int MaxListedSteps = 10;

    public static Runbook BuildRunbook(UndoableChanges changes, TargetEnvironment environment) => new()
    {
        RunbookId = PlannedUndo.RunbookId,
        Title = AdHocRunbookBuilder.FormatStepName($"Undo run {changes.Parts[0].Undo.Run}: {changes.Title}"),
        Environments = [environment],
        Steps = [.. changes.Parts.Select(part => BuildStep(part, changes.RemainingSteps, changes.Runbook))],
    };

    /// <summary>Refuses to restore saved state to a target other than the one that it came from.</summary>
    public static Refusal? CheckTargets(UndoableChanges changes, SessionPlan plan)
    {
        var refusals =
            from original in changes.Parts.Select(part => part.Steps[0])
            let kind = ChangeKindRegistry.GetForStep(original)
            from undo in plan.Steps
            select kind.CheckUndoTarget(original, undo);
        return refusals.FirstOrDefault(refusal => refusal is not null);
    }

    private static string? DescribeOmissions(UndoPart part, ImmutableArray<int> remainingSteps)
    {
        var sentences = new List<string>();
        if (!part.SkippedPreparations.IsDefaultOrEmpty)
        {
            var skipped = string.Join(", ", part.SkippedPreparations.Select(AdHocRunbookBuilder.FormatStepName));
            sentences.Add($"This undo restarts or stops a service without first repeating {skipped}.");
            sentences.Add("If the service must be drained, drain it before you approve.");
        }

        if (!remainingSteps.IsEmpty)
            sentences.Add($"Not undone, for lack of an automatic rollback: {FormatSteps(remainingSteps)}.");
        return sentences.Count == 0 ? null : string.Join(' ', sentences);
    }

    private static RunbookStep BuildStep(UndoPart part, ImmutableArray<int> remainingSteps, SourceRunbook? original)
    {
        var newest = part.Steps[0];
        var quorum = QuorumExpression.CombineQuorums(part.Steps.Select(step => QuorumExpression.Parse(step.Quorum)).Distinct(), out _);
        var undo = new RunbookStep
        {
            Name = $"Undo {FormatSteps(part.Undo.Steps)} of run {part.Undo.Run}",
            Description = DescribeOmissions(part, remainingSteps),
            Command = new() { Argv = ["undo", "run", $"{part.Undo.Run}"] },
            Undo = part.Undo,
            SourceRunbooks = [.. SourceRunbook.ListForSteps(part.Steps).Prepend(original).OfType<SourceRunbook>()],
            // Approving the preview also accepts the later changes by others that it shows, so a person must see it.
            Critical = true,
            Quorum = (quorum ?? QuorumExpression.Parse(newest.Quorum).WithTwoKeys()).Text,
            BlastRadius = part.Steps.Max(step => step.BlastRadius),
            OnFailure = OnFailure.Pause,
            Rollout = RolloutRule.Default with { AtOnce = new(part.Steps.Min(step => step.Rollout?.AtOnce ?? 1), false) },
            Targets = [.. part.Steps.SelectMany(step => step.Targets).Distinct(StringComparer.Ordinal)],
        };
        undo = ChangeKindRegistry.GetForStep(newest).AddUndoTarget(undo, part);
        return undo with { Preview = new(undo.Command, []) { IsAuto = true } };
    }

    private static string FormatSteps(ImmutableArray<int> steps) =>
        (steps.Length == 1 ? "step " : "steps ") + string.Join(", ", steps.Order().Take(MaxListedSteps))
        + (steps.Length > MaxListedSteps ? $" and {steps.Length - MaxListedSteps} more" : "");
}
