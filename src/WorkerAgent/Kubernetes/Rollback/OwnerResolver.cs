using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Dependents;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>What has become of the owners that an object refers to.</summary>
internal enum OwnerState
{
    /// <summary>The object has no owners, or at least one is the same object as before or cannot be read.</summary>
    Intact,

    /// <summary>Every owner that exists has been created again.</summary>
    Recreated,

    /// <summary>No owner exists.</summary>
    Missing,
}

/// <summary>
/// Looks up owners by name. A recreated owner has a new UID, and the garbage collector deletes an object that refers only to old ones.
/// The cluster is asked each time, because an earlier attempt or another worker may have recreated the owner.
/// </summary>
internal sealed class OwnerResolver(KubernetesApiClient client)
{
    private readonly Dictionary<string, List<ResourceType>> _types = new(StringComparer.Ordinal);

    /// <summary>Sets the current UIDs in an object's owner references.</summary>
    internal async Task<OwnerState> UpdateReferencesAsync(JsonObject item, CancellationToken cancellationToken)
    {
        var states = new List<OwnerState>();
        foreach (var reference in (item["metadata"]?["ownerReferences"] as JsonArray ?? []).OfType<JsonObject>())
        {
            var savedUid = $"{reference["uid"]}";
            var uid = await FindUidAsync(reference, $"{item["metadata"]!["namespace"]}", cancellationToken);
            states.Add(uid is null ? OwnerState.Missing : uid == savedUid ? OwnerState.Intact : OwnerState.Recreated);
            reference["uid"] = uid ?? savedUid;
        }

        return states.DefaultIfEmpty(OwnerState.Intact).Min();
    }

    private async Task<string?> FindUidAsync(JsonObject reference, string namespaceName, CancellationToken cancellationToken)
    {
        var (apiVersion, name) = ($"{reference["apiVersion"]}", $"{reference["name"]}");
        if (!_types.TryGetValue(apiVersion, out var types) && apiVersion.Split('/').All(KubernetesRequestParser.IsAllowedInPath)
            && (types = await ResourceCatalog.ReadTypesAsync(client, apiVersion, cancellationToken)) is not null)
            _types[apiVersion] = types;
        if (types?.Find(known => known.Kind == reference["kind"]?.ToString()) is not { } type || !KubernetesRequestParser.IsAllowedInPath(name))
            return $"{reference["uid"]}";
        var address = type.Address with { Namespace = type.IsNamespaced ? namespaceName : "", Name = name };
        var response = await client.GetAsync(address.ObjectPath ?? address.CollectionPath, cancellationToken);
        return response.StatusCode switch
        {
            404 => null,
            403 => $"{reference["uid"]}",
            200 when response.ParseObject()?["metadata"] is { } metadata => metadata["deletionTimestamp"] is null ? $"{metadata["uid"]}" : null,
            _ => throw new KubernetesRefusalException($"cannot read the owner {type.Address.QualifiedResource}/{name}: {response.GetErrorMessage()}"),
        };
    }
}
