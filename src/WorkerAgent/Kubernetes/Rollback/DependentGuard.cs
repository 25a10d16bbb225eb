using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Dependents;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>
/// Decides which dependents a step with <c>rollback: auto</c> must save. Its methods throw <see cref="KubernetesRefusalException"/> if a
/// dependent could not be restored, or if the dependents cannot be determined.
/// </summary>
internal sealed class DependentGuard(KubernetesApiClient client, TimeProvider time)
{
    private readonly DependentFinder _finder = new(client, time);
    private readonly Dictionary<string, bool> _canCreate = new(StringComparer.Ordinal);

    /// <summary>Returns the changes that follow from a deletion. They are in the order to save them, so owners are restored first.</summary>
    internal async Task<List<ObjectChange>> PlanDeletionAsync(KubernetesRequest request, ObjectChange deletion, CancellationToken cancellationToken)
    {
        var found = await SearchAsync(
            request.Info, _finder.FindForDeletionAsync(deletion.Address, deletion.Before!, DependentFinder.IsOrphaning(request), cancellationToken));
        RefuseLosses(request.Info, found.Objects);
        var changes = new List<ObjectChange>();
        foreach (var dependent in found.Objects.Reverse())
        {
            var change = new ObjectChange(dependent.Address.CollectionPath, dependent.Address.Name, dependent.Content, null);
            if (!dependent.IsDeleted)
                changes.Add(change with { After = RemoveOwners(dependent) });
            else if (await CanCreateAsync(dependent.Address, cancellationToken))
                changes.Add(change with { IsDeletion = true });
            else if (!dependent.IsRevision)
                throw ReversibilityRules.CreateRefusal(request.Info, $"it also deletes {dependent}, which the cluster's credential cannot create");
        }

        return changes;
    }

    /// <summary>Checks a create, update or patch.</summary>
    internal async Task CheckWriteAsync(KubernetesRequestInfo request, ObjectChange change, CancellationToken cancellationToken)
    {
        _finder.Invalidate(request);
        if (change.After is not { } after)
            return;
        if (change.Before is { } before)
            RefuseLosses(request, await SearchAsync(request, _finder.FindForUpdateAsync(request, before, after, cancellationToken)));
        if (await SearchAsync(request, _finder.FindForRevertAsync(request, change.Before, after, cancellationToken)) is [var reused, ..])
            throw ReversibilityRules.CreateRefusal(request, $"the rollback would delete {reused}, which already exists");
    }

    private static async Task<T> SearchAsync<T>(KubernetesRequestInfo request, Task<T> search)
    {
        try
        {
            return await search;
        }
        catch (KubernetesRefusalException error)
        {
            throw ReversibilityRules.CreateRefusal(request, $"Cavra cannot tell what else it deletes: {error.Message}");
        }
    }

    private static void RefuseLosses(KubernetesRequestInfo request, IEnumerable<Dependent> dependents)
    {
        foreach (var dependent in dependents.Where(dependent => dependent.IsDeleted))
        {
            if (ReversibilityRules.ExplainLoss(dependent) is { } loss)
                throw ReversibilityRules.CreateRefusal(request, $"it also deletes {dependent}, and {loss}");
        }
    }

    private static JsonObject RemoveOwners(Dependent dependent)
    {
        var orphan = dependent.Content.DeepClone().AsObject();
        (orphan["metadata"]!["ownerReferences"] as JsonArray)?.RemoveAll(owner => dependent.LostOwnerUids.Contains($"{owner?["uid"]}"));
        return orphan;
    }

    private async Task<bool> CanCreateAsync(KubernetesRequestInfo address, CancellationToken cancellationToken)
    {
        if (_canCreate.TryGetValue(address.CollectionPath, out var isAllowed))
            return isAllowed;
        var creation = address with { Verb = "create", Name = "", Subresource = "" };
        return _canCreate[address.CollectionPath] = await new PermissionChecker(client).IsAllowedAsync(creation, cancellationToken)
            ?? throw new KubernetesRefusalException($"'rollback: auto' cannot check whether it may recreate {address.QualifiedResource}");
    }
}
