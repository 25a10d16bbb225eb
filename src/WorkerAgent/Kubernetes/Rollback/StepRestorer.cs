using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>
/// Undoes the saved changes of one step, newest first. An object that cannot be restored does not stop the others. Each undone change is
/// removed from the server, so a retry continues with the ones that are left.
/// </summary>
/// <param name="writeOutput">Receives the text for the rollback's output.</param>
/// <param name="waitForLease">Completes when this worker is still allowed to act for the run.</param>
internal sealed class StepRestorer(SavedObjectClient saved, ObjectRestorer objects, Func<string, Task> writeOutput, Func<Task> waitForLease)
{
    private const string Advice = "To continue, undo the conflicting change or restore the object yourself, and then retry the rollback.\n";

    // The objects that were not restored, by path.
    private readonly Dictionary<string, BlockedObject> _blocked = new(StringComparer.Ordinal);

    /// <summary>Returns null if every change was undone, or else one line that says what was not.</summary>
    internal async Task<string?> RestoreAllAsync(CancellationToken cancellationToken)
    {
        var (position, count) = (long.MaxValue, 0);
        try
        {
            for (; await saved.LoadPreviousAsync(position, cancellationToken) is var (found, change); count++)
            {
                position = found;
                await waitForLease();
                cancellationToken.ThrowIfCancellationRequested();
                await RestoreAsync(position, change, cancellationToken);
            }
        }
        catch (Exception error) when (error is OrchestratorClientException or KubernetesConnectionException or KubernetesRefusalException)
        {
            var message = error is OrchestratorClientException ? $"cannot access the saved objects: {error.Message}" : error.Message;
            await writeOutput(message + "\n");
            return message;
        }

        if (count == 0)
            await writeOutput("nothing to restore: the step changed no Kubernetes objects\n");
        foreach (var result in _blocked.Values.Select(blocked => blocked.Result))
            await writeOutput($"{result.Summary}\n{result.Details}");
        if (_blocked.Values.Any(blocked => blocked.Result.Details.Length > 0))
            await writeOutput(Advice);
        return _blocked.Count == 0 ? null
            : _blocked.Values.First().Result.Summary + (_blocked.Count == 1 ? "" : $" (objects not restored: {_blocked.Count})");
    }

    private async Task RestoreAsync(long position, ObjectChange change, CancellationToken cancellationToken)
    {
        if (change.Name.Length == 0)
        {
            // A retry would know no more than this attempt, so report it only once.
            var prefix = change.After?["metadata"]?["generateName"] is { } name ? $" with a name that starts with '{name}'" : "";
            _blocked[$"{change.Path}{position}"] = new(change, [], new(
                false, $"the step may have created an object of type {change}{prefix}. If it exists, delete it yourself. Then retry the rollback"));
            await saved.RemoveAsync(position, cancellationToken);
            return;
        }

        // If a later change of this object is blocked, do not write. Only check whether somebody has undone both changes.
        var later = _blocked.GetValueOrDefault(change.Path);
        if (later is not null)
            change = later.Change with { Before = change.Before };
        var result = await objects.RestoreAsync(change, canWrite: later is null, cancellationToken);
        long[] positions = [.. later?.Positions ?? [], position];
        if (!result.IsRestored)
        {
            _blocked[change.Path] = new(change, positions, later is { Result.Details: "" } ? later.Result : result);
            return;
        }

        _blocked.Remove(change.Path);
        await writeOutput(result.Summary + "\n");
        foreach (var done in positions)
            await saved.RemoveAsync(done, cancellationToken);
    }

    private sealed record BlockedObject(ObjectChange Change, long[] Positions, RestoreResult Result);
}
