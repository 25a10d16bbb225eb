using Cavra.Actors.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

/// <summary>What a step can do in its cluster, within the limits of the cluster's own RBAC rules.</summary>
internal enum KubernetesAccessMode
{
    /// <summary>Reads, except of Secrets, and writes that ask for a dry run.</summary>
    ReadOnly,

    /// <summary>Like <see cref="ReadOnly"/>, but a person has approved reading Secrets too.</summary>
    ReadSecrets,

    /// <summary>Reads, with Secret values masked. Every write becomes a dry run.</summary>
    Preview,

    ReadWrite,
}

/// <summary>Decides from a request's method and URL whether the step's plan allows it.</summary>
internal sealed class KubernetesAccessRules(PlannedKubeCluster cluster, KubernetesAccessMode mode)
{
    internal const string HelmReleaseType = "helm.sh/release.v1";
    private const string HelmReleasePrefix = "sh.helm.release.v1.";

    private static readonly string[] InformationalPaths = ["api", "apis", "version", "openapi", "healthz", "livez", "readyz", "metrics"];

    // These are allow lists, because an API extension can define a subresource that does anything.
    private static readonly string[] ReadableSubresources = ["", "status", "scale", "log", "ephemeralcontainers", "resize", "approval"];
    private static readonly string[] DryRunSubresources = ["", "status", "scale", "eviction", "ephemeralcontainers", "resize", "approval", "finalize"];

    /// <summary>Returns whether a request for Secrets is one that Helm sends to read its releases.</summary>
    internal static bool IsHelmRead(KubernetesRequestInfo request) => request.Verb == "get"
        ? request.Name.StartsWith(HelmReleasePrefix, StringComparison.Ordinal)
        : request.Verb == "list" && request.GetParameter("labelSelector")?.Split(',').Contains("owner=helm") == true;

    internal static bool SupportsDryRun(KubernetesRequestInfo request) => !request.IsConnect && DryRunSubresources.Contains(request.Subresource);

    /// <summary>Returns the request to forward, which may be narrower than the original.</summary>
    /// <param name="request">The request, after <see cref="DryRunEnforcer"/> has determined whether it is a dry run.</param>
    /// <exception cref="KubernetesRefusalException">The step is not allowed to send the request.</exception>
    internal KubernetesRequestInfo Authorize(KubernetesRequestInfo request)
    {
        if (!request.IsResourceRequest)
        {
            return !request.IsMutating && InformationalPaths.Contains(request.Path.Split('/')[1]) ? request
                : throw new KubernetesRefusalException($"'{request}' is not allowed. A step can access Kubernetes objects, and read the API server's discovery, version, health and metrics paths");
        }

        if ((FindModeViolation(request) ?? FindNamespaceViolation(request)) is { } violation)
            throw new KubernetesRefusalException(violation);
        var isApproved = mode == KubernetesAccessMode.ReadWrite || (mode == KubernetesAccessMode.ReadSecrets && !request.IsMutating);
        return request.IsSecret && !isApproved ? AuthorizeSecretAccess(request) : request;
    }

    /// <summary>
    /// Returns whether the request is allowed only if its resource is cluster-scoped. Otherwise, it would read every namespace.
    /// </summary>
    internal bool RequiresClusterScope(KubernetesRequestInfo request) =>
        !cluster.Namespaces.IsEmpty && request is { IsResourceRequest: true, Namespace: "", IsSelfReview: false };

    internal string DescribeAllNamespacesRefusal(KubernetesRequestInfo request) =>
        $"'{request}' reads all namespaces, but cluster {cluster.Name} is limited to {DescribeNamespaces(cluster.Namespaces)}. Use --namespace";

    private static string DescribeNamespaces(ImmutableArray<string> names) => $"namespace{(names.Length == 1 ? "" : "s")} {string.Join(", ", names)}";

    private string? FindModeViolation(KubernetesRequestInfo request)
    {
        var hasNoDryRun = !SupportsDryRun(request);
        return (mode == KubernetesAccessMode.ReadSecrets ? KubernetesAccessMode.ReadOnly : mode, request) switch
        {
            (KubernetesAccessMode.Preview, { IsMutating: true }) when hasNoDryRun =>
                $"'{request}' does not support dry runs, so Cavra cannot preview it. Remove 'preview: auto' from this step, or write a preview command",
            (KubernetesAccessMode.ReadOnly, { IsConnect: true }) => $"this step is read-only, so it cannot use {request.Subresource}",
            (KubernetesAccessMode.ReadOnly, { IsMutating: true, IsDryRun: false }) => $"this step is read-only, so it cannot {request}",
            (_, { IsMutating: true, IsDryRun: true }) when hasNoDryRun => $"the {request.Subresource} subresource does not support dry runs",
            (not KubernetesAccessMode.ReadWrite, { IsMutating: false }) when !ReadableSubresources.Contains(request.Subresource) =>
                $"this step is read-only, and Cavra cannot verify that reading the {request.Subresource} subresource has no side effects",
            _ => null,
        };
    }

    private string? FindNamespaceViolation(KubernetesRequestInfo request)
    {
        var namespaceName = request.IsNamespaceObject ? "" : request.Namespace;
        var isAllowedRead = !request.IsMutating && namespaceName.Length == 0;
        if (!cluster.Namespaces.IsEmpty && !isAllowedRead && !cluster.Namespaces.Contains(namespaceName))
            return $"'{request}' is not allowed, because cluster {cluster.Name} is limited to {DescribeNamespaces(cluster.Namespaces)}";
        // A preview must fail where its step would.
        var isChange = request.IsMutating && (!request.IsDryRun || mode == KubernetesAccessMode.Preview);
        return isChange && !cluster.WriteNamespaces.IsEmpty && !cluster.WriteNamespaces.Contains(namespaceName)
            ? $"'{request}' is not allowed, because this run allows the step to change only {DescribeNamespaces(cluster.WriteNamespaces)}"
            : null;
    }

    private KubernetesRequestInfo AuthorizeSecretAccess(KubernetesRequestInfo request)
    {
        var isHelmRead = IsHelmRead(request);
        if (isHelmRead && !cluster.AllowHelmSecrets)
        {
            throw new KubernetesRefusalException($"Helm stores its releases in Secrets, and cluster {cluster.Name} does not allow read-only steps or "
                + "previews to read them. An administrator can allow this with the cluster's allow_helm_secrets setting");
        }

        // Anyone who creates a Secret can set its labels, so select by type too. The API server applies the selector.
        if (isHelmRead)
            return request.Verb == "list" ? request.WithParameter("fieldSelector", "type=" + HelmReleaseType) : request;
        if (mode == KubernetesAccessMode.Preview)
            return request.Verb == "watch" ? throw new KubernetesRefusalException("a preview cannot watch Secrets") : request;
        throw new KubernetesRefusalException(request.IsMutating
            ? "this step is read-only, and a dry run on a Secret would return its values. Use 'preview: auto', which masks them"
            : "this step is read-only, so it cannot read Secrets");
    }
}
