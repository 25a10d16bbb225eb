using System.Security.Cryptography;
using Cavra.Actors.Application.Copying;
using Cavra.Actors.Application.Databases;
using Cavra.Actors.Application.Previews;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Undo;

/// <summary>
/// Keeps the objects that steps with <c>rollback: auto</c> save. A worker can save objects only while it runs the step, and can
/// load them only while it rolls back or undoes the run. The objects may hold secrets, so they are encrypted with a key that is derived for the run.
/// </summary>
public sealed class SavedObjectService(
    IGrainFactory grains, ISavedObjectStore store, SqlResultService results, SealedValueService values, IAuditLog audit, TimeProvider time,
    FileCopyService copies, MatchListService lists)
{
    private readonly SavedObjectCipher _cipher = new(values, "saved-objects");

    /// <summary>Performs a worker's request. Only a request to load returns an object.</summary>
    public async Task<(SavedObject? Found, Refusal? Refusal)> HandleRequestAsync(
        WorkerId worker, SavedObjectRequest request, CancellationToken cancellationToken)
    {
        var view = await grains.GetGrain<IExecutionSession>(request.Session.Value).GetViewAsync();
        if (view is null || view.WorkerId != worker)
            return (null, Refusal.Create(ApiError.NotFound, "The run is not assigned to this worker."));
        if (request.Action == SavedObjectAction.LoadChunk && request.Position % SavedObject.PositionsPerAttempt > StepFileChunk.Offset)
            return await copies.LoadStepFileChunkAsync(view, request, cancellationToken);
        if (request.Action is SavedObjectAction.LoadChunk or SavedObjectAction.SaveChunk)
        {
            var isDiff = request.Position % SavedObject.PositionsPerAttempt >= MatchPage.FirstDiffChunk;
            return view.Steps.FirstOrDefault(s => s.StepNumber == request.StepNumber) is { } preview && (isDiff || preview.Probe is not null)
                ? await lists.HandleWorkerRequestAsync(worker, view, preview, request, cancellationToken)
                : await copies.HandleWorkerRequestAsync(view, request, cancellationToken);
        }

        if (request.Action == SavedObjectAction.SaveResult)
            return (null, await results.SavePageAsync(worker, view, request));
        var current = view.State == SessionState.Executing ? view.Steps.FirstOrDefault(s => s.StepNumber == view.CurrentStep) : null;
        var (_, run, stepNumber) = (current?.Undo?.ListSavedSteps() ?? [])
            .FirstOrDefault(saved => saved.Key == request.StepNumber, (Key: 0, Run: request.Session, Step: request.StepNumber));
        var id = new SavedObjectId(view.TenantId, run, stepNumber, request.Position);
        var (found, refusal) = (current?.Undo is null ? FindRefusal(view, request) : FindUndoRefusal(current, request)) is { } refused
            ? (null, refused)
            : await PerformAsync(worker, id, request, cancellationToken);
        // One entry for each attempt or rollback is enough. The run's evidence lists the individual changes.
        if (refusal is not null || IsFirstRequest(request))
            await audit.WriteEntryAsync(
                new(time.GetUtcNow(), "worker:" + worker.Value, view.TenantId, GetAuditAction(request.Action),
                    FormattableString.Invariant($"{run}/{stepNumber}"), refusal?.Code ?? "ok", null, null),
                CancellationToken.None);
        return (found, refusal);
    }

    private static bool IsFirstRequest(SavedObjectRequest request) => request.Action == SavedObjectAction.Save
        ? request.Position % SavedObject.PositionsPerAttempt == 1
        : request is { Action: SavedObjectAction.LoadPrevious, Position: long.MaxValue };

    private static string GetAuditAction(SavedObjectAction action) => action switch
    {
        SavedObjectAction.Save => "saved_objects.save",
        SavedObjectAction.LoadPrevious => "saved_objects.load",
        _ => "saved_objects.remove",
    };

    /// <summary>A worker changes an object only after saving it, so this check also stops a worker that the run has given up on.</summary>
    private static Refusal? FindRefusal(SessionView view, SavedObjectRequest request)
    {
        var step = view.Steps.FirstOrDefault(s => s.StepNumber == request.StepNumber);
        if (step is not ({ Rollback.Automatic: true } or { OffersUndo: true }))
            return Refusal.Create(ApiError.NotFound, $"Step {request.StepNumber} of this run does not have 'rollback: auto'.");
        var isRunning = view.State == SessionState.Executing && view.CurrentStep == step.StepNumber
            && SavedObject.GetAttempt(request.Position) == step.Attempt;
        var isRollingBack = view.State == SessionState.Rollback;
        return request.Action switch
        {
            SavedObjectAction.LoadPrevious when !isRollingBack => Refusal.Create(ApiError.StaleAssignment, "The run is not being rolled back."),
            SavedObjectAction.LoadPrevious => null,
            SavedObjectAction.Remove when isRollingBack => null,
            _ => isRunning ? null : Refusal.Create(ApiError.StaleAssignment, $"This attempt of step {step.StepNumber} is no longer running."),
        };
    }

    /// <summary>A step that undoes another run names that run's steps. Its preview, which is the step with an ID, can only load.</summary>
    private static Refusal? FindUndoRefusal(StepView step, SavedObjectRequest request) =>
        step.State == StepState.Running && step.Undo!.ListSavedSteps().Any(saved => saved.Key == request.StepNumber)
        && (request.Action == SavedObjectAction.LoadPrevious || (request.Action == SavedObjectAction.Remove && step.StepId is null))
            ? null
            : Refusal.Create(ApiError.StaleAssignment, $"The run is not undoing step {request.StepNumber}.");

    private async Task<(SavedObject?, Refusal?)> PerformAsync(
        WorkerId worker, SavedObjectId id, SavedObjectRequest request, CancellationToken cancellationToken)
    {
        try
        {
            switch (request.Action)
            {
                case SavedObjectAction.Save:
                    return (null, await store.TrySaveAsync(id, worker, await _cipher.EncryptAsync(id, request.Content)) ? null : Refusal.Create(
                        ApiError.FilesFull,
                        $"A run can save at most {SavedObject.MaxPerRun} objects and {SavedObject.MaxBytesPerRun >> 20} MiB. Split the change into several runs."));
                case SavedObjectAction.LoadPrevious:
                    return (await store.FindPreviousAsync(id, cancellationToken) is { } found ? await _cipher.DecryptAsync(id, found) : null, null);
                default:
                    await store.RemoveAsync(id, cancellationToken);
                    return (null, null);
            }
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            return (null, Refusal.Create(ApiError.CredentialError, e.Message));
        }
        catch (AuthenticationTagMismatchException)
        {
            return (null, Refusal.Create(ApiError.DigestMismatch, "A saved object cannot be decrypted because it was modified in the database."));
        }
    }
}
