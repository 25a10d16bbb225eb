using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Queues;

/// <summary>What the commands before an estimate will have done to its cluster, according to their own dry runs.</summary>
/// <param name="Objects">The changes in order.</param>
/// <param name="AreKnown">Whether those are all changes that can affect the estimate.</param>
internal sealed record EarlierChanges(ImmutableArray<PretendedObject> Objects, bool AreKnown)
{
    internal bool IsEmpty => Objects.IsEmpty && AreKnown;

    /// <summary>Whether controllers will create or delete objects in response.</summary>
    internal bool AffectWorkloads => Objects.Any(change => change.Target is { Group: "apps" or "batch" } or { Resource: "pods" or "services" });

    internal bool MayGrantPermissions => !AreKnown || Objects.Any(change => change.Target.Group == "rbac.authorization.k8s.io");

    /// <summary>Returns whether a request that the API server rejects now may succeed when its turn comes.</summary>
    internal bool MayRemove(KubernetesRequestInfo request, KubernetesResponse error) =>
        !AreKnown || Objects.Any(change => change.MayRemove(request, error));
}
