using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>
/// Undoes the changes to single objects. Each write has the object's current version as a precondition, so it never overwrites a change
/// that it has not examined. Undoing a change twice has no further effect.
/// </summary>
internal sealed class ObjectRestorer(KubernetesApiClient client, TimeProvider time)
{
    private const string MissingOwner = "its owner does not exist, so Kubernetes would delete it. Restore the owner first";
    private const int MaxAttempts = 60;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);
    private readonly OwnerResolver _owners = new(client);

    private ObjectWriter Writer => new(client, _owners, isDryRun: false);

    /// <inheritdoc cref="IChangeRestorer{TChange}.RestoreAsync"/>
    internal async Task<RestoreResult> RestoreAsync(
        ImmutableArray<ObjectChange> changes, string? acceptedConflict, CancellationToken cancellationToken)
    {
        if (changes[0].Name.Length == 0)
            return CreateUnnamedFailure(changes[0]);
        for (var attempt = 1; ; attempt++)
        {
            var (result, canRetry) = await TryRestoreAsync(changes, acceptedConflict, cancellationToken);
            if (!canRetry || attempt == MaxAttempts)
                return result;
            await Task.Delay(attempt == 1 ? TimeSpan.Zero : RetryDelay, time, cancellationToken);
        }
    }

    private static string? GetMetadata(JsonObject? item, string name) => item?["metadata"]?[name]?.ToString();

    private static RestoreResult CreateFailure(ObjectChange change, string reason) => new(false, $"{change} was not restored: {reason}");

    private static RestoreResult CreateUnnamedFailure(ObjectChange change)
    {
        var prefix = GetMetadata(change.After, "generateName") is { } name ? $" with a name that starts with '{name}'" : "";
        var summary = $"the step may have created an object of type {change}{prefix}. If it exists, delete it yourself. Then retry the rollback";
        return new(false, summary) { IsFinal = true };
    }

    internal static string DescribeConflict(JsonObject? current, JsonObject? original) => original is null
        ? $"Restoring it anyway deletes it, because the step created it:\n{KubernetesObjectDiff.Format(current, null)}"
        : $"Restoring it anyway {(current is null ? "creates it again" : "makes this change")}:\n{KubernetesObjectDiff.Format(current, original)}";

    private static RestoreResult CreateConflict(ObjectChange change, JsonObject? current, JsonObject? original)
    {
        var reason = change switch
        {
            _ when current is null => "another user or process deleted it after the step",
            { IsDeletion: true } => "another user or process recreated it after the step deleted it",
            { After: null } => "the result of the step's request is unknown, so Cavra cannot tell who changed the object",
            _ => "another user or process changed it after the step",
        };
        return CreateFailure(change, reason) with { Conflict = DescribeConflict(current, original) };
    }

    private async Task<(RestoreResult Result, bool CanRetry)> TryRestoreAsync(
        ImmutableArray<ObjectChange> changes, string? acceptedConflict, CancellationToken cancellationToken)
    {
        var change = changes[0];
        var read = await client.GetAsync(change.Path, cancellationToken);
        var current = read.IsSuccess ? read.ParseObject() : null;
        if (current is null && read.StatusCode != 404)
            return (CreateFailure(change, read.GetErrorMessage()), false);
        if (GetMetadata(current, "deletionTimestamp") is not null)
        {
            if (changes[^1].Before is not null)
                return (CreateFailure(change, "it is still being deleted. Check its finalizers"), true);
            current = null;
        }

        if (await RemoveIfAbandonedAsync(change, current, cancellationToken) is { } abandoned)
            return abandoned;
        var (target, original) = (UndoPlanner.UndoAll(changes, current, false), UndoPlanner.UndoAll(changes, current, true));
        if (acceptedConflict is not null
            && (DescribeConflict(target, original) == acceptedConflict || DescribeConflict(current, original) == acceptedConflict))
            target = original;
        var hasConflict = !ObjectComparer.AreIdentical(target, original);
        if (ObjectComparer.AreIdentical(current, target))
        {
            return (hasConflict ? CreateConflict(change, current, original)
                : await FinishAsync(changes, current, $"{change} is already in its original state", cancellationToken), false);
        }

        return await WriteAsync(changes, current, target, hasConflict ? original : target, cancellationToken);
    }

    /// <param name="original">The object's original state, which differs from the target if a conflict stays.</param>
    private async Task<(RestoreResult Result, bool CanRetry)> WriteAsync(
        ImmutableArray<ObjectChange> changes, JsonObject? current, JsonObject? target, JsonObject? original, CancellationToken cancellationToken)
    {
        var change = changes[0];
        var hasConflict = !ReferenceEquals(target, original);
        if (await Writer.WriteAsync(changes, current, target, cancellationToken) is not { } response)
            return (CreateFailure(change, MissingOwner), false);
        // Some fields are valid only together with a conflicting one.
        if (hasConflict && response.StatusCode == 422)
            return (CreateConflict(change, current, original), false);
        if (await new UndoTrial(client).CanRecreateAsync(changes, current, target, response, cancellationToken))
        {
            // The next attempt finds the object missing, and creates it.
            response = await Writer.DeleteAsync(change, current!, UndoTrial.KeepsDependents(changes, current!), cancellationToken);
            if (response.IsSuccess)
                return (CreateFailure(change, "it was deleted in order to create it again. Retry the rollback"), true);
        }

        // A controller may have updated the status since the read.
        if (!response.IsSuccess)
            return (CreateFailure(change, response.GetErrorMessage()), response.StatusCode is 409 or 429);
        var action = current is null ? "recreated" : target is null ? "deleted" : "restored";
        var result = await FinishAsync(changes, target is null ? null : response.ParseObject(), $"{action} {change}", cancellationToken);
        return (hasConflict ? CreateConflict(change, target, original) : result, false);
    }

    /// <summary>
    /// Handles a saved dependent that the garbage collector has not reached yet. It looks restored, but would disappear after the rollback.
    /// Returns null for any other object.
    /// </summary>
    private async Task<(RestoreResult, bool)?> RemoveIfAbandonedAsync(ObjectChange change, JsonObject? current, CancellationToken cancellationToken)
    {
        if (!change.IsDeletion || current is null || GetMetadata(current, "uid") != GetMetadata(change.Before, "uid"))
            return null;
        var owners = await _owners.UpdateReferencesAsync(current.DeepClone().AsObject(), cancellationToken);
        if (owners != OwnerState.Recreated)
            return owners == OwnerState.Intact ? null : (CreateFailure(change, MissingOwner), false);
        await Writer.DeleteAsync(change, current, keepsDependents: false, cancellationToken);
        return (CreateFailure(change, "it still refers to its deleted owner. Retry the rollback after Kubernetes has deleted it"), true);
    }

    /// <summary>Gives the restored fields back to their managers, also if an earlier attempt stopped before it could.</summary>
    private async Task<RestoreResult> FinishAsync(
        ImmutableArray<ObjectChange> changes, JsonObject? restored, string summary, CancellationToken cancellationToken)
    {
        if (changes[^1] is { Before: null, Address.QualifiedResource: "jobs.batch" })
            return new(true, summary + "; the work that the job did is not undone");
        if (restored is null || changes[^1].Before is not { } before || !FieldOwners.HasWorkerEntry(restored))
            return new(true, summary);
        var metadata = new JsonObject { ["managedFields"] = FieldOwners.Restore(before, changes[0].After, restored) };
        var response = await Writer.PatchAsync(changes[0].Path, new() { ["metadata"] = metadata }, cancellationToken);
        return new(true, response.IsSuccess ? summary : $"{summary}, but not its field managers: {response.GetErrorMessage()}");
    }
}
