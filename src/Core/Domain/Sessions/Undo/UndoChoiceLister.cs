using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>Lists a job's changes for the person who chooses what to undo.</summary>
internal static class UndoChoiceLister
{
    /// <summary>Returns the changes in the order in which they were made, followed by the runs that have not started.</summary>
    /// <param name="inPlace">All changes of the job.</param>
    /// <param name="selected">Those that the undo reverses.</param>
    /// <param name="remaining">Why the others stay.</param>
    public static IEnumerable<UndoChoice> List(List<RunChange> inPlace, List<RunChange> selected, List<RemainingChange> remaining)
    {
        var selection = selected.ToHashSet();
        var staying = inPlace.FindAll(change => !selection.Contains(change));
        var reasons = remaining.ToLookup(change => (change.SessionId, change.StepNumber));
        var lines = inPlace.OrderBy(change => change.Position).GroupBy(change => change.SelectionId, StringComparer.Ordinal);
        var changedRuns = inPlace.Select(change => change.Run.Id).ToHashSet();
        var waiting = remaining.Where(run => !changedRuns.Contains(run.SessionId))
            .Select(run => new UndoChoice(run.SessionId, run.Name, [], IsSelected: false) { Detail = run.Detail });
        return lines.SelectMany(copies => Describe([.. copies], selection, staying, reasons)).Concat(waiting);
    }

    /// <param name="copies">The copies of one line on its hosts.</param>
    private static IEnumerable<UndoChoice> Describe(
        List<RunChange> copies, HashSet<RunChange> selection, List<RunChange> staying, ILookup<(SessionId, int), RemainingChange> reasons)
    {
        var first = copies[0];
        var createdId = first.SelectionId + KeptObjectSelector.IdSuffix;
        var choice = new UndoChoice(first.Run.Id, RunChange.RemoveQueueHost(first.Step), ListTargets(copies), IsSelected: false)
        {
            ChangedAt = first.StartedAt,
        };
        var undone = copies.FindAll(selection.Contains);
        if (undone.Count > 0)
        {
            var detail = undone.Select(FindReason).FirstOrDefault(reason => reason is not null)?.Detail ?? DescribeMerge(undone, staying);
            yield return choice with { Targets = ListTargets(undone), IsSelected = true, SelectionId = first.SelectionId, Detail = detail };
        }

        // The hosts on which a line stays get a row of their own, as do those on which it cannot be selected.
        var others = copies.Except(undone).Where(copy => FindReason(copy) is not null);
        foreach (var same in others.GroupBy(copy => undone.Count > 0 ? null : FindReason(copy)!.SelectionId, StringComparer.Ordinal))
            yield return choice with { Targets = ListTargets(same), SelectionId = same.Key, Detail = FindReason(same.First())!.Detail };

        var created = copies.SelectMany(ListReasons).FirstOrDefault(reason => reason.SelectionId == createdId);
        var deletesCreated = selection.TryGetValue(first, out var chosen) && chosen.DeletesKept;
        if (created is null && !deletesCreated)
            yield break;
        var name = KeptObjectSelector.FormatName(first.Progress.Findings!.Kept!);
        yield return choice with { Name = name, IsSelected = deletesCreated, SelectionId = createdId, Detail = created?.Detail };

        IEnumerable<RemainingChange> ListReasons(RunChange copy) => reasons[(copy.Run.Id, copy.Step.Number)];

        RemainingChange? FindReason(RunChange copy) => ListReasons(copy).FirstOrDefault(reason => reason.SelectionId != createdId);
    }

    private static ImmutableArray<string> ListTargets(IEnumerable<RunChange> copies) =>
        [.. copies.SelectMany(copy => copy.Places).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    private static string? DescribeMerge(List<RunChange> undone, List<RunChange> staying) =>
        UnselectedChangeFinder.DescribeSharing(undone.FindAll(change => change.RestoresFiles), staying) is { } sharing
            ? $"{sharing}. If the two cannot be separated, the undo stops before its approval"
            : null;
}
