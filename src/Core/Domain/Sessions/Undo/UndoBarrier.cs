using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>A job's last irreversible change. As in a <see cref="RollbackBarrier"/>, it can depend on any earlier change.</summary>
/// <param name="Withheld">The changes that only their selection by a person can reverse.</param>
internal sealed record UndoBarrier(RunChange Irreversible, HashSet<RunChange> Withheld)
{
    /// <summary>Returns null if no reversible change precedes an irreversible one.</summary>
    public static UndoBarrier? Find(List<RunChange> reversible, IEnumerable<RunChange> staying)
    {
        if (FindLast(staying.Where(change => change.IsIrreversible)) is not { } irreversible)
            return null;
        var earlier = reversible.FindAll(irreversible.FollowsAsTyped);
        if (earlier.Count == 0)
            return null;
        var boundary = FindLast(reversible.Except(earlier).Where(change => EndsOutage(change, earlier))) ?? irreversible;
        var later = reversible.FindAll(change => change.FollowsAsTyped(boundary));
        var idle = later.Where(change => AppliesFiles(change) && earlier.Exists(change.MayRead))
            .Where(change => !later.Exists(other => ActivationRules.RestoresContent(other.Step) && change.MayRead(other)));
        return new(irreversible, [.. reversible.Except(later), .. idle]);
    }

    private static RunChange? FindLast(IEnumerable<RunChange> changes) =>
        changes.GroupBy(change => change.Run.Id).Select(run => run.MaxBy(change => change.Step.LineNumber)!).MaxBy(change => change.Position);

    /// <summary>Reversing a start, but not the earlier stop, would leave the service down.</summary>
    private static bool EndsOutage(RunChange change, List<RunChange> earlier) =>
        earlier.Exists(other => change.Hosts.Intersect(other.Hosts).Any() && ServiceStopFinder.IsStoppedBy(change.Step, other.Step));

    private static bool AppliesFiles(RunChange change) => ReloadDetector.IsRepeatable(change.Step) || ActivationRules.IsOwnRollback(change.Step);
}
