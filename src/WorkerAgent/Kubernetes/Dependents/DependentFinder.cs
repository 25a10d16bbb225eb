using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Dependents;

/// <summary>
/// Finds the objects that Kubernetes deletes as a consequence of a request. It leaves out what built-in controllers replace all the time,
/// such as the pods of a Deployment. Its methods throw <see cref="KubernetesRefusalException"/> with the reason if they cannot tell.
/// One instance serves one step, one call at a time.
/// </summary>
internal sealed class DependentFinder(KubernetesApiClient client, TimeProvider time)
{
    internal const string AccountTokenType = "kubernetes.io/service-account-token";
    internal const int MaxDependents = 500;
    private const string AccountNameAnnotation = "kubernetes.io/service-account.name";
    private const string Claims = "persistentvolumeclaims";
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(60);

    // kubectl and Helm delete objects one at a time, and an index costs one request for each resource type.
    private static readonly TimeSpan IndexLifetime = TimeSpan.FromSeconds(5);

    // The objects that earlier requests delete. A preview does not really delete them, and the garbage collector can lag.
    private readonly HashSet<string> _deletedUids = new(StringComparer.Ordinal);
    private (string Namespace, OwnerIndex Index, long ReadAt)? _cached;
    private ResourceCatalog? _catalog;

    /// <summary>Returns whether a delete request keeps the objects that its target owns.</summary>
    internal static bool IsOrphaning(KubernetesRequest request)
    {
        var options = request.Body.IsEmpty ? null : DryRunEnforcer.ParseJson(request.Body) as JsonObject ?? [];
        return options is null
            ? request.Info.GetParameter("propagationPolicy") == "Orphan" || request.Info.GetParameter("orphanDependents") == "true"
            : options["propagationPolicy"]?.ToString() == "Orphan" || options["orphanDependents"]?.GetValueKind() == JsonValueKind.True;
    }

    /// <summary>Discards what was read about the cluster. Call this after a write, which can add dependents or types.</summary>
    internal void Invalidate(KubernetesRequestInfo write)
    {
        _cached = null;
        if (write.Group is "apiextensions.k8s.io" or "apiregistration.k8s.io")
            _catalog = null;
    }

    /// <summary>Finds the dependents of an object that is about to be deleted.</summary>
    internal async Task<DependentSet> FindForDeletionAsync(
        KubernetesRequestInfo address, JsonObject item, bool isOrphaning, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(SearchTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            var index = await GetIndexAsync($"{item["metadata"]?["namespace"]}", linked.Token);
            var found = await SearchAsync(new(address, item), index, isOrphaning, linked.Token);
            ImmutableArray<string> unlisted = [.. index.UnlistedTypes.Order(StringComparer.Ordinal)];
            // An operator can give its custom resource dependents of any type. What a built-in controller creates is known.
            var custom = found.Where(dependent => dependent.IsDeleted).Select(dependent => dependent.Address).Prepend(address)
                .FirstOrDefault(owner => !KubernetesApiInspector.BuiltInGroups.Contains(owner.Group));
            return isOrphaning || custom is null || unlisted.IsEmpty ? new([.. found], unlisted) : throw new KubernetesRefusalException(
                $"{custom.QualifiedResource} can own objects of any type, and the cluster's credential cannot list {FormatTypes(unlisted)}. "
                + "Grant it the 'list' permission for these types");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new KubernetesRefusalException($"the search took more than {SearchTimeout.TotalSeconds:0} seconds");
        }
    }

    /// <summary>Finds the volume claims that an update deletes. Only an update of a StatefulSet can do so.</summary>
    internal async Task<List<Dependent>> FindForUpdateAsync(
        KubernetesRequestInfo address, JsonObject before, JsonObject after, CancellationToken cancellationToken)
    {
        if (!IsStatefulSet(address))
            return [];
        var (earlier, later) = (new StatefulSetClaims(before), new StatefulSetClaims(after));
        var enablesDeletion = later.DeletesWhenScaled && !earlier.DeletesWhenScaled;
        // The controller may act on the earlier policy before it sees the new one.
        if (!enablesDeletion && (earlier.Ordinals == later.Ordinals || !earlier.DeletesWhenScaled))
            return [];
        var found = new List<Dependent>();
        foreach (var claim in await ListClaimsAsync(address, earlier, ordinal => !later.HasReplica(ordinal), cancellationToken))
        {
            // A claim is deleted with its pod, which can be left over from an earlier scale-down.
            var ordinal = earlier.FindOrdinal(claim.Address.Name)!.Value;
            var pod = GetCoreAddress(address, "pods", string.Create(CultureInfo.InvariantCulture, $"{earlier.Name}-{ordinal}"));
            if (earlier.HasReplica(ordinal) || (await client.GetAsync(pod.ObjectPath!, cancellationToken)).StatusCode != 404)
                found.Add(claim);
        }

        return found;
    }

    /// <summary>Finds the existing volume claims that a new or scaled-up StatefulSet reuses, and that a rollback would delete.</summary>
    internal async Task<List<Dependent>> FindForRevertAsync(
        KubernetesRequestInfo address, JsonObject? before, JsonObject after, CancellationToken cancellationToken)
    {
        if (!IsStatefulSet(address))
            return [];
        var later = new StatefulSetClaims(after);
        if (before is null)
            return later.DeletesWhenDeleted ? await ListClaimsAsync(address, later, later.HasReplica, cancellationToken) : [];
        var earlier = new StatefulSetClaims(before);
        return !earlier.DeletesWhenScaled || earlier.Ordinals == later.Ordinals ? []
            : await ListClaimsAsync(address, earlier, ordinal => later.HasReplica(ordinal) && !earlier.HasReplica(ordinal), cancellationToken);
    }

    internal static bool IsStatefulSet(KubernetesRequestInfo address) => address is { Group: "apps", Resource: "statefulsets" };

    internal static string FormatTypes(ImmutableArray<string> types)
    {
        const int maxNames = 8;
        return string.Join(", ", types.Take(maxNames)) + (types.Length > maxNames ? $" and {types.Length - maxNames} more" : "");
    }

    private static KubernetesRequestInfo GetCoreAddress(KubernetesRequestInfo sibling, string resource, string name = "") =>
        KubernetesRequestParser.Parse("GET", $"/api/v1/namespaces/{sibling.Namespace}/{resource}") with { Name = name };

    private static string GetUid(JsonObject item) => $"{item["metadata"]?["uid"]}";

    /// <summary>Returns whether a built-in controller creates and discards the object by itself.</summary>
    private static bool IsTransient(OwnedObject item) => (item.Address.QualifiedResource, item.ControllerKind)
        is ("pods", "ReplicaSet" or "StatefulSet" or "DaemonSet" or "Job" or "ReplicationController")
        or ("jobs.batch", "CronJob")
        or ("controllerrevisions.apps", "StatefulSet" or "DaemonSet")
        or ("endpointslices.discovery.k8s.io", "Service" or "Endpoints");

    /// <summary>
    /// Returns the volume claims below a transient object, except those of ephemeral volumes. Anything else that it owns is transient too.
    /// </summary>
    private static IEnumerable<OwnedObject> FindLastingClaims(OwnedObject transient, OwnerIndex index) => index.ByOwner[transient.Uid]
        .Where(child => child.Address.QualifiedResource == "pods").Prepend(transient)
        .SelectMany(owner => index.ByOwner[owner.Uid].Where(child => child.Address.QualifiedResource == Claims
            && !(child.ControllerKind == "Pod" && child.Address.Name.StartsWith(owner.Address.Name + "-", StringComparison.Ordinal))));

    private async Task<OwnerIndex> GetIndexAsync(string namespaceName, CancellationToken cancellationToken)
    {
        if (_cached is { } cached && cached.Namespace == namespaceName && time.GetElapsedTime(cached.ReadAt) < IndexLifetime)
            return cached.Index;
        _catalog ??= await ResourceCatalog.ReadAsync(client, cancellationToken);
        var index = await OwnerIndex.ReadAsync(client, _catalog, namespaceName, cancellationToken);
        _cached = (namespaceName, index, time.GetTimestamp());
        return index;
    }

    private async Task<List<Dependent>> SearchAsync(Dependent root, OwnerIndex index, bool isOrphaning, CancellationToken cancellationToken)
    {
        List<Dependent> deleted = [root];
        var deletedUids = new HashSet<string>(StringComparer.Ordinal) { GetUid(root.Content) };
        var kept = new Dictionary<string, OwnedObject>(StringComparer.Ordinal);
        for (var i = 0; i < deleted.Count; i++)
        {
            var addresses = await FindUnownedAsync(deleted[i], isOrphaning && i == 0, cancellationToken);
            foreach (var child in index.ByOwner[GetUid(deleted[i].Content)].Where(child => !deletedUids.Contains(child.Uid)))
            {
                // An owner that the index does not have is assumed to be gone.
                if ((isOrphaning && i == 0) || child.OwnerUids.Any(uid => index.IsLive(uid) && !IsDeleted(uid)))
                    kept[child.Uid] = child;
                else
                    addresses.AddRange((IsTransient(child) ? FindLastingClaims(child, index) : [child]).Select(item => item.Address));
            }

            if (deleted.Count - 1 + addresses.Count > MaxDependents)
                throw new KubernetesRefusalException($"it has more than {MaxDependents} dependents");
            deleted.AddRange((await ReadAllAsync(addresses, cancellationToken)).Where(dependent => deletedUids.Add(GetUid(dependent.Content))));
        }

        // Controllers adopt their own kinds of objects again by label.
        var survivors = kept.Values.Where(item => !deletedUids.Contains(item.Uid) && !IsTransient(item)).Select(item => item.Address).ToList();
        if (survivors.Count > MaxDependents)
            throw new KubernetesRefusalException($"it has more than {MaxDependents} dependents");
        var orphans = (await ReadAllAsync(survivors, cancellationToken)).Where(item => !item.IsRevision && kept.ContainsKey(GetUid(item.Content)))
            .Select(item => item with { LostOwnerUids = [.. kept[GetUid(item.Content)].OwnerUids.Where(deletedUids.Contains)] });
        _deletedUids.UnionWith(deletedUids);
        return [.. deleted.Skip(1), .. orphans];

        bool IsDeleted(string uid) => deletedUids.Contains(uid) || _deletedUids.Contains(uid);
    }

    /// <summary>Finds the objects that the control plane deletes with an object even if they have no owner reference.</summary>
    private async Task<List<KubernetesRequestInfo>> FindUnownedAsync(Dependent owner, bool isOrphaning, CancellationToken cancellationToken)
    {
        var address = owner.Address;
        switch (address.QualifiedResource)
        {
            case "statefulsets.apps" when !isOrphaning && new StatefulSetClaims(owner.Content) is { DeletesWhenDeleted: true } set:
                return (await ListClaimsAsync(address, set, _ => true, cancellationToken)).ConvertAll(claim => claim.Address);
            case "serviceaccounts":
                var tokens = GetCoreAddress(address, "secrets").WithParameter("fieldSelector", "type=" + AccountTokenType);
                return await ListAsync(
                    tokens, metadata => metadata["annotations"]?[AccountNameAnnotation]?.ToString() == address.Name, cancellationToken);
            // The endpoints of a Service with a selector are generated.
            case "services" when owner.Content["spec"] is JsonObject spec && spec["selector"] is null && $"{spec["type"]}" != "ExternalName":
                return [GetCoreAddress(address, "endpoints", address.Name)];
            default:
                return [];
        }
    }

    private async Task<List<Dependent>> ListClaimsAsync(
        KubernetesRequestInfo address, StatefulSetClaims set, Func<int, bool> isSelected, CancellationToken cancellationToken)
    {
        var claims = await ListAsync(
            GetCoreAddress(address, Claims),
            metadata => set.FindOrdinal($"{metadata["name"]}") is { } ordinal && isSelected(ordinal),
            cancellationToken);
        return claims.ConvertAll(claim => new Dependent(claim, []));
    }

    private async Task<List<KubernetesRequestInfo>> ListAsync(
        KubernetesRequestInfo collection, Func<JsonObject, bool> isSelected, CancellationToken cancellationToken)
    {
        var found = new List<KubernetesRequestInfo>();
        var error = await OwnerIndex.ListMetadataAsync(client, collection, Add, cancellationToken);
        return error is null ? found : throw new KubernetesRefusalException($"listing {collection.Resource} failed: {error.GetErrorMessage()}");

        void Add(JsonObject metadata)
        {
            if (metadata["deletionTimestamp"] is null && isSelected(metadata))
                found.Add(collection with { Name = $"{metadata["name"]}", Query = [] });
        }
    }

    /// <summary>Reads objects, and leaves out those that are gone or already being deleted.</summary>
    private async Task<List<Dependent>> ReadAllAsync(List<KubernetesRequestInfo> addresses, CancellationToken cancellationToken)
    {
        var found = new List<Dependent>();
        foreach (var address in addresses.OrderBy(address => address.ObjectPath, StringComparer.Ordinal))
        {
            if (!KubernetesRequestParser.IsAllowedInPath(address.Name))
                throw new KubernetesRefusalException($"the name of one of its {address.QualifiedResource} must be percent-encoded in a URL");
            var response = await client.GetAsync(address.ObjectPath!, cancellationToken);
            if (response.StatusCode == 404)
                continue;
            if (!response.IsSuccess || response.ParseObject() is not { } item)
                throw new KubernetesRefusalException($"reading {address.QualifiedResource}/{address.Name} failed: {response.GetErrorMessage()}");
            if (item["metadata"]?["deletionTimestamp"] is null)
                found.Add(new(address, item));
        }

        return found;
    }
}
