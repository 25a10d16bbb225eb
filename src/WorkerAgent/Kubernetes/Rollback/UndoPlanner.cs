using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Dependents;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>
/// Works out what an object looks like after a step's changes to it are undone. Null stands for an object that does not exist. The object
/// has a conflict if the results with and without overwriting differ.
/// </summary>
internal static class UndoPlanner
{
    /// <param name="changes">The changes, newest first.</param>
    /// <param name="overwritesConflicts">Whether to undo the changes even where somebody else has changed the object since.</param>
    internal static JsonObject? UndoAll(ImmutableArray<ObjectChange> changes, JsonObject? current, bool overwritesConflicts) =>
        changes.Aggregate(current, (state, change) => Undo(change, state, overwritesConflicts));

    private static JsonObject? Undo(ObjectChange change, JsonObject? state, bool overwritesConflicts)
    {
        var onConflict = overwritesConflicts ? change.Before : state;
        return (change.Before, change.After, state) switch
        {
            (_, _, null) => change.IsDeletion ? change.Before : onConflict,
            (null, { } created, _) when !ObjectComparer.WasChangedByOthers(created, state) => null,
            ({ } deleted, _, _) when change.IsDeletion => IsBack(deleted, state) ? state : onConflict,
            ({ } before, { } after, _) => new FieldReverter(overwritesConflicts).Revert(before, after, state),
            _ => onConflict,
        };
    }

    // A Deployment's controller recreates its current ReplicaSet with annotations of its own.
    private static bool IsBack(JsonObject deleted, JsonObject current) =>
        JsonNode.DeepEquals(deleted["metadata"]?["uid"], current["metadata"]?["uid"])
        || Dependent.IsControlledReplicaSet(deleted)
        || !ObjectComparer.WasChangedByOthers(deleted, current);
}
