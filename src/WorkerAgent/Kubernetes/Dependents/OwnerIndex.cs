using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Dependents;

/// <summary>An object that has owner references.</summary>
/// <param name="ControllerKind">The kind of the owner that manages the object, or null if none does.</param>
internal sealed record OwnedObject(KubernetesRequestInfo Address, string Uid, string[] OwnerUids, string? ControllerKind);

/// <summary>
/// Maps owners to the objects that refer to them. Kubernetes has no such query, so this class lists the metadata of every object, as the
/// garbage collector does.
/// </summary>
internal sealed class OwnerIndex
{
    private const int MaxObjects = 200_000;
    private const int PageSize = 500;
    private const string MetadataList = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

    private readonly ConcurrentDictionary<string, bool> _liveUids = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<OwnedObject> _owned = new();
    private readonly ConcurrentQueue<string> _unlistedTypes = new();
    private int _objectCount;

    /// <summary>The types that could not be listed, usually because the credential lacks the permission.</summary>
    internal IEnumerable<string> UnlistedTypes => _unlistedTypes;

    internal ILookup<string, OwnedObject> ByOwner => field ??= _owned
        .SelectMany(item => item.OwnerUids.Select(owner => (Owner: owner, Item: item)))
        .ToLookup(pair => pair.Owner, pair => pair.Item, StringComparer.Ordinal);

    /// <summary>Indexes one namespace, or the whole cluster if the namespace is empty.</summary>
    /// <exception cref="KubernetesRefusalException">The API server failed, or there are too many objects.</exception>
    internal static async Task<OwnerIndex> ReadAsync(
        KubernetesApiClient client, ResourceCatalog catalog, string namespaceName, CancellationToken cancellationToken)
    {
        var index = new OwnerIndex();
        foreach (var group in catalog.UnavailableGroups)
            index._unlistedTypes.Enqueue(group);
        await Parallel.ForEachAsync(
            catalog.Types.Where(type => type.IsNamespaced || namespaceName.Length == 0),
            new ParallelOptions { MaxDegreeOfParallelism = ResourceCatalog.MaxConcurrentRequests, CancellationToken = cancellationToken },
            async (type, token) => await index.AddCollectionAsync(client, type.Address with { Namespace = namespaceName }, token));
        return index;
    }

    /// <summary>Returns whether an object with the UID was listed and is not being deleted.</summary>
    internal bool IsLive(string uid) => _liveUids.ContainsKey(uid);

    /// <summary>Passes the metadata of each object in a collection to <paramref name="add"/>. Returns the error response, or null.</summary>
    internal static async Task<KubernetesResponse?> ListMetadataAsync(
        KubernetesApiClient client, KubernetesRequestInfo collection, Action<JsonObject> add, CancellationToken cancellationToken)
    {
        var info = (collection with { Path = collection.CollectionPath }).WithParameter("limit", PageSize.ToString(CultureInfo.InvariantCulture));
        for (var pages = 0; pages < MaxObjects / PageSize; pages++)
        {
            var response = await client.SendAsync(new(info) { Accept = MetadataList }, cancellationToken);
            if (!response.IsSuccess || response.ParseObject() is not { } list)
                return response;
            foreach (var metadata in (list["items"] as JsonArray ?? []).Select(item => item?["metadata"]).OfType<JsonObject>())
                add(metadata);
            if (list["metadata"]?["continue"]?.ToString() is not { Length: > 0 } next)
                return null;
            info = info.WithParameter("continue", next);
        }

        throw CreateLimitError();
    }

    private static KubernetesRefusalException CreateLimitError() => new($"there are more than {MaxObjects} objects to search");

    private async Task AddCollectionAsync(KubernetesApiClient client, KubernetesRequestInfo collection, CancellationToken cancellationToken)
    {
        // A 404 means that the type was removed after discovery.
        var error = await ListMetadataAsync(client, collection, metadata => Add(collection, metadata), cancellationToken);
        if (error is null or { StatusCode: 404 })
            return;
        // One broken extension, such as a conversion webhook, must not block every deletion in the cluster.
        if (error.StatusCode != 403 && KubernetesApiInspector.BuiltInGroups.Contains(collection.Group))
            throw new KubernetesRefusalException($"listing {collection.QualifiedResource} failed: {error.GetErrorMessage()}");
        _unlistedTypes.Enqueue(collection.QualifiedResource);
    }

    private void Add(KubernetesRequestInfo collection, JsonObject metadata)
    {
        if (Interlocked.Increment(ref _objectCount) > MaxObjects)
            throw CreateLimitError();
        if (metadata["uid"]?.ToString() is not { } uid || metadata["deletionTimestamp"] is not null)
            return;
        _liveUids[uid] = true;
        if (metadata["ownerReferences"] is not JsonArray { Count: > 0 } owners)
            return;
        _owned.Enqueue(new(
            collection with { Namespace = metadata["namespace"]?.ToString() ?? "", Name = metadata["name"]?.ToString() ?? "" },
            uid,
            [.. owners.Select(owner => owner?["uid"]?.ToString() ?? "")],
            owners.FirstOrDefault(owner => owner?["controller"]?.GetValueKind() == JsonValueKind.True)?["kind"]?.ToString()));
    }
}
