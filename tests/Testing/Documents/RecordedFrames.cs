using System.Text.Json.Nodes;

namespace Cavra.Actors.Testing.Documents;

/// <summary>
/// Reads the worker protocol messages recorded from released versions. The recordings are committed and must never be rewritten. Each
/// <c>tests/Frames/VERSION/</c> folder has <c>up.jsonl</c> (worker to orchestrator), <c>down.jsonl</c>, and <c>bodies.json</c> (worker
/// requests and orchestrator responses). To record a new version, set <c>CAVRA_RECORD_FRAMES</c> to its name and run the tests of both
/// sides.
/// </summary>
public static class RecordedFrames
{
    /// <summary>The version to record in this test run, or null if recording is off.</summary>
    public static string? Recording => Environment.GetEnvironmentVariable("CAVRA_RECORD_FRAMES") is { Length: > 0 } version ? version : null;

    public static IReadOnlyList<string> Versions =>
        [.. Directory.GetDirectories(Path.Combine(GeneratedDocument.Root, "tests", "Frames")).Order(StringComparer.Ordinal)];

    /// <summary>Returns the folder of a version, and creates it if necessary.</summary>
    public static string Folder(string version) =>
        Directory.CreateDirectory(Path.Combine(GeneratedDocument.Root, "tests", "Frames", version)).FullName;

    /// <summary>Returns the frames that all versions recorded in the given file, each with its version name.</summary>
    public static IReadOnlyList<(string Version, JsonObject Frame)> All(string file) =>
        [.. Versions.SelectMany(v => File.ReadLines(Path.Combine(v, file)).Select(line => (Path.GetFileName(v), JsonNode.Parse(line)!.AsObject())))];

    /// <summary>Returns a copy of the frame with an unknown member added to every object, as a later version might send it.</summary>
    public static JsonObject WithMore(JsonObject frame)
    {
        var copy = frame.DeepClone().AsObject();
        Add(copy);
        return copy;

        static void Add(JsonNode? node)
        {
            foreach (var child in node is JsonObject o ? [.. o.Select(p => p.Value)] : node is JsonArray a ? a.ToArray() : []) Add(child);
            if (node is JsonObject target) target["of_a_later_version"] = new JsonObject { ["a"] = new JsonArray(1, "b") };
        }
    }

    /// <summary>
    /// Returns the JSON path of the first value in <paramref name="recorded"/> that is missing or different in <paramref name="read"/>, or
    /// null if there is none.
    /// </summary>
    public static string? Missing(JsonNode? recorded, JsonNode? read, string path = "$")
    {
        switch (recorded)
        {
            case JsonObject members:
                foreach (var (name, value) in members)
                    if (value is not null && Missing(value, (read as JsonObject)?[name], $"{path}.{name}") is { } gap) return gap;
                return null;
            case JsonArray items:
                if (read is not JsonArray others || others.Count != items.Count) return path;
                for (var at = 0; at < items.Count; at++)
                    if (Missing(items[at], others[at], $"{path}[{at}]") is { } gap) return gap;
                return null;
            default:
                return JsonNode.DeepEquals(recorded, read) ? null : path;
        }
    }
}
