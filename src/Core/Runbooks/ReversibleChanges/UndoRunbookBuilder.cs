using Cavra.Actors.Databases;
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
        Steps = [.. changes.Parts.Select(part => BuildStep(part, changes.RemainingSteps))],
    };

    /// <summary>Refuses to restore rows into a database other than the one that they came from.</summary>
    public static Refusal? CheckDatabaseAddresses(UndoableChanges changes, SessionPlan plan)
    {
        var moved =
            from saved in changes.Parts.Select(part => part.Steps[0].Database).OfType<PlannedDatabase>()
            join current in plan.Steps.Select(step => step.Database).OfType<PlannedDatabase>() on saved.Name equals current.Name
            where FormatAddress(saved) != FormatAddress(current)
            select Refusal.Create(ApiError.DatabaseInvalid,
                $"The address of the database {saved.Name} has changed from {FormatAddress(saved)} to {FormatAddress(current)}. "
                + "To undo the run, change it back.");
        return moved.FirstOrDefault();
    }

    private static string FormatAddress(PlannedDatabase database)
    {
        var address = database.Endpoint + new Uri(database.Url).AbsolutePath;
        return database.Jump is { } jump ? $"{address} via {jump.Address}:{jump.Port}" : address;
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

    private static RunbookStep BuildStep(UndoPart part, ImmutableArray<int> remainingSteps)
    {
        var newest = part.Steps[0];
        var command = new StepCommand { Argv = newest.Database is null ? ["undo", "run", $"{part.Undo.Run}"] : [$"undo run {part.Undo.Run}"] };
        var namespaces = part.Steps.Select(step => step.Cluster?.WriteNamespaces is [var name] ? name : null).Distinct().ToList();
        var quorum = QuorumExpression.CombineQuorums(part.Steps.Select(step => QuorumExpression.Parse(step.Quorum)).Distinct(), out _);
        return new()
        {
            Name = $"Undo {FormatSteps(part.Undo.Steps)} of run {part.Undo.Run}",
            Description = DescribeOmissions(part, remainingSteps),
            Command = command,
            Undo = part.Undo,
            Preview = new(command, []) { IsAuto = true },
            // Approving the preview also accepts the later changes by others that it shows, so a person must see it.
            Critical = true,
            Quorum = (quorum ?? QuorumExpression.Parse(newest.Quorum).WithTwoKeys()).Text,
            BlastRadius = part.Steps.Max(step => step.BlastRadius),
            OnFailure = OnFailure.Pause,
            Connector = newest.Database is null ? StepFieldSchemas.GetDefaultConnector(part.Hosts) : PlannedDatabase.ConnectorName,
            Database = newest.Database?.Name,
            Hosts = part.Hosts,
            Become = newest.HostChange?.Account,
            Rollout = RolloutRule.Default with { AtOnce = new(part.Steps.Min(step => step.Rollout?.AtOnce ?? 1), false) },
            Cluster = newest.Cluster?.Name,
            Namespace = namespaces is [var only] ? only : null,
            Targets = [.. part.Steps.SelectMany(step => step.Targets).Distinct(StringComparer.Ordinal)],
        };
    }

    private static string FormatSteps(ImmutableArray<int> steps) =>
        (steps.Length == 1 ? "step " : "steps ") + string.Join(", ", steps.Order().Take(MaxListedSteps))
        + (steps.Length > MaxListedSteps ? $" and {steps.Length - MaxListedSteps} more" : "");
}
