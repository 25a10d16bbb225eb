using System.Text.Json.Nodes;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Api;

/// <summary>Reads JSON whose shape is not certain, such as the body that a step sent.</summary>
internal static class KubernetesJsonExtensions
{
    /// <summary>Returns the node at a path of field names, or null if there is none.</summary>
    internal static JsonNode? Find(this JsonNode? node, params string[] path) =>
        path.Aggregate(node, (parent, name) => (parent as JsonObject)?[name]);

    internal static string? FindText(this JsonNode? node, params string[] path) => (node.Find(path) as JsonValue)?.ToString();

    /// <summary>Returns the fields of the map at a path, as text. The result is a copy, so the caller can change the map.</summary>
    internal static List<(string Key, string Value)> FindFields(this JsonNode? node, params string[] path) =>
        [.. (node.Find(path) as JsonObject ?? []).Select(pair => (pair.Key, pair.Value?.ToString() ?? ""))];

    /// <summary>Returns the objects in a list, a table or a watch event. For any other response, returns the response itself.</summary>
    internal static IEnumerable<JsonObject> EnumerateObjects(this JsonObject body) =>
        body["items"] is JsonArray items ? items.OfType<JsonObject>()
        : body["rows"] is JsonArray rows ? rows.Select(row => row.Find("object")).OfType<JsonObject>()
        : body["object"] is JsonObject changed ? changed.EnumerateObjects()
        : [body];
}
