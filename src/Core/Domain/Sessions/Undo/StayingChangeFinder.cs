using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>Tells hosts which later changes an undo must leave in place. Only a host knows whether two paths are the same file.</summary>
internal static class StayingChangeFinder
{
    // The lists are part of a host's script.
    private const int MaxChanges = 100;
    private const int MaxPaths = 5;

    /// <param name="undone">The changes that the whole undo reverses.</param>
    /// <param name="staying">The changes that its request says will stay.</param>
    public static UndoPart AddTo(UndoPart part, List<RunChange> undone, List<RunChange> staying)
    {
        if (part.IsWritten || part.Hosts.IsEmpty)
            return part;
        var steps = part.Undo.ListSavedSteps().Select(saved => (saved.Run, saved.Step)).ToHashSet();
        var own = undone.FindAll(change => steps.Contains((change.Run.Id, change.Step.Number)));
        var found =
            from later in staying
            let earlier = own.FindAll(later.Follows)
            let hosts = later.Hosts.OfType<string>().Intersect(part.Hosts, StringComparer.Ordinal).ToImmutableArray()
            where earlier.Count > 0 && !hosts.IsEmpty
            let hasCopies = HostChangeRules.AreRestoredTogether(earlier[0].Step, later.Step)
            let paths = hasCopies ? [] : ListPaths(later.Step, earlier)
            where hasCopies || !paths.IsEmpty
            orderby earlier.Exists(later.MayShareObjects) descending, later.Position
            select new StayingChange(HostChangeRules.GetRunKey(later.Run), later.Step.Number, hosts, paths);
        ImmutableArray<StayingChange> listed = [.. found.Take(MaxChanges)];
        return listed.IsEmpty ? part : part with { Undo = part.Undo with { Staying = listed } };
    }

    private static ImmutableArray<string> ListPaths(PlannedStep step, List<RunChange> earlier)
    {
        var restored = earlier.SelectMany(change => HostUndoRules.ListRestoredPaths(change.Step)).ToHashSet(StringComparer.Ordinal);
        var written = HostCommandAnalyzer.ListKnownOperations(step).Where(operation => operation.ChangesFiles).Select(operation => operation.Target);
        var paths = written.Union(HostUndoRules.ListRestoredPaths(step), StringComparer.Ordinal).Where(path => path.StartsWith('/'));
        return [.. paths.OrderByDescending(restored.Contains).Take(MaxPaths)];
    }
}
