using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

/// <summary>Asks the API server for the facts about a resource that a URL does not show. Only positive answers are cached.</summary>
internal sealed class KubernetesApiInspector(KubernetesApiClient client)
{
    internal static readonly FrozenSet<string> BuiltInGroups = FrozenSet.Create(
        StringComparer.Ordinal, "", "apps", "autoscaling", "batch", "policy", "admissionregistration.k8s.io", "apiextensions.k8s.io",
        "apiregistration.k8s.io", "authentication.k8s.io", "authorization.k8s.io", "certificates.k8s.io", "coordination.k8s.io", "discovery.k8s.io",
        "events.k8s.io", "flowcontrol.apiserver.k8s.io", "networking.k8s.io", "node.k8s.io", "rbac.authorization.k8s.io", "resource.k8s.io",
        "scheduling.k8s.io", "storage.k8s.io");

    private readonly ConcurrentDictionary<(string Group, string Resource), bool> _clusterScoped = new();
    private readonly ConcurrentDictionary<string, bool> _localServices = new(StringComparer.Ordinal);

    /// <summary>Returns whether API discovery lists the resource as cluster-scoped.</summary>
    internal async Task<bool> IsClusterScopedAsync(KubernetesRequestInfo request, CancellationToken cancellationToken)
    {
        if (_clusterScoped.ContainsKey((request.Group, request.Resource)))
            return true;
        var path = request.Group.Length == 0 ? $"/api/{request.Version}" : $"/apis/{request.Group}/{request.Version}";
        var response = await client.GetAsync(path, cancellationToken);
        var resource = (response.ParseObject()?["resources"] as JsonArray)?.FirstOrDefault(entry => entry?["name"]?.ToString() == request.Resource)
            ?? throw new KubernetesRefusalException(
                $"the cluster's API discovery does not list the resource {request.QualifiedResource}", response.StatusCode >= 500 ? 503 : 404);
        return resource["namespaced"]?.GetValueKind() == JsonValueKind.False && (_clusterScoped[(request.Group, request.Resource)] = true);
    }

    /// <summary>
    /// Verifies that the Kubernetes API server itself handles the request. It forwards aggregated APIs to other servers, which can ignore
    /// the <c>dryRun</c> option and apply the change.
    /// </summary>
    /// <exception cref="KubernetesRefusalException">The API is aggregated, or the credential is not allowed to find out.</exception>
    internal async Task EnsureDryRunIsHonoredAsync(KubernetesRequestInfo request, CancellationToken cancellationToken)
    {
        var name = $"{request.Version}.{request.Group}";
        if (BuiltInGroups.Contains(request.Group) || _localServices.ContainsKey(name))
            return;
        var response = await client.GetAsync("/apis/apiregistration.k8s.io/v1/apiservices/" + name, cancellationToken);
        if (!response.IsSuccess || response.ParseObject()?["spec"] is not JsonObject spec)
            throw new KubernetesRefusalException($"Cavra cannot verify that {request.QualifiedResource} supports dry runs: {response.GetErrorMessage()}");
        if (spec["service"] is not null)
            throw new KubernetesRefusalException($"{request.QualifiedResource} is served by an aggregated API server, which might not honor a dry run");
        _localServices[name] = true;
    }
}
