using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>The custom resource types that exist only in a preview. A client must find a type in API discovery before it can use it.</summary>
internal sealed class PretendedTypes
{
    internal const string DefinitionResource = "customresourcedefinitions.apiextensions.k8s.io";
    private static readonly string[] Verbs = ["create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"];
    private readonly ConcurrentDictionary<(string Group, string Version, string Resource), string> _discoveryEntries = new();

    /// <summary>Adds the type that a new custom resource definition declares.</summary>
    internal void Add(JsonObject definition)
    {
        var (group, names) = (definition.FindText("spec", "group") ?? "", definition.Find("spec", "names"));
        var entry = new JsonObject
        {
            ["name"] = names.FindText("plural"),
            ["singularName"] = names.FindText("singular"),
            ["kind"] = names.FindText("kind"),
            ["shortNames"] = names.Find("shortNames")?.DeepClone(),
            ["namespaced"] = definition.FindText("spec", "scope") == "Namespaced",
            ["verbs"] = new JsonArray([.. Verbs.Select(verb => (JsonNode?)verb)]),
        };
        foreach (var version in (definition.Find("spec", "versions") as JsonArray ?? []).Where(version => version.FindText("served") == "true"))
            _discoveryEntries[(group, version.FindText("name") ?? "", names.FindText("plural") ?? "")] = entry.ToJsonString();
    }

    internal bool Contains(KubernetesRequestInfo request) => _discoveryEntries.ContainsKey((request.Group, request.Version, request.Resource));

    /// <summary>Returns whether the request reads a discovery document that must list a new type.</summary>
    internal bool AffectsDiscovery(KubernetesRequestInfo request) =>
        _discoveryEntries.Keys.Any(type => request.Path == "/apis" || request.Path == $"/apis/{type.Group}/{type.Version}");

    /// <summary>Returns the empty list of a new type.</summary>
    internal KubernetesResponse CreateList(KubernetesRequestInfo request) => KubernetesResponse.FromJson(200, new JsonObject
    {
        ["apiVersion"] = $"{request.Group}/{request.Version}",
        ["kind"] = JsonNode.Parse(_discoveryEntries[(request.Group, request.Version, request.Resource)]).FindText("kind") + "List",
        ["metadata"] = new JsonObject { ["resourceVersion"] = "1" },
        ["items"] = new JsonArray(),
    });

    /// <summary>Adds the new types to a discovery document. Clients accept its original, unaggregated format from any server.</summary>
    internal KubernetesResponse ApplyToDiscovery(KubernetesRequestInfo request, KubernetesResponse response)
    {
        if (!response.IsSuccess && response.StatusCode != 404)
            return response;
        var document = (response.IsSuccess ? response.ParseObject() : null)
            ?? new() { ["kind"] = "APIResourceList", ["apiVersion"] = "v1", ["groupVersion"] = request.Path["/apis".Length..].TrimStart('/') };
        foreach (var ((group, version, _), entry) in _discoveryEntries.OrderBy(pair => pair.Key.Version, StringComparer.Ordinal))
        {
            if (request.Path == "/apis")
                AddGroupVersion((document["groups"] ??= new JsonArray()).AsArray(), group, version);
            else if (request.Path == $"/apis/{group}/{version}")
                (document["resources"] ??= new JsonArray()).AsArray().Add(JsonNode.Parse(entry));
        }

        return KubernetesResponse.FromJson(200, document);
    }

    private static void AddGroupVersion(JsonArray groups, string name, string version)
    {
        var entry = new JsonObject { ["groupVersion"] = $"{name}/{version}", ["version"] = version };
        if (groups.FirstOrDefault(group => group.FindText("name") == name).Find("versions") is not JsonArray versions)
            groups.Add((JsonNode)new JsonObject { ["name"] = name, ["versions"] = new JsonArray(entry), ["preferredVersion"] = entry.DeepClone() });
        else if (!versions.Any(existing => existing.FindText("version") == version))
            versions.Add((JsonNode)entry);
    }
}
