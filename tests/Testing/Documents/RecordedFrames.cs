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
    public static string? VersionToRecord => Environment.GetEnvironmentVariable("CAVRA_RECORD_FRAMES") is { Length: > 0 } version ? version : null;

    public static IReadOnlyList<string> VersionFolders =>
        [.. Directory.GetDirectories(Path.Combine(GeneratedDocument.Root, "tests", "Frames")).Order(StringComparer.Ordinal)];

    /// <summary>Returns the folder of a version, and creates it if necessary.</summary>
    public static string GetOrCreateFolder(string version) =>
        Directory.CreateDirectory(Path.Combine(GeneratedDocument.Root, "tests", "Frames", version)).FullName;

    /// <summary>Returns the frames that all versions recorded in the given file, each with its version name.</summary>
    public static IReadOnlyList<(string Version, JsonObject Frame)> ReadAllVersions(string fileName) =>
        [.. VersionFolders.SelectMany(
            v => File.ReadLines(Path.Combine(v, fileName)).Select(line => (Path.GetFileName(v), JsonNode.Parse(line)!.AsObject())))];

    /// <summary>Returns a copy of the frame with an unknown member added to every object, as a later version might send it.</summary>
    public static JsonObject WithUnknownMembers(JsonObject frame)
    {
        var copy = frame.DeepClone().AsObject();
        AddUnknownMember(copy);
        return copy;

        static void AddUnknownMember(JsonNode? node)
        {
            foreach (var child in node is JsonObject o ? [.. o.Select(p => p.Value)] : node is JsonArray a ? a.ToArray() : [])
                AddUnknownMember(child);
            if (node is JsonObject target) target["of_a_later_version"] = new JsonObject { ["a"] = new JsonArray(1, "b") };
        }
    }

    /// <summary>
    /// Returns the JSON path of the first value in <paramref name="recorded"/> that is missing or different in <paramref name="actual"/>, or
    /// null if there is none.
    /// </summary>
    public static string? FindFirstMismatch(JsonNode? recorded, JsonNode? actual, string path = "$")
    {
        switch (recorded)
        {
            case JsonObject members:
                foreach (var (name, value) in members)
                    if (value is not null && FindFirstMismatch(value, (actual as JsonObject)?[name], $"{path}.{name}") is { } mismatch) return mismatch;
                return null;
            case JsonArray items:
                if (actual is not JsonArray actualItems || actualItems.Count != items.Count) return path;
                for (var index = 0; index < items.Count; index++)
                    if (FindFirstMismatch(items[index], actualItems[index], $"{path}[{index}]") is { } mismatch) return mismatch;
                return null;
            default:
                return JsonNode.DeepEquals(recorded, actual) ? null : path;
        }
    }
}
