using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>One saved change that an undo has loaded from the server.</summary>
/// <param name="IsKept">Whether the undo leaves the created object in place.</param>
internal sealed record SavedRecord(SavedObjectClient Store, long Position, ObjectChange Change, bool IsKept)
{
    /// <summary>Returns all saved changes, newest first.</summary>
    internal static async Task<List<SavedRecord>> LoadAllAsync(StepExecution step, CancellationToken cancellationToken)
    {
        var undo = step.Planned!.Undo!;
        var records = new List<SavedRecord>();
        foreach (var (key, run, number) in undo.ListSavedSteps())
        {
            var store = step.SavedObjects!.ForStep(key);
            var deletesKept = !undo.DeletesKept.IsDefault && undo.DeletesKept.Contains(FormattableString.Invariant($"{run}/{number}"));
            for (var position = long.MaxValue; await store.LoadPreviousAsync(position, cancellationToken) is { } found; position = found.Position)
            {
                var change = ObjectChange.Deserialize(found.Content);
                records.Add(new(store, found.Position, change, change.IsKept && !deletesKept));
            }
        }

        return records;
    }

    /// <summary>
    /// Returns the changes to each object, newest first. Apart from settings, the object that was changed first comes last. A deleted object
    /// keeps the place of its deletion, which is before those of its dependents.
    /// </summary>
    internal static IEnumerable<List<SavedRecord>> GroupByObject(IEnumerable<SavedRecord> records)
    {
        var objects = new OrderedDictionary<string, List<SavedRecord>>(StringComparer.Ordinal);
        foreach (var record in records)
        {
            var later = objects.GetValueOrDefault(record.Change.Path) ?? [];
            if (!later.Exists(other => other.Change.IsDeletion))
                objects.Remove(record.Change.Path);

            objects[record.Change.Path] = [.. later, record];
        }

        return objects.Values.OrderByDescending(IsSetting);
    }

    /// <summary>A restored workload can start its pods at once, so their settings must be back first.</summary>
    private static bool IsSetting(List<SavedRecord> records) =>
        records[^1].Change is { Before: not null, Address.QualifiedResource: "configmaps" or "secrets" } change
        && change.Before.Find("metadata", "ownerReferences") is null;
}
