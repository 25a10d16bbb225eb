using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Dependents;

/// <summary>A resource type. Its address has no namespace and no name.</summary>
internal sealed record ResourceType(KubernetesRequestInfo Address, string Kind, bool IsNamespaced);

/// <summary>The resource types whose objects the garbage collector can delete, from API discovery.</summary>
/// <param name="UnavailableGroups">The API groups that did not report their types.</param>
internal sealed record ResourceCatalog(ImmutableArray<ResourceType> Types, ImmutableArray<string> UnavailableGroups)
{
    internal const int MaxConcurrentRequests = 8;

    /// <exception cref="KubernetesRefusalException">The API server did not list its API groups.</exception>
    internal static async Task<ResourceCatalog> ReadAsync(KubernetesApiClient client, CancellationToken cancellationToken)
    {
        var response = await client.GetAsync("/apis", cancellationToken);
        if (!response.IsSuccess || response.ParseObject()?["groups"] is not JsonArray groups)
            throw new KubernetesRefusalException($"API discovery failed: {response.GetErrorMessage()}");
        // Metrics are not stored objects, and their servers are often unavailable. Each group lists its preferred version first.
        var versions = groups.Where(group => group?["name"]?.ToString().EndsWith("metrics.k8s.io", StringComparison.Ordinal) == false)
            .SelectMany(group => group!["versions"] as JsonArray ?? []).Select(version => $"{version?["groupVersion"]}").Prepend("v1").ToList();
        var types = new List<ResourceType>?[versions.Count];
        await Parallel.ForAsync(
            0, versions.Count, new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentRequests, CancellationToken = cancellationToken },
            async (i, token) => types[i] = await ReadTypesAsync(client, versions[i], token));
        if (types[0] is null)
            throw new KubernetesRefusalException("API discovery failed for the core API group");
        return new(
            [.. types.SelectMany(list => list ?? []).Where(type => type.Address is not { Resource: "events", Group: "" or "events.k8s.io" })
                .DistinctBy(type => type.Address.QualifiedResource, StringComparer.Ordinal)],
            [.. versions.Where((_, i) => types[i] is null)]);
    }

    /// <summary>Returns the types of one API version, such as <c>apps/v1</c>, or null if the API server does not report them.</summary>
    internal static async Task<List<ResourceType>?> ReadTypesAsync(KubernetesApiClient client, string apiVersion, CancellationToken cancellationToken)
    {
        var path = (apiVersion.Contains('/', StringComparison.Ordinal) ? "/apis/" : "/api/") + apiVersion;
        var response = await client.GetAsync(path, cancellationToken);
        if (!response.IsSuccess || response.ParseObject()?["resources"] is not JsonArray resources)
            return null;
        return [.. resources.OfType<JsonObject>().Where(resource => HasVerb(resource, "list") && HasVerb(resource, "delete")).Select(resource =>
            new ResourceType(
                KubernetesRequestParser.Parse("GET", $"{path}/{resource["name"]}"),
                $"{resource["kind"]}",
                resource["namespaced"]?.GetValueKind() == JsonValueKind.True))];
    }

    private static bool HasVerb(JsonObject resource, string verb) => (resource["verbs"] as JsonArray ?? []).Any(known => known?.ToString() == verb);
}
