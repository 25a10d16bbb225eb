using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Dependents;

/// <summary>
/// Recognizes a workload that has taken over the pods of an earlier one, as after <c>kubectl delete --cascade=orphan</c>. Pods come and go,
/// so it looks for a revision that is older than the workload.
/// </summary>
internal static class AdoptionDetector
{
    /// <exception cref="KubernetesRefusalException">The API server failed.</exception>
    internal static async Task<bool> HasAdoptedAsync(
        KubernetesApiClient client, KubernetesRequestInfo address, JsonObject workload, CancellationToken cancellationToken)
    {
        if (address is not { Group: "apps", Resource: "deployments" or "statefulsets" or "daemonsets" })
            return false;
        var revisions = address with { Resource = address.Resource == "deployments" ? "replicasets" : "controllerrevisions", Name = "" };
        var (uid, created) = (workload.FindText("metadata", "uid"), workload.FindText("metadata", "creationTimestamp"));
        var hasAdopted = false;
        var error = await OwnerIndex.ListMetadataAsync(client, revisions, metadata => hasAdopted |= IsAdopted(metadata), cancellationToken);
        // A rollback needs no permission beyond the step's own objects.
        return error is null or { StatusCode: 403 } ? hasAdopted
            : throw new KubernetesRefusalException($"listing {revisions.QualifiedResource} failed: {error.GetErrorMessage()}");

        // The timestamps are in UTC and have a fixed length.
        bool IsAdopted(JsonObject metadata) => string.CompareOrdinal(metadata.FindText("creationTimestamp"), created) < 0
            && (metadata["ownerReferences"] as JsonArray ?? []).Any(owner => owner.FindText("uid") == uid);
    }
}
