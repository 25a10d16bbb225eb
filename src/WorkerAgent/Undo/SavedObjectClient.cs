using Cavra.Actors.Databases;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Channel;

namespace Cavra.Actors.WorkerAgent.Undo;

/// <summary>
/// Keeps one step's changes on the Cavra server, so that they survive this worker. Every method retries while the server is unavailable,
/// and then throws <see cref="OrchestratorClientException"/>.
/// </summary>
/// <param name="attempt">The attempt that new changes belong to.</param>
internal sealed class SavedObjectClient(
    Func<SavedObjectRequest, CancellationToken, Task<SavedObject?>> send, SessionId session, int stepNumber, int attempt, TimeProvider time)
{
    private int _changeCount;

    internal SessionId Session => session;

    internal bool IsFirstAttempt => attempt is <= 1 or UnnumberedPreview.FirstAttempt;

    /// <summary>Returns a client for each step that this step undoes, newest first.</summary>
    internal IEnumerable<SavedObjectClient> ForUndo(PlannedUndo undo) => undo.ListSavedSteps().Select(saved => ForStep(saved.Key));

    internal SavedObjectClient ForStep(int otherStep) => new(send, session, otherStep, attempt, time);

    /// <summary>Saves a new change and returns its position.</summary>
    internal async Task<long> AddAsync(ISavedChange change, CancellationToken cancellationToken)
    {
        var position = SavedObject.GetPosition(attempt, Interlocked.Increment(ref _changeCount));
        await ReplaceAsync(position, change, cancellationToken);
        return position;
    }

    internal Task ReplaceAsync(long position, ISavedChange change, CancellationToken cancellationToken) =>
        change.Serialize() is { Length: <= SavedObject.MaxBytes } content
            ? SendAsync(SavedObjectAction.Save, position, content, cancellationToken)
            : throw new OrchestratorClientException(ApiError.FileTooLarge, $"the object is larger than {SavedObject.MaxBytes >> 10} KiB when compressed");

    internal Task SaveResultPageAsync(SqlResultPage page, bool isRollback) => SendAsync(
        SavedObjectAction.SaveResult,
        SavedObject.GetPosition(attempt, page.Page) + (isRollback ? SqlResultPage.RollbackOffset : 0),
        JsonSerializer.SerializeToUtf8Bytes(page, WireJson.Options),
        CancellationToken.None);

    internal async Task<byte[]> LoadChunkAsync(int number, CancellationToken cancellationToken) =>
        (await SendAsync(SavedObjectAction.LoadChunk, SavedObject.GetPosition(attempt, number), [], cancellationToken))?.Content ?? [];

    internal Task SaveChunkAsync(int number, byte[] content, CancellationToken cancellationToken) =>
        SendAsync(SavedObjectAction.SaveChunk, SavedObject.GetPosition(attempt, number), content, cancellationToken);

    internal Task RemoveAsync(long position, CancellationToken cancellationToken) =>
        SendAsync(SavedObjectAction.Remove, position, [], cancellationToken);

    /// <summary>Returns the last change before a position, from any attempt of the step, or null if there is none.</summary>
    internal Task<SavedObject?> LoadPreviousAsync(long position, CancellationToken cancellationToken) =>
        SendAsync(SavedObjectAction.LoadPrevious, position, [], cancellationToken);

    private Task<SavedObject?> SendAsync(SavedObjectAction action, long position, byte[] content, CancellationToken cancellationToken) =>
        OutageRetry.RunAsync(() => send(new(action, session, stepNumber, position, content), cancellationToken), time, cancellationToken);
}
