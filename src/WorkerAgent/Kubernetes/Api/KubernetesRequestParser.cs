using System.Buffers;
using System.Net;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Api;

/// <summary>
/// Classifies a request by the rules of the API server's <c>RequestInfoFactory</c>. Refuses any request that the API server, or a load
/// balancer in front of it, might read differently.
/// </summary>
internal static class KubernetesRequestParser
{
    private static readonly SearchValues<char> PathCharacters =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/-._~:@+=,$&");

    /// <summary>Classifies a request.</summary>
    /// <param name="target">The path and query exactly as they appear in the request line.</param>
    /// <exception cref="KubernetesRefusalException">The request is malformed or ambiguous.</exception>
    internal static KubernetesRequestInfo Parse(string method, string target)
    {
        if (method is not ("GET" or "HEAD" or "POST" or "PUT" or "PATCH" or "DELETE"))
            throw KubernetesRefusalException.ForBadRequest($"the HTTP method {method} is not supported");
        var (path, query) = target.Split('?', 2) is [var before, var after] ? (before, after) : (target, "");
        var request = new KubernetesRequestInfo { Method = HttpMethod.Parse(method), Path = path, Verb = method.ToLowerInvariant() };
        request = SplitPath(path) switch
        {
            ["api", var version, _, ..] parts => ParseResource(request with { Version = version }, parts[2..]),
            ["apis", var group, var version, _, ..] parts => ParseResource(request with { Group = group, Version = version }, parts[3..]),
            _ => request,
        };
        request = request with { Query = ParseQuery(query, request) };
        return request switch
        {
            { IsResourceRequest: true, Name: "", Verb: "get" } => request with
            {
                Verb = IsTrue(request.GetParameter("watch")) ? "watch" : "list",
                Name = FindSelectedName(request.GetParameter("fieldSelector")),
            },
            { IsResourceRequest: true, Name: "", Verb: "delete" } => request with { Verb = "deletecollection" },
            _ => request,
        };
    }

    /// <summary>Returns whether an object's name can be a segment of a path that <see cref="Parse"/> accepts.</summary>
    internal static bool IsAllowedInPath(string name) =>
        name is not ("." or "..") && !name.Contains('/', StringComparison.Ordinal) && !name.AsSpan().ContainsAnyExcept(PathCharacters);

    private static string[] SplitPath(string path)
    {
        if (!path.StartsWith('/') || path.AsSpan().ContainsAnyExcept(PathCharacters))
            throw KubernetesRefusalException.ForBadRequest("the URL path must start with '/' and must not contain encoded or special characters");
        var parts = path.Trim('/').Split('/');
        if (path.Contains("//", StringComparison.Ordinal) || parts.Any(part => part is "." or ".."))
            throw KubernetesRefusalException.ForBadRequest("the URL path must not contain empty, '.' or '..' segments");
        return parts;
    }

    private static KubernetesRequestInfo ParseResource(KubernetesRequestInfo request, string[] parts)
    {
        if (parts[0] is "watch" or "proxy")
        {
            throw KubernetesRefusalException.ForBadRequest(
                $"the deprecated /{parts[0]}/ path prefix is not supported. Use {(parts[0] == "watch" ? "?watch=true" : "the proxy subresource")}");
        }

        if (parts is ["namespaces", var namespaceName, ..])
        {
            request = request with { Namespace = namespaceName };
            if (parts is [_, _, not ("status" or "finalize"), ..])
                parts = parts[2..];
        }

        if (parts is [_, _, "exec" or "attach" or "portforward" or "log" or "status" or "scale" or "eviction", _, ..])
            throw KubernetesRefusalException.ForBadRequest($"the URL path must end after the {parts[2]} subresource");
        return request with
        {
            Verb = request.Verb switch { "post" => "create", "put" => "update", "head" => "get", var same => same },
            Resource = parts[0],
            Name = parts.ElementAtOrDefault(1) ?? "",
            Subresource = parts.ElementAtOrDefault(2) ?? "",
        };
    }

    private static ImmutableArray<KeyValuePair<string, string>> ParseQuery(string query, KubernetesRequestInfo request)
    {
        // Depending on its version, Go treats a semicolon as a separator or drops the parameter.
        if (query.AsSpan().ContainsAny(';', '#'))
            throw KubernetesRefusalException.ForBadRequest("the URL query must not contain an unencoded ';' or '#'");
        var parameters = ImmutableArray.CreateBuilder<KeyValuePair<string, string>>();
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var pair in query.Split('&', StringSplitOptions.RemoveEmptyEntries).Select(text => text.Split('=', 2)))
        {
            var name = WebUtility.UrlDecode(pair[0]);
            var isRepeatable = (request.Subresource, name) is ("exec", "command") or ("portforward", "ports") or ("proxy", _);
            if (!names.Add(name) && !isRepeatable)
                throw KubernetesRefusalException.ForBadRequest($"the query parameter '{Uri.EscapeDataString(name)}' appears more than once");
            parameters.Add(new(name, pair.Length == 1 ? "" : WebUtility.UrlDecode(pair[1])));
        }

        return parameters.ToImmutable();
    }

    // The API server treats every value except these two as true, even an empty one.
    private static bool IsTrue(string? value) => value is not (null or "0") && !value.Equals("false", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the name that a list or watch is limited to by its field selector, or an empty string.</summary>
    private static string FindSelectedName(string? selector)
    {
        const string prefix = "metadata.name=";
        if (selector is null || selector.Contains('\\', StringComparison.Ordinal))
            return "";
        var term = selector.Split(',').Order(StringComparer.Ordinal).FirstOrDefault(term => term.StartsWith(prefix, StringComparison.Ordinal));
        var name = term?[prefix.Length..].TrimStart('=') ?? "";
        return IsAllowedInPath(name) ? name : "";
    }
}
