using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>What an undo reverses, what it repeats so that this takes effect, and which later changes stay.</summary>
internal sealed class UndoOutline
{
    private readonly List<RunChange> _changes;
    private readonly List<RunChange> _reloads;
    private readonly List<LaterRestart> _restarts;
    private readonly HashSet<RunChange> _leftOut;

    /// <param name="changes">The changes to reverse, newest first.</param>
    /// <param name="runs">The runs whose restarts and reloads the requester may repeat.</param>
    /// <param name="leftOut">The changes that the requester has left out. A restart among them is not repeated.</param>
    public UndoOutline(List<RunChange> changes, List<Session> runs, HashSet<RunChange> leftOut)
    {
        _changes = changes;
        _leftOut = leftOut;
        _reloads = LaterReloadFinder.Find(changes, runs);
        _reloads.RemoveAll(leftOut.Contains);
        _restarts = LaterRestartFinder.Find(changes, runs).FindAll(restart => !_reloads.Contains(restart.Source));
        _restarts.RemoveAll(restart => leftOut.Contains(restart.Source));
        Repeated = [.. _reloads, .. _restarts.Select(restart => restart.Source).Where(source => ReloadDetector.IsRepeatable(source.Step))];
    }

    /// <summary>The steps whose whole effect the undo repeats.</summary>
    public HashSet<RunChange> Repeated { get; }

    /// <summary>All steps from which the undo runs something.</summary>
    public IEnumerable<RunChange> Sources => _changes.Concat(_reloads).Concat(_restarts.Select(restart => restart.Source));

    /// <param name="hasUnappliedRestore">Whether files may have been restored earlier without their restart.</param>
    public ImmutableArray<UndoPart> BuildParts(bool hasUnappliedRestore)
    {
        var changes = _changes.ToList();
        foreach (var reload in LaterReloadFinder.RemoveDuplicates(_reloads))
            changes.Insert(changes.FindIndex(reload.Follows), reload);
        return UndoPartBuilder.Build(changes, _restarts, canSkipRestarts: !hasUnappliedRestore);
    }

    /// <summary>Selects the changes that stay although they may have used what the undo reverses.</summary>
    public List<RunChange> SelectLaterChanges(IEnumerable<RunChange> inPlace) =>
        [.. _leftOut.Union(inPlace).Except(_changes).Except(Repeated).Where(MayDepend)];

    private bool MayDepend(RunChange later)
    {
        var earlier = _changes.FindAll(later.FollowsInJob);
        return earlier.Count > 0 && (earlier.Exists(later.MayRead) || later.IsIrreversible);
    }
}
