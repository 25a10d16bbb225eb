using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Compatibility;

/// <summary>
/// Lists the operations of an OpenAPI document with their parameters and fields. Schema names are ignored, because clients never send them.
/// </summary>
internal sealed class OpenApiNameCollector(JsonNode document)
{
    private static readonly string[] Combinators = ["oneOf", "anyOf", "allOf"];

    internal void AddToSnapshot(InterfaceSnapshot snapshot)
    {
        foreach (var (path, methods) in document["paths"]!.AsObject())
        {
            foreach (var (method, operation) in methods!.AsObject())
            {
                var route = $"{method.ToUpperInvariant()} {path}";
                snapshot.Add(route, (operation!["parameters"]?.AsArray() ?? []).Select(p => $"{p!["in"]}:{p["name"]}"));
                if (operation["requestBody"] is { } body) snapshot.Add($"{route} request", ListContentFields(body));
                foreach (var (status, response) in operation["responses"]!.AsObject().Where(r => r.Key.StartsWith('2')))
                    snapshot.Add($"{route} {status}", ListContentFields(response!));
            }
        }
    }

    private IEnumerable<string> ListContentFields(JsonNode message) =>
        (message["content"]?.AsObject() ?? []).SelectMany(content => ListFields(content.Value!["schema"], "", []));

    private IEnumerable<string> ListFields(JsonNode? node, string path, ImmutableHashSet<string> entered)
    {
        if (node is not JsonObject schema) return [];
        if (schema["$ref"]?.ToString() is { } reference)
            return entered.Contains(reference) ? [] : ListFields(document["components"]!["schemas"]![reference.Split('/')[^1]], path, entered.Add(reference));
        return (schema["properties"]?.AsObject() ?? []).SelectMany(p => ListFields(p.Value, $"{path}{p.Key}.", entered).Prepend(path + p.Key))
            .Concat(ListFields(schema["items"], path.TrimEnd('.') + "[].", entered))
            .Concat(ListFields(schema["additionalProperties"], path + "*.", entered))
            .Concat(Combinators.SelectMany(name => schema[name]?.AsArray() ?? []).SelectMany(choice => ListFields(choice, path, entered)));
    }
}
