using System.Text.Json.Nodes;

namespace Cavra.Actors.ApiHost.Tests.Releases;

internal static class JsonDifferences
{
    /// <summary>Describes how the answer to a request has changed. The text is empty if it has not.</summary>
    public static string Describe(PlanInput input, JsonNode? before, JsonNode? after)
    {
        var lines = ListDifferences("", before, after).ToList();
        return lines.Count == 0 ? "" : $"\n{input}\n  {string.Join("\n  ", lines)}\n";
    }

    private static IEnumerable<string> ListDifferences(string path, JsonNode? before, JsonNode? after) => (before, after) switch
    {
        _ when JsonNode.DeepEquals(before, after) => [],
        (JsonObject old, JsonObject current) => old.Concat(current).Select(property => property.Key).Distinct()
            .SelectMany(name => ListDifferences($"{path}.{name}", old[name], current[name])),
        (JsonArray and [JsonObject, ..] old, JsonArray current) when old.Count == current.Count =>
            old.SelectMany((item, index) => ListDifferences($"{path}[{index}]", item, current[index])),
        (JsonArray and [JsonObject, ..] old, JsonArray current) => [$"{path}: {old.Count} -> {current.Count} items"],
        _ when path.EndsWith("digest", StringComparison.Ordinal) => [path],
        _ => [$"{path}: {before?.ToJsonString() ?? "none"} -> {after?.ToJsonString() ?? "none"}"],
    };
}
