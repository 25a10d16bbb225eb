using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.Serialization;

namespace Cavra.Actors.Deploy;

/// <summary>Reads the files under <c>deploy/</c> the same way as the tools that consume them.</summary>
internal static partial class DeployFiles
{
    public static string RepositoryRoot { get; } = FindRepository();

    public static string GetPath(string path) => Path.Combine(RepositoryRoot, "deploy", path);

    /// <summary>
    /// All environment variables that a server or worker accepts, taken from the generated options page and the worker's settings table.
    /// </summary>
    public static IReadOnlySet<string> KnownVariables { get; } =
        new HashSet<string>([
            .. OptionRowRegex().Matches(File.ReadAllText(Path.Combine(RepositoryRoot, "docs/reference/options.md"))).Select(m => m.Groups["name"].Value),
            .. WorkerSettingKeyRegex()
                .Matches(File.ReadAllText(Path.Combine(RepositoryRoot, "src/WorkerAgent/Hosting/WorkerProcessSettings.cs")))
                .Select(m => "CAVRA_WORKER__" + m.Groups["name"].Value.ToUpperInvariant()),
        ]);

    /// <summary>
    /// Reads the documents of a YAML file under <c>deploy/</c>. Anchors and merge keys are resolved, and every scalar is a string.
    /// </summary>
    public static List<JsonNode> ReadYaml(string path) => ParseYaml(File.ReadAllText(GetPath(path)));

    /// <summary>Parses YAML documents. Anchors and merge keys are resolved, and every scalar is a string.</summary>
    public static List<JsonNode> ParseYaml(string yaml)
    {
        using var text = new StringReader(yaml);
        var parser = new MergingParser(new Parser(text));
        var documents = new List<JsonNode>();
        parser.Consume<StreamStart>();
        var deserializer = new DeserializerBuilder().Build();
        while (parser.Accept<DocumentStart>(out _)) documents.Add(ToJson(deserializer.Deserialize<object>(parser))!);
        return documents;
    }

    /// <summary>Returns the node at a path such as <c>spec/template/metadata</c>, or null if there is none.</summary>
    public static JsonNode? GetNode(this JsonNode? node, string path)
    {
        foreach (var part in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            node = node switch
            {
                JsonArray array => int.TryParse(part, out var index) && index < array.Count ? array[index] : null,
                JsonObject jsonObject => jsonObject[part],
                _ => null,
            };
        }

        return node;
    }

    public static IEnumerable<JsonNode> GetItems(this JsonNode? node, string path) => (node.GetNode(path) as JsonArray ?? []).OfType<JsonNode>();

    public static string GetText(this JsonNode? node, string path) => node.GetNode(path)?.ToString() ?? "";

    private static JsonNode? ToJson(object? value) => value switch
    {
        null => null,
        IDictionary<object, object> map => new JsonObject(map.Select(p => KeyValuePair.Create(p.Key.ToString()!, ToJson(p.Value)))),
        IEnumerable<object> list => new JsonArray([.. list.Select(ToJson)]),
        _ => JsonValue.Create(value.ToString()),
    };

    private static string FindRepository()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "Cavra.Actors.sln"))) folder = folder.Parent!;
        return folder.FullName;
    }

    [GeneratedRegex(@"^\| `(?<name>CAVRA_[A-Z_]+)`", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex OptionRowRegex();

    [GeneratedRegex("\"Worker:(?<name>[A-Za-z_]+)\"", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex WorkerSettingKeyRegex();
}
