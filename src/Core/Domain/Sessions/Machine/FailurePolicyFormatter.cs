using Cavra.Actors.Hosts.Health;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Tells approvers in one line what a failure will do.</summary>
internal static class FailurePolicyFormatter
{
    private const int MaxListedSteps = 8;

    /// <summary>Describes the approved steps from their first change on, and the checks after them. Returns null if they only read.</summary>
    public static string? Format(Session session, IReadOnlyList<PlannedStep> approved)
    {
        if (approved.FirstOrDefault(step => !IsRead(step)) is not { } first)
            return null;
        // The first reads of a queue run again on each host, after the changes to the earlier hosts.
        var start = first.QueueHost is null ? first.Number : approved[0].Number;
        var last = approved[^1].Number;
        var steps = session.Plan.ListCommands().SkipWhile(step => step.Number < start)
            .TakeWhile(step => step.Number <= last || IsRead(step) || step.Phase == StepPhase.Postcheck)
            .Where(step => step.Omitted is null).ToList();
        var reversible = session.Plan.Steps.Take(last).FirstOrDefault(step => CanBeRolledBack(session, step))?.Number ?? int.MaxValue;
        var barrier = session.Plan.Steps.Take(last).Skip(reversible).Where(step => step.LineNumber > session.Plan.Steps[reversible - 1].LineNumber)
            .FirstOrDefault(step => IrreversibleChangeRules.WouldBeIrreversible(session, step))?.Number ?? int.MaxValue;
        var groups = steps.GroupBy(step => DescribeAction(session, step, reversible, barrier), StringComparer.Ordinal).ToList();
        var sentences = groups.ConvertAll(
            group => groups.Count == 1 ? $"A failure {group.Key}." : $"A failure of {FormatSteps(session.Plan, group, steps)} {group.Key}.");
        if (reversible <= last && steps.Exists(step => step.HostChange is { IsKeptAfterFailedRead: true }))
            sentences.Add("If only the final read fails, the changes stay.");
        if (reversible <= last)
            sentences.AddRange(DescribeHealth(session, steps));
        if (approved.Any(step => step.IsCleanup))
            sentences.Add("After a known failure or a cancellation, the cleanup runs first.");
        return string.Join(' ', sentences);
    }

    private static IEnumerable<string> DescribeHealth(Session session, List<PlannedStep> steps)
    {
        var saved = steps.FindAll(step => !RefusedUndoRules.IsUnsaved(session, step));
        var check = saved.Find(step => step.OnUnhealthy is not null);
        if (check?.OnUnhealthy == OnUnhealthy.Ask)
            yield return "If a running service fails its health check, the requester decides.";
        else if (check is not null)
            yield return $"A running service gets {HealthScript.GetGraceSeconds(check)} s to become healthy first. A failed health check stops no service that was down before.";

        var deployments = saved.FindAll(IsDeployment);
        if (deployments.Exists(step => step.OnUnhealthy is not null))
            yield return "A host keeps its changes while a new image runs with writable data, or if only a one-shot or new container fails.";
        if (deployments.Exists(step => step.OnUnhealthy is null))
            yield return "A rollback starts the earlier image, although its data may have been migrated.";
    }

    private static bool IsDeployment(PlannedStep step) =>
        step is { Rollback.Automatic: true, HostChange: { } change } && change.Items.Any(ContainerItems.IsDeployment);

    private static bool IsRead(PlannedStep step) => !step.IsChange || step.EnforceReadOnly || step.IsRepeatableCheck;

    private static bool CanBeRolledBack(Session session, PlannedStep step) =>
        step is { Rollback: not null, Omitted: null } && !RefusedUndoRules.IsUnsaved(session, step);

    private static string DescribeAction(Session session, PlannedStep step, int firstReversible, int firstBarrier) => step.OnFailure switch
    {
        OnFailure.Continue => "lets the run continue",
        _ when step is { OnUnhealthy: OnUnhealthy.Ask, HostChange: null } && step.Number > firstReversible => "pauses the run and keeps the changes",
        OnFailure.Rollback when step.Number >= firstBarrier => "rolls back only to the last irreversible change, and pauses there",
        OnFailure.Rollback when step.Number >= firstReversible => "rolls back the changes",
        OnFailure.Fail => "ends the run and keeps the changes",
        OnFailure.Rollback when session.Plan.Environment == TargetEnvironment.Dev => "ends the run and keeps the changes",
        _ when step.Number < firstReversible && EndsCommand(session, step) => "ends the run and keeps the changes",
        _ when step.IsUnattended && step.Number < firstReversible => "ends the run and keeps the changes",
        _ when session.Plan.RunbookId == PlannedUndo.RunbookId => "pauses the undo",
        _ => "pauses the run and keeps the changes",
    };

    private static bool EndsCommand(Session session, PlannedStep step) =>
        session.Plan.RunbookId == AdHocCommand.RunbookId && (step.OnFailure == OnFailure.Rollback || step.Number == session.Steps.Length);

    /// <summary>A repeated step has the number of its first copy. Its hosts are named if the other copies fail differently.</summary>
    private static string FormatSteps(SessionPlan plan, IEnumerable<PlannedStep> steps, List<PlannedStep> all)
    {
        var allCopies = all.ToLookup(step => step.Repeat?.First ?? step.Number);
        var byHosts = steps.GroupBy(step => step.Repeat?.First ?? step.Number)
            .GroupBy(FormatHosts, copies => allCopies[copies.Key].First().Number, StringComparer.Ordinal);
        return string.Join(" or ", byHosts.Select(numbers => FormatNumbers(plan, [.. numbers]) + numbers.Key));

        string FormatHosts(IGrouping<int, PlannedStep> copies) => copies.Count() == allCopies[copies.Key].Count()
            ? ""
            : " on " + PauseMessages.FormatNameList([.. copies.SelectMany(step => step.Repeat!.Hosts)]);
    }

    private static string FormatNumbers(SessionPlan plan, List<int> numbers)
    {
        var labels = new StepLabeler(plan);
        if (!labels.IsNumbered)
            return labels.MentionByPosition(numbers);
        if (numbers.Count == 1)
            return $"step {numbers[0]}";
        var more = numbers.Count > MaxListedSteps ? " and others" : "";
        return $"steps {RangeListFormatter.FormatNumbers(numbers.Take(MaxListedSteps))}{more}";
    }
}
