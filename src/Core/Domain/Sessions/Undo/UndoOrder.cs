using Cavra.Actors.Domain.Sessions.Machine;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>Orders the changes of several runs like the rollback of one: newest first, but a host's files before its services.</summary>
internal static class UndoOrder
{
    /// <param name="changes">The changes, newest first.</param>
    public static List<RunChange> Sort(List<RunChange> changes)
    {
        var numbered = changes.Select((change, index) => change.Step with { Number = changes.Count - index }).ToList();
        var sorted = HostRollbackOrder.PutFilesBeforeServices(numbered, numbered).Select(number => changes[^number]).ToList();
        if (sorted.SequenceEqual(changes))
            return sorted;
        KeepFilesInOrder(sorted, changes);
        var steps = changes.Zip(numbered).ToDictionary();
        return WrittenActivationOrder.PutFilesFirst(sorted.ConvertAll(change => steps[change]), numbered).ConvertAll(step => changes[^step.Number]);
    }

    /// <summary>A step that edits a file and restarts a service waits for other rollbacks. The older versions of its files must wait too.</summary>
    private static void KeepFilesInOrder(List<RunChange> sorted, List<RunChange> changes)
    {
        var newer = new HashSet<RunChange>();
        foreach (var change in changes.Where(change => change.RestoresFiles))
        {
            MoveAfterLast(sorted, change, other => newer.Contains(other) && MayShareFiles(change, other));
            newer.Add(change);
        }
    }

    private static bool MayShareFiles(RunChange change, RunChange other) =>
        HostChangeRules.AreRestoredTogether(change.Step, other.Step) && change.SharesHostWith(other);

    private static void MoveAfterLast(List<RunChange> sorted, RunChange change, Predicate<RunChange> mustPrecede)
    {
        var position = sorted.IndexOf(change);
        var last = sorted.FindLastIndex(sorted.Count - 1, sorted.Count - 1 - position, mustPrecede);
        if (last < 0)
            return;
        sorted.RemoveAt(position);
        sorted.Insert(last, change);
    }
}
