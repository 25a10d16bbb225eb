using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;

namespace Cavra.Actors.WorkerAgent.Undo;

/// <summary>
/// Undoes the saved changes of one step, newest first. An object that cannot be restored does not stop the others. Each undone change is
/// removed from the server, so a retry continues with the ones that are left.
/// </summary>
/// <param name="writeOutput">Receives the text for the rollback's output.</param>
/// <param name="waitForLease">Completes when this worker is still allowed to act for the run.</param>
internal sealed class StepRestorer<TChange>(
    SavedObjectClient saved, IChangeRestorer<TChange> objects, Func<string, Task> writeOutput, Func<Task> waitForLease)
    where TChange : ISavedChange
{
    // The objects that were not restored, by path, in the order to restore them.
    private readonly OrderedDictionary<string, BlockedObject> _blocked = new(StringComparer.Ordinal);

    /// <summary>A hash of the conflicts as the output shows them, or null if there are none.</summary>
    internal string? ConflictId => RestoreConflicts.ComputeId(
        _blocked.Select(pair => KeyValuePair.Create(pair.Key, pair.Value.Result.Conflict)).Where(pair => pair.Value.Length > 0));

    /// <summary>Returns null if every change was undone, or else one line that says what was not.</summary>
    /// <param name="acceptedConflictId">The conflicts to overwrite. If the current ones differ, none is overwritten.</param>
    internal async Task<string?> RestoreAllAsync(string? acceptedConflictId, CancellationToken cancellationToken)
    {
        try
        {
            await RestoreSavedChangesAsync(cancellationToken);
            if (acceptedConflictId is not null && acceptedConflictId == ConflictId)
            {
                foreach (var blocked in _blocked.Values.Where(blocked => !blocked.Positions.IsEmpty).ToList())
                    await RestoreAsync(blocked.Changes, blocked.Positions, blocked.Result.Conflict, cancellationToken);
            }
        }
        catch (Exception error) when (error is OrchestratorClientException or TargetAccessException)
        {
            // The conflicts so far were not shown, so nobody can accept them.
            _blocked.Clear();
            var message = error is OrchestratorClientException ? $"cannot access the saved objects: {error.Message}" : error.Message;
            await writeOutput(message + "\n");
            return message;
        }

        foreach (var result in _blocked.Values.Select(blocked => blocked.Result))
            await writeOutput($"{result.Summary}\n{result.Conflict}");
        if (ConflictId is { } id)
            await writeOutput(RestoreConflicts.FormatAdvice(id, acceptedConflictId));

        return _blocked.Count == 0 ? null
            : _blocked.GetAt(0).Value.Result.Summary + (_blocked.Count == 1 ? "" : $" (objects not restored: {_blocked.Count})");
    }

    private async Task RestoreSavedChangesAsync(CancellationToken cancellationToken)
    {
        var position = long.MaxValue;
        while (await saved.LoadPreviousAsync(position, cancellationToken) is { } found)
        {
            position = found.Position;
            var change = objects.Deserialize(found.Content);
            // If a later change of this object is blocked, undo both together. Somebody may have restored the object's first state.
            var later = _blocked.GetValueOrDefault(change.Path);
            await RestoreAsync([.. later?.Changes ?? [], change], [.. later?.Positions ?? [], position], null, cancellationToken);
        }

        if (position == long.MaxValue)
            await writeOutput($"nothing to restore: the step changed no {objects.ObjectsName}\n");
    }

    private async Task RestoreAsync(
        ImmutableArray<TChange> changes, ImmutableArray<long> positions, string? acceptedConflict, CancellationToken cancellationToken)
    {
        await waitForLease();
        cancellationToken.ThrowIfCancellationRequested();
        var result = await objects.RestoreAsync(changes, acceptedConflict, cancellationToken);
        if (!result.IsRestored && !result.IsFinal)
        {
            _blocked[changes[0].Path] = new(changes, positions, result);
            return;
        }

        _blocked.Remove(changes[0].Path);
        if (result.IsRestored)
        {
            await writeOutput(result.Summary + "\n");
        }
        else
        {
            // A key of its own keeps a final failure from being combined with an earlier change.
            _blocked[$"{changes[0].Path}{positions[0]}"] = new([], [], result);
        }

        foreach (var done in positions)
            await saved.RemoveAsync(done, cancellationToken);
    }

    private sealed record BlockedObject(ImmutableArray<TChange> Changes, ImmutableArray<long> Positions, RestoreResult Result);
}
