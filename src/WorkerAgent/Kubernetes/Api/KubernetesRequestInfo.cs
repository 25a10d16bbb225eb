namespace Cavra.Actors.WorkerAgent.Kubernetes.Api;

/// <summary>
/// A request as the API server's authorizer sees it. Parts that do not apply are empty strings. <see cref="KubernetesRequestParser"/>
/// creates it.
/// </summary>
internal sealed record KubernetesRequestInfo
{
    internal required HttpMethod Method { get; init; }

    /// <summary>The URL path. It contains no percent-encoding and no empty or dot segments.</summary>
    internal required string Path { get; init; }

    /// <summary>The decoded query parameters.</summary>
    internal ImmutableArray<KeyValuePair<string, string>> Query { get; init; } = [];

    /// <summary>
    /// <c>get</c>, <c>list</c>, <c>watch</c>, <c>create</c>, <c>update</c>, <c>patch</c>, <c>delete</c> or <c>deletecollection</c>. For a
    /// path that is not a resource, the HTTP method in lowercase.
    /// </summary>
    internal required string Verb { get; init; }

    /// <summary>The API group, which is empty for the core group.</summary>
    internal string Group { get; init; } = "";

    internal string Version { get; init; } = "";

    /// <summary>The namespace. As in the API server, a request for a Namespace object has that object's name here.</summary>
    internal string Namespace { get; init; } = "";

    /// <summary>The plural resource name, such as <c>deployments</c>.</summary>
    internal string Resource { get; init; } = "";

    internal string Subresource { get; init; } = "";

    /// <summary>The object's name. It is empty for a <c>create</c>, whose name is in the body.</summary>
    internal string Name { get; init; } = "";

    internal bool IsResourceRequest => Resource.Length > 0;

    /// <summary>Whether the request opens a stream to a container, node or service. Such a request can change things even as a GET.</summary>
    internal bool IsConnect => Subresource is "exec" or "attach" or "portforward" or "proxy";

    /// <summary>Whether the request asks about the caller's own identity or permissions. It is a POST that stores nothing.</summary>
    internal bool IsSelfReview => Verb == "create" && Subresource.Length == 0 && (Group, Resource)
        is ("authorization.k8s.io", "selfsubjectaccessreviews" or "selfsubjectrulesreviews") or ("authentication.k8s.io", "selfsubjectreviews");

    /// <summary>Whether the request can change something, unless it is a dry run.</summary>
    internal bool IsMutating => IsConnect || (Method != HttpMethod.Get && Method != HttpMethod.Head && !IsSelfReview);

    /// <summary>Whether the query asks for a dry run. The proxy sets this for every dry run, including one that a body asks for.</summary>
    internal bool IsDryRun => !IsConnect && GetParameter("dryRun") == "All";

    internal bool IsSecret => Group.Length == 0 && Resource == "secrets";

    internal bool IsNamespaceObject => Group.Length == 0 && Resource == "namespaces";

    /// <summary>The resource as kubectl names it, such as <c>pods</c> or <c>deployments.apps</c>.</summary>
    internal string QualifiedResource => Group.Length == 0 ? Resource : $"{Resource}.{Group}";

    /// <summary>The path of the collection that contains the object.</summary>
    internal string CollectionPath => (Group.Length == 0 ? $"/api/{Version}" : $"/apis/{Group}/{Version}")
        + (Namespace.Length == 0 || IsNamespaceObject ? "" : $"/namespaces/{Namespace}") + $"/{Resource}";

    /// <summary>The path of the object, without the subresource. Null if the request names no object.</summary>
    internal string? ObjectPath => Name.Length == 0 ? null : $"{CollectionPath}/{Name}";

    /// <summary>The request target to send. The query is encoded again, so the API server reads exactly the values that were checked.</summary>
    internal string PathAndQuery => Query.IsEmpty
        ? Path
        : $"{Path}?{string.Join('&', Query.Select(pair => $"{Uri.EscapeDataString(pair.Key)}={Uri.EscapeDataString(pair.Value)}"))}";

    internal string? GetParameter(string name) => Query.FirstOrDefault(pair => pair.Key == name).Value;

    /// <summary>Returns a copy with a query parameter replaced, or removed if the value is null.</summary>
    internal KubernetesRequestInfo WithParameter(string name, string? value)
    {
        var others = Query.RemoveAll(pair => pair.Key == name);
        return this with { Query = value is null ? others : others.Add(new(name, value)) };
    }

    /// <summary>Describes the request for messages, such as <c>patch deployments.apps/web/scale in namespace shop</c>.</summary>
    public override string ToString() => !IsResourceRequest
        ? $"{Method} {Path}"
        : $"{Verb} {string.Join('/', new[] { QualifiedResource, Name, Subresource }.Where(part => part.Length > 0))}"
            + (Namespace.Length == 0 || IsNamespaceObject ? "" : $" in namespace {Namespace}");
}
