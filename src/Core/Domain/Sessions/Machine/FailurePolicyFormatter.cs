using Cavra.Actors.Hosts.Health;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Tells approvers in one line what a failure will do, and which changes would stay.</summary>
internal static class FailurePolicyFormatter
{
    private const int MaxListedSteps = 8;
    private const string Ends = "ends the run and keeps the changes";
    private const string Pauses = "pauses the run and keeps the changes";
    private const string PausesUndo = "pauses the undo";
    private const string BatchesWithoutUndo = "The SQL has no undo, and any batches that it has committed stay after a failure or a cancellation.";
    private const string BatchesWithRollback = "If the SQL commits in batches, a failure or a cancellation keeps the finished ones and pauses the run.";

    /// <summary>Describes the approved steps from their first change on, and the checks after them. Returns null if they only read.</summary>
    public static string? Format(Session session, IReadOnlyList<PlannedStep> approved)
    {
        if (approved.FirstOrDefault(step => !IsRead(step)) is not { } first)
            return null;
        // The first reads of a queue run again on each host, after the changes to the earlier hosts. So do those of a loop.
        var start = first.QueueHost is null ? first.Loop?.First ?? first.Number : approved[0].Number;
        var last = approved[^1].Number;
        var steps = session.Plan.ListCommands().SkipWhile(step => step.Number < start)
            .TakeWhile(step => step.Number <= last || IsRead(step) || step.Phase == StepPhase.Postcheck)
            .Where(step => step.Omitted is null).ToList();
        var forecaster = new RollbackForecaster(session);
        var sentences = DescribeFailures(session, steps, forecaster);
        sentences.AddRange(DescribeReleases(session, forecaster, start));
        if (steps.Exists(step => step.Guard is { IgnoresExitCode: true }))
            sentences.Add("After a mere exit code, the changes stay if a new login works.");
        else if (forecaster.HasRollbacks && steps.Exists(step => step.HostChange is { IsKeptAfterFailedRead: true }))
            sentences.Add("If only the final read fails, the changes stay.");
        if (forecaster.HasRollbacks)
            sentences.AddRange(DescribeHealth(session, steps, forecaster));
        if (approved.FirstOrDefault(SqlStepRules.CanCommitBatches) is { } batches)
            sentences.Add(batches.Rollback is null ? BatchesWithoutUndo : BatchesWithRollback);
        if (approved.Any(step => step.IsCleanup))
            sentences.Add("After a known failure or a cancellation, the cleanup runs first.");
        return string.Join(' ', sentences);
    }

    private static List<string> DescribeFailures(Session session, List<PlannedStep> steps, RollbackForecaster forecaster)
    {
        var actions = new List<(PlannedStep Step, string? Action)>();
        var barriers = new SortedSet<int>();
        var passable = new List<int>();
        foreach (var step in steps)
        {
            forecaster.AdvanceTo(step.Number - 1);
            if (forecaster.RollsBack && step is { OnFailure: OnFailure.Rollback, Rollback: not null } && RefusedUndoRules.IsUnsaved(session, step))
                passable.Add(step.Number);
            // From the second item on, the later steps of a loop have made changes too.
            forecaster.AdvanceTo(step.Loop?.Last ?? step.Number);
            var action = DescribeAction(session, step, forecaster);
            actions.Add((step, action));
            if (action is null && barriers.Count <= MaxListedSteps)
                barriers.UnionWith(ListStops(step, forecaster).Select(GetOriginal));
        }

        var pause = barriers.Count == 0 ? "" : DescribePause(session.Plan, barriers);
        var groups = actions.GroupBy(entry => entry.Action ?? pause, entry => entry.Step, StringComparer.Ordinal).ToList();
        var sentences = groups.ConvertAll(
            group => groups.Count == 1 ? $"A failure {group.Key}." : $"A failure of {FormatSteps(session.Plan, group, steps)} {group.Key}.");
        if (passable.Count > 0)
            sentences.Add($"The rollback goes past {FormatOriginals(session.Plan, passable)} where that fails without a change.");
        var others = actions.Where(entry => entry.Action is not (Pauses or PausesUndo)).Select(entry => entry.Step);
        sentences.AddRange(DescribePauses(session, [.. others]));
        return sentences;
    }

    /// <summary>Names the failures that pause the run whatever the step's <c>on_failure</c> says.</summary>
    private static IEnumerable<string> DescribePauses(Session session, List<PlannedStep> steps)
    {
        if (steps.Find(step => PreviewFold.PausesAtMismatch(session, step)) is { } previewed)
            yield return $"If a change no longer matches its preview, the run {GetVerb(previewed)} without a rollback.";
        if (steps.Find(step => SqlStepRules.CanFailPartway(step) && FailureHandler.CouldReverseOrRepeat(step)) is { } partial)
            yield return $"If the SQL fails after a change that the server cannot roll back, the run {GetVerb(partial)} without a rollback.";

        static string GetVerb(PlannedStep step) => step.IsUnattended ? "stops" : "pauses";
    }

    /// <summary>If only the earlier hosts of a queue have a barrier, the rollback of the failed host ends at the changes that stay there.</summary>
    private static IEnumerable<PlannedStep> ListStops(PlannedStep failed, RollbackForecaster forecaster) =>
        forecaster.Barriers.Exists(barrier => barrier.QueueHost == failed.QueueHost)
            ? forecaster.Barriers
            : forecaster.Barriers.Concat(forecaster.Staying.Where(step => step.QueueHost == failed.QueueHost));

    /// <summary>Returns null for a rollback that pauses at a barrier.</summary>
    private static string? DescribeAction(Session session, PlannedStep step, RollbackForecaster forecaster) => step.OnFailure switch
    {
        OnFailure.Continue when step.FailsRunAtEnd => "lets the run continue, and fails it at its end",
        OnFailure.Continue => "lets the run continue",
        _ when step is { OnUnhealthy: OnUnhealthy.Ask, HostChange: null } && forecaster.HasRollbacks => Pauses,
        OnFailure.Rollback when forecaster is { RollsBack: true, Barriers.Count: > 0 } => null,
        OnFailure.Rollback when forecaster.RollsBack => DescribeRollback(session.Plan, step, forecaster),
        OnFailure.Fail => Ends,
        OnFailure.Rollback when session.Plan.Environment == TargetEnvironment.Dev || forecaster.Releases.Any() => Ends,
        _ when !forecaster.HasRollbacks && (EndsCommand(session, step) || step.IsUnattended) => Ends,
        _ when session.Plan.RunbookId == PlannedUndo.RunbookId => PausesUndo,
        _ => Pauses,
    };

    private static string DescribeRollback(SessionPlan plan, PlannedStep failed, RollbackForecaster forecaster)
    {
        var staying = forecaster.Staying.ToList();
        if (failed.Rollback is { Conditions: { IsDefaultOrEmpty: false } conditions } && !conditions.Contains("failure", StringComparer.Ordinal))
            staying.Add(failed);
        // In a queue, a line can stay on the hosts that have finished, and yet be rolled back on the one that fails before its release.
        var isKeptHere = staying.Where(step => step.QueueHost == failed.QueueHost).Select(step => step.LineNumber).ToHashSet();
        var byPlace = staying.ToLookup(step => step.LineNumber > failed.LineNumber || isKeptHere.Contains(step.LineNumber), step => step.Number);
        List<string> exceptions = [];
        if (byPlace[true].Any())
            exceptions.Add(FormatOriginals(plan, byPlace[true]));
        if (byPlace[false].Any())
            exceptions.Add($"{FormatOriginals(plan, byPlace[false])} on the earlier hosts");
        return exceptions.Count == 0 ? "rolls back the changes" : $"rolls back the changes, except those of {string.Join(", and of ", exceptions)}";
    }

    private static string DescribePause(SessionPlan plan, SortedSet<int> barriers)
    {
        var barrier = barriers.Count > 1 ? $"the latest of {FormatOriginals(plan, barriers)}" : FormatOriginals(plan, barriers);
        return $"rolls back only to {barrier}, keeps that and the earlier changes, and pauses there";
    }

    private static IEnumerable<string> DescribeReleases(Session session, RollbackForecaster forecaster, int firstStep)
    {
        var sources = forecaster.Releases.Where(release => release.Start.Number >= firstStep).Select(release => release.Source)
            .Where(source => !RefusedUndoRules.LacksUndo(session, source)).Select(source => source.Number).ToList();
        if (sources.Count > 0)
            yield return $"Only a requested undo reverses {FormatOriginals(session.Plan, sources)}. A service that does not start stays down until then.";
    }

    private static IEnumerable<string> DescribeHealth(Session session, List<PlannedStep> steps, RollbackForecaster forecaster)
    {
        var saved = steps.FindAll(step => !RefusedUndoRules.IsUnsaved(session, step));
        var check = saved.Find(step => step.OnUnhealthy is not null);
        if (check?.OnUnhealthy == OnUnhealthy.Ask)
            yield return "If a running service fails its health check, the requester decides.";
        else if (check is not null)
            yield return $"A running service gets {HealthScript.GetGraceSeconds(check)} s to become healthy first. A failed health check stops no service that was down before.";

        var deployments = saved.FindAll(step => IsDeployment(step) && !forecaster.Releases.Any(release => release.Start.Number == step.Number));
        if (deployments.Exists(step => step.OnUnhealthy is not null))
            yield return "A host keeps its changes while a new image runs with writable data, or if only a one-shot or new container fails.";
        if (deployments.Count > 0)
            yield return "A rollback starts the earlier image, although its data may have been migrated.";
        if (deployments.Exists(step => step.OnFailure != OnFailure.Continue))
            yield return "A container that is still starting after the wait pauses the run.";
    }

    private static bool IsDeployment(PlannedStep step) =>
        step is { Rollback.Automatic: true, HostChange: { } change } && change.Items.Any(ContainerItems.IsDeployment);

    private static bool IsRead(PlannedStep step) => !step.IsChange || step.EnforceReadOnly || step.IsRepeatableCheck;

    private static bool EndsCommand(Session session, PlannedStep step) =>
        session.Plan.RunbookId == AdHocCommand.RunbookId && (step.OnFailure == OnFailure.Rollback || step.Number == session.Steps.Length);

    private static int GetOriginal(PlannedStep step) => step.Repeat?.LineStep ?? step.Repeat?.First ?? step.Number;

    private static string FormatOriginals(SessionPlan plan, IEnumerable<int> numbers) =>
        FormatNumbers(plan, [.. numbers.Select(number => GetOriginal(plan.Steps[number - 1])).Distinct().Order().Take(MaxListedSteps + 1)]);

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
        if (numbers is [var only] && labels.IsOnlyCommand(only))
            return labels.Mention(only);
        if (!labels.IsNumbered)
            return labels.MentionByPosition(numbers);
        if (numbers.Count == 1)
            return $"step {numbers[0]}";
        var more = numbers.Count > MaxListedSteps ? " and others" : "";
        return $"steps {RangeListFormatter.FormatNumbers(numbers.Take(MaxListedSteps))}{more}";
    }
}
