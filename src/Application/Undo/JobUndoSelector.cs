using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Undo;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Undo;

/// <summary>Decides which changes of a job one run reverses, and which stay. A job is a ticket's runs, or a list of runs.</summary>
public sealed class JobUndoSelector(
    UndoHistoryReader history, UndoRequestBuilder requests, RunAuthorizer access, ServiceAccountAuthorizer accounts,
    TimeProvider time)
{
    private const int MaxUndoneRuns = 100;
    private const int MaxChangesInRefusal = 10;

    public async Task<UndoSelection> SelectAsync(Actor actor, UndoJob job, CancellationToken cancellationToken)
    {
        var (ticket, ids, _) = job;
        var wanted = ids.IsEmpty ? [.. (await history.ListTicketAsync(actor, ticket!, cancellationToken)).Select(run => run.SessionId)] : ids;
        if (wanted.Length > UndoHistoryReader.MaxRuns)
            return RefuseAsTooWide($"the ticket has more than {UndoHistoryReader.MaxRuns} runs");
        var runs = await history.LoadVisibleAsync(actor, wanted, cancellationToken);
        runs.RemoveAll(run => ticket is not null && run.TicketId != ticket);
        if (ids.Except(runs.Select(run => run.Id)).ToList() is [var missing, ..])
            return UndoSelection.Refuse(ApiError.NotFound, $"Run {missing} was not found{(ticket is null ? "" : " in this ticket")}.");
        if (runs.Count == 0)
            return UndoSelection.Refuse(ApiError.NotFound, "The ticket has no runs.");
        return await SelectChangesAsync(actor, runs, job, cancellationToken);
    }

    private async Task<UndoSelection> SelectChangesAsync(Actor actor, List<Session> loaded, UndoJob job, CancellationToken cancellationToken)
    {
        var runs = loaded.FindAll(run => run.Plan.RunbookId != PlannedUndo.RunbookId && ListChangeSteps(run).Any() && !IsRejectedCommand(run));
        var finder = await history.CreateFinderAsync(runs, cancellationToken);
        if ((finder.ActiveUndo ?? runs.Find(IsMakingChanges)?.Id) is { } active)
            return UndoSelection.RefuseAsBusy(active);

        var permissions = await access.LoadAsync(actor.Tenant, runs.Select(run => run.Id), cancellationToken);
        var revivals = await history.CreateRevivalFinderAsync(runs, cancellationToken);
        var changes = new List<RunChange>();
        var remaining = runs.Where(run => !run.Ended).Select(DescribeWaitingRun).ToList();
        // Approvals can come in any order, so the IDs do not tell which run acted first.
        var byRun = runs.Where(run => run.Ended).Select(finder.ListChanges).Where(list => list.Count > 0).ToList();
        foreach (var change in byRun.OrderByDescending(list => (list[^1].StartedAt, list[0].Run.Id.Value)).SelectMany(list => list))
        {
            var denial = permissions.CheckControl(actor, change.Run.Id) ?? accounts.CheckScope(actor, change.Run.Plan.RunbookId, null);
            var problem = denial is null ? UndoableChangeFinder.FindProblem(change, time.GetUtcNow()) : "you are not allowed to control its run";
            problem ??= revivals.FindProblem(change);
            if (problem is null)
                changes.Add(change);
            else
                remaining.Add(change.ToRemaining(problem));
        }

        List<RunChange> inPlace = [.. byRun.SelectMany(list => list)];
        // A mistyped ID must not undo the change that its sender wanted to keep.
        if (job.LeftOutIds.FirstOrDefault(id => !inPlace.Exists(change => IsIdOf(id, change))) is { } unknown)
            return new(null, FieldRefusalFactory.Create("leave_out", $"has {unknown}, which is not one of the changes in place"));
        var leftOut = ApplySelection(job, inPlace, changes, remaining, finder);
        var choices = UndoChoiceLister.List(inPlace, changes, remaining).Take(UndoRequestBuilder.MaxListedChanges).ToImmutableArray();
        if (changes.Count == 0)
            return RefuseAsEmpty(remaining) with { Remaining = [.. remaining.Take(UndoRequestBuilder.MaxListedChanges)], Choices = choices };
        if (FindWidthProblem(changes) is { } tooWide)
            return RefuseAsTooWide(tooWide);
        var selection = await requests.BuildAsync(actor, changes, loaded, remaining, leftOut, revivals, cancellationToken);
        var undo = selection.Request!.Undo! with
        {
            RemainingRuns = [.. selection.Remaining.Select(change => change.SessionId).Except(selection.WarnedRuns)],
            Requirements = CombineRequirements(changes),
        };
        var names = Enumerable.Reverse(changes).GroupBy(change => change.SelectionId, StringComparer.Ordinal).Select(RunChange.FormatName)
            .Take(UndoRequestBuilder.MaxListedChanges);
        return selection with { Request = selection.Request with { Undo = undo }, Undone = [.. names], Choices = choices };
    }

    private static bool IsIdOf(string id, RunChange change) => id == change.SelectionId || id == change.SelectionId + KeptObjectSelector.IdSuffix;

    /// <summary>Moves the changes that are not selected to the remaining ones, and returns those that the requester has left out.</summary>
    private static HashSet<RunChange> ApplySelection(
        UndoJob job, List<RunChange> inPlace, List<RunChange> changes, List<RemainingChange> remaining, UndoableChangeFinder finder)
    {
        var leftOut = changes.Where(change => job.LeftOutIds.Contains(change.SelectionId)).Select(change => change with { IsLeftOut = true })
            .ToDictionary(change => change, change => change.ToRemaining("it was left out") with { SelectionId = change.SelectionId });
        LeaveOut(changes, remaining, leftOut);
        LeaveOut(changes, remaining, ListWithheld(job, changes, [.. leftOut.Keys.Union(inPlace.Except(changes))]));
        remaining.AddRange(KeptObjectSelector.Apply(changes, job.SelectionIds));
        if (!finder.HasUnappliedRestore(changes))
        {
            var needless = NeedlessRestartRules.ListWritten(changes);
            LeaveOut(changes, remaining, needless.ToDictionary(change => change, change => change.ToRemaining(NeedlessRestartRules.Reason)));
        }

        var partial = changes.Where(change => change is { IsWritten: false, Step.HostChange.IsPartial: true });
        remaining.AddRange(partial.Select(change => change.ToRemaining("only its listed files are restored")));
        return [.. leftOut.Keys];
    }

    private static void LeaveOut(List<RunChange> changes, List<RemainingChange> remaining, Dictionary<RunChange, RemainingChange> omitted)
    {
        remaining.InsertRange(0, changes.Where(omitted.ContainsKey).Select(change => omitted[change]));
        changes.RemoveAll(omitted.ContainsKey);
    }

    private static Dictionary<RunChange, RemainingChange> ListWithheld(UndoJob job, List<RunChange> changes, List<RunChange> staying)
    {
        if (job is { Ticket: not null, Runs.IsEmpty: false, LeftOutIds.Count: 0 })
            return [];
        if (job.SelectionIds is { } selected)
        {
            var reasons = UnselectedChangeFinder.Find(changes, staying, selected);
            var names = reasons.Keys.GroupBy(change => change.SelectionId, StringComparer.Ordinal)
                .ToDictionary(copies => copies.Key, RunChange.FormatName, StringComparer.Ordinal);
            return reasons.Keys.ToDictionary(
                change => change,
                change => change.ToRemaining(reasons[change]) with { SelectionId = change.SelectionId, Name = names[change.SelectionId] });
        }

        var barrier = UndoBarrier.Find(changes, staying);
        return barrier?.Withheld.ToDictionary(change => change, change => change.ToRemaining(ExplainWithheld(change, barrier))) ?? [];
    }

    private static string ExplainWithheld(RunChange change, UndoBarrier barrier) =>
        $"{barrier.Irreversible.Label} cannot be undone, and may depend on it. "
        + $"To undo it anyway, run `cavra run undo --all {ShellQuoting.Quote(change.Run.TicketId)} --only {change.Run.Id}`";

    private static IEnumerable<PlannedStep> ListChangeSteps(Session run) => run.Plan.Steps.Where(UndoableChangeFinder.IsChange);

    private static bool IsRejectedCommand(Session run) =>
        run.Plan.RunbookId == AdHocCommand.RunbookId && RunRecapBuilder.FindOutcome(run) is { Outcome: RunOutcome.Rejected };

    private static bool IsMakingChanges(Session run) => !run.Ended && ListChangeSteps(run).Any(step => run.Steps[step.Number - 1].Dispatched);

    private static RemainingChange DescribeWaitingRun(Session run) =>
        new(run.Id, ListChangeSteps(run).First().Number, run.Plan.Title, "it has not started, and can still run unless you cancel it");

    private static string? FindWidthProblem(List<RunChange> changes)
    {
        if (changes.DistinctBy(change => change.Run.Id).Count() > MaxUndoneRuns)
            return $"more than {MaxUndoneRuns} runs have changes to undo";
        if (changes.Exists(change => change.Run.Plan.Environment != changes[0].Run.Plan.Environment))
            return "the changes are in several environments";
        return ListSegments(changes).Skip(1).Any() ? "the changes need workers in several network segments" : null;
    }

    private static IEnumerable<string> ListSegments(List<RunChange> changes) => changes
        .Select(change => change.Run.Plan.Requirements.NetworkSegment).Except([new WorkerRequirements().NetworkSegment], StringComparer.Ordinal);

    private static WorkerRequirements CombineRequirements(List<RunChange> changes)
    {
        var capabilities = changes.Where(change => change.IsWritten).SelectMany(change => change.Run.Plan.Requirements.Capabilities);
        var requirements = new WorkerRequirements { Capabilities = [.. capabilities.Distinct(StringComparer.Ordinal)] };
        return requirements with { NetworkSegment = ListSegments(changes).FirstOrDefault(requirements.NetworkSegment) };
    }

    private static UndoSelection RefuseAsTooWide(string problem) =>
        new(null, FieldRefusalFactory.Create("session_ids", $"{problem}. Select the runs to undo"));

    private static UndoSelection RefuseAsEmpty(List<RemainingChange> remaining)
    {
        var reasons = remaining.Take(MaxChangesInRefusal).Select(change => $" Run {change.SessionId} ({change.Name}): {change.Detail}.");
        var rest = remaining.Count > MaxChangesInRefusal ? $" {remaining.Count - MaxChangesInRefusal} more changes stay." : "";
        return UndoSelection.Refuse(ApiError.NothingToUndo, $"No changes are left for this undo.{string.Concat(reasons)}{rest}");
    }
}
