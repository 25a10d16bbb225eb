using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Dependents;

/// <summary>An object that Kubernetes deletes or changes as a consequence of a request.</summary>
internal sealed record Dependent(KubernetesRequestInfo Address, JsonObject Content)
{
    /// <summary>If not empty, the object stays, and loses only its references to these owners.</summary>
    internal ImmutableArray<string> LostOwnerUids { get; init; } = [];

    internal bool IsDeleted => LostOwnerUids.IsEmpty;

    /// <summary>Whether this is a revision of a workload. Its controller creates the current revision again, but not the earlier ones.</summary>
    internal bool IsRevision => IsControlledReplicaSet(Content);

    internal bool IsAccountToken => Address.IsSecret && Content["type"]?.ToString() == DependentFinder.AccountTokenType;

    internal static bool IsControlledReplicaSet(JsonObject item) => item["kind"]?.ToString() == "ReplicaSet"
        && (item["metadata"]?["ownerReferences"] as JsonArray ?? []).Any(owner => owner?["controller"]?.GetValueKind() == JsonValueKind.True);

    /// <summary>Names the object for messages, such as <c>secrets/db in namespace shop</c>.</summary>
    public override string ToString() =>
        $"{Address.QualifiedResource}/{Address.Name}" + (Address.Namespace.Length == 0 ? "" : $" in namespace {Address.Namespace}");
}

/// <summary>The dependents of a deletion. Owners come before the objects that they own.</summary>
/// <param name="UnlistedTypes">The types that were not searched, in order. Only built-in objects can have an incomplete result.</param>
internal sealed record DependentSet(ImmutableArray<Dependent> Objects, ImmutableArray<string> UnlistedTypes);
