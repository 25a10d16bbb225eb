using System.Text.Json.Nodes;

namespace Cavra.Actors.Cli.Backups;

/// <summary>The text of a server's <c>host.env</c> and <c>settings.json</c>.</summary>
internal sealed record ServerSettingsFiles(string? Variables, string? Json)
{
    internal const string VariablesName = "host.env";
    internal const string JsonName = "settings.json";

    internal string? Database => GetValue("DATABASE");

    internal static ServerSettingsFiles Read(Func<string, string?> readFile) => new(readFile(VariablesName), readFile(JsonName));

    internal static ServerSettingsFiles FromDirectory(string? directory) =>
        Read(name => directory is not null && Path.Combine(directory, name) is var path && File.Exists(path) ? File.ReadAllText(path) : null);

    /// <summary>Returns a setting such as <c>SECRETS__KEY_FILE</c>. As on the server, the variable overrides the JSON file.</summary>
    internal string? GetValue(string name)
    {
        var line = (Variables ?? "").Split('\n', StringSplitOptions.TrimEntries)
            .LastOrDefault(line => line.StartsWith($"CAVRA_{name}=", StringComparison.Ordinal));
        var value = line?.Split('=', 2)[1].Trim();
        if (value is ['"' or '\'', _, ..] && value[^1] == value[0]) value = value[1..^1];
        if (string.IsNullOrEmpty(value))
            value = name.Split("__").Aggregate((JsonNode?)ParseJson(), (node, key) => (node as JsonObject)?[key])?.ToString();
        return string.IsNullOrWhiteSpace(value) ? null : value;
    }

    /// <summary>Writes the files to a directory, with another connection string.</summary>
    internal void WriteWithDatabase(string directory, string connectionString)
    {
        var json = ParseJson();
        json[nameof(Database)] = connectionString;
        File.WriteAllText(Path.Combine(directory, JsonName), json.ToJsonString(new() { WriteIndented = true }));
        File.WriteAllLines(Path.Combine(directory, VariablesName),
            (Variables ?? "").TrimEnd().Split('\n').Where(line => !line.TrimStart().StartsWith("CAVRA_DATABASE=", StringComparison.Ordinal)));
    }

    private JsonObject ParseJson()
    {
        try
        {
            return JsonNode.Parse(Json ?? "{}", new() { PropertyNameCaseInsensitive = true },
                new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true }) as JsonObject ?? throw new JsonException();
        }
        catch (JsonException error)
        {
            throw CliFailureException.WithCode("settings_invalid",
                $"{JsonName} is not a valid JSON object (line {error.LineNumber + 1}). Fix it, or move it away.");
        }
    }
}
