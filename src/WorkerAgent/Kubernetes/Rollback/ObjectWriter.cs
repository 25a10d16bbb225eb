using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Dependents;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>Sends the request that takes an object from its current version to an earlier one, with that version as a precondition.</summary>
internal sealed class ObjectWriter(KubernetesApiClient client, OwnerResolver owners, bool isDryRun)
{
    private const string MergePatch = "application/merge-patch+json";

    private string Query => isDryRun ? "?dryRun=All" : "";

    /// <summary>Creates, deletes or patches the object. Returns null if it cannot be created because its owners are missing.</summary>
    /// <param name="changes">The changes to undo, newest first.</param>
    internal async Task<KubernetesResponse?> WriteAsync(
        ImmutableArray<ObjectChange> changes, JsonObject? current, JsonObject? target, CancellationToken cancellationToken)
    {
        var change = changes[^1];
        if (target is null)
        {
            // Pods that ran before the step must survive its rollback. All others go, and those of a job would stay by default.
            var hasAdopted = await AdoptionDetector.HasAdoptedAsync(client, change.Address, current!, cancellationToken);
            return await DeleteAsync(change, current!, hasAdopted, cancellationToken);
        }

        target = target.DeepClone().AsObject();
        if (!JsonNode.DeepEquals(current?["metadata"]?["ownerReferences"], target["metadata"]?["ownerReferences"])
            && await owners.UpdateReferencesAsync(target, cancellationToken) == OwnerState.Missing)
            return null;

        if (current is null)
        {
            target.Remove("status");
            foreach (var name in (string[])["uid", "resourceVersion", "generation", "creationTimestamp", "managedFields"])
                target["metadata"]!.AsObject().Remove(name);

            return await client.SendAsync(KubernetesRequest.Create(HttpMethod.Post, change.CollectionPath + Query, target), cancellationToken);
        }

        // A custom resource can keep its replica count in any field.
        var isScale = changes.All(each => each is { PreviousScale: not null, After: not null });
        var patch = isScale
            ? new JsonObject { ["spec"] = new JsonObject { ["replicas"] = change.PreviousScale } }
            : ObjectComparer.CreatePatch(current, target);
        (patch["metadata"] ??= new JsonObject())["resourceVersion"] = current.FindText("metadata", "resourceVersion");
        var response = await PatchAsync(change.Path + (isScale ? "/scale" : ""), patch, cancellationToken);
        return isScale && response.IsSuccess && !isDryRun ? await client.GetAsync(change.Path, cancellationToken) : response;
    }

    internal Task<KubernetesResponse> DeleteAsync(ObjectChange change, JsonObject current, bool keepsDependents, CancellationToken cancellationToken)
    {
        var options = new JsonObject
        {
            ["propagationPolicy"] = keepsDependents ? "Orphan" : "Background",
            ["preconditions"] = new JsonObject { ["resourceVersion"] = current.FindText("metadata", "resourceVersion") },
        };
        var request = KubernetesRequest.Create(HttpMethod.Delete, change.Path, options);
        return client.SendAsync(isDryRun ? DryRunEnforcer.Normalize(request, force: true) : request, cancellationToken);
    }

    internal Task<KubernetesResponse> PatchAsync(string path, JsonObject patch, CancellationToken cancellationToken) =>
        client.SendAsync(KubernetesRequest.Create(HttpMethod.Patch, path + Query, patch, MergePatch), cancellationToken);
}
