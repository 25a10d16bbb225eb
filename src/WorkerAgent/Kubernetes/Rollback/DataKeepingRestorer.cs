using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Dependents;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>Restores objects in a rollback. Nobody reviews that, so it deletes nothing that may have received data since the step.</summary>
internal sealed class DataKeepingRestorer(KubernetesApiClient client, TimeProvider time) : IChangeRestorer<ObjectChange>
{
    private readonly ObjectRestorer _restorer = new(client, time);
    private readonly DependentFinder _finder = new(client, time);

    public string ObjectsName => "Kubernetes objects";

    public ObjectChange Deserialize(byte[] content) => ObjectChange.Deserialize(content);

    public async Task<RestoreResult> RestoreAsync(
        ImmutableArray<ObjectChange> changes, string? acceptedConflict, CancellationToken cancellationToken) =>
        await FindObjectionAsync(changes, cancellationToken) ?? await _restorer.RestoreAsync(changes, acceptedConflict, cancellationToken);

    private static RestoreResult Keep(ObjectChange change, string reason) =>
        new(true, $"kept {change}, because {reason}. If you do not need it, delete it yourself");

    private async Task<RestoreResult?> FindObjectionAsync(ImmutableArray<ObjectChange> changes, CancellationToken cancellationToken)
    {
        var change = changes[^1];
        if (change.Name.Length == 0 || (change.Before is not null && !DependentFinder.IsStatefulSet(change.Address)))
            return null;
        var read = await client.GetAsync(change.Path, cancellationToken);
        if (read.StatusCode == 404)
            return null;
        if (!read.IsSuccess || read.ParseObject() is not { } current)
            return new(false, $"{change} was not restored: {read.GetErrorMessage()}");
        if (current.Find("metadata", "deletionTimestamp") is not null)
            return null;
        if (change.Before is null && ReversibilityRules.CanHoldData(change.Address, current))
            return Keep(change, "it can hold data");
        try
        {
            return change.Before is null
                ? await CheckDeletionAsync(change, current, cancellationToken)
                : await CheckScalingAsync(changes, current, cancellationToken);
        }
        catch (KubernetesRefusalException error)
        {
            return new(false, $"{change} was not restored: Cavra cannot tell whether that deletes a volume claim: {error.Message}");
        }
    }

    /// <summary>Kubernetes deletes a claim with its owner, such as the custom resource of a database.</summary>
    private async Task<RestoreResult?> CheckDeletionAsync(ObjectChange change, JsonObject current, CancellationToken cancellationToken)
    {
        if (!await HasOwnedClaimsAsync(change.Address.Namespace, cancellationToken))
            return null;
        var dependents = await _finder.FindForDeletionAsync(change.Address, current, isOrphaning: false, cancellationToken);
        var lost = dependents.Objects.FirstOrDefault(each => each.IsDeleted && ReversibilityRules.CanHoldData(each.Address, created: null));
        return lost is null ? null : Keep(change, $"deleting it would also delete {lost}, which can hold data");
    }

    private async Task<RestoreResult?> CheckScalingAsync(
        ImmutableArray<ObjectChange> changes, JsonObject current, CancellationToken cancellationToken)
    {
        if (UndoPlanner.UndoAll(changes, current, overwritesConflicts: true) is not { } target
            || await _finder.FindForUpdateAsync(changes[0].Address, current, target, cancellationToken) is not [var claim, ..])
            return null;
        return new(false, $"{changes[0]} was not restored: that would delete {claim}, which can hold data. "
            + "Set its persistentVolumeClaimRetentionPolicy.whenScaled to Retain, or scale it down yourself. Then retry the rollback");
    }

    /// <summary>One request spares most rollbacks the search through every type.</summary>
    private async Task<bool> HasOwnedClaimsAsync(string namespaceName, CancellationToken cancellationToken)
    {
        var scope = namespaceName.Length == 0 ? "" : $"/namespaces/{namespaceName}";
        var claims = KubernetesRequestParser.Parse("GET", $"/api/v1{scope}/persistentvolumeclaims");
        var hasOwned = false;
        await OwnerIndex.ListMetadataAsync(client, claims, metadata => hasOwned |= metadata["ownerReferences"] is not null, cancellationToken);
        return hasOwned;
    }
}
