namespace Cavra.Actors.Client.Generator;

/// <summary>One segment of the API's paths, with its operations and the segments below it.</summary>
/// <param name="name">The prefix of the node's class names, such as <c>ExecutionsItemSteps</c>.</param>
/// <param name="suffix">The text that the node adds to its parent's path, or null if the segment is a parameter.</param>
internal sealed class ResourceNode(string name, string? suffix)
{
    private const string VersionPrefix = "/api/v1";

    // The other paths are for browsers, webhook senders, AI agents and metrics collectors.
    private static readonly string[] ClientPaths = [VersionPrefix + "/", "/auth/cli", "/healthz", "/readyz", "/runtime/", "/saas/"];

    public string Name => name;

    public string? Suffix => suffix;

    /// <summary>The C# type of the segment, if it is a parameter.</summary>
    public string ParameterType { get; private set; } = "string";

    /// <summary>The nodes below this one by property name. A parameter is named <c>Item</c>.</summary>
    public SortedDictionary<string, ResourceNode> Children { get; } = new(StringComparer.Ordinal);

    public List<JsonProperty> Operations { get; } = [];

    public static ResourceNode BuildTree(JsonElement paths)
    {
        var root = new ResourceNode("", "");
        foreach (var path in paths.GetMembers().Where(p => Array.Exists(ClientPaths, start => p.Name.StartsWith(start, StringComparison.Ordinal))))
        {
            var operations = path.Value.GetMembers().FindAll(operation => !operation.Value.Get("security").GetItems().Exists(s => s.Has("worker")));
            if (operations.Count > 0) root.Add(path.Name, operations);
        }

        return root;
    }

    private void Add(string path, List<JsonProperty> operations)
    {
        var prefix = path.StartsWith(VersionPrefix, StringComparison.Ordinal) ? VersionPrefix : "";
        var parameters = operations[0].Value.Get("parameters").GetItems();
        var node = this;
        foreach (var segment in path[prefix.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            var isParameter = segment[0] == '{';
            var member = isParameter ? "Item" : segment.ToPascalCase();
            if (!node.Children.TryGetValue(member, out var child))
                node.Children[member] = child = new ResourceNode(node.Name + member, isParameter ? null : $"{prefix}/{segment}");
            if (parameters.Exists(p => $"{{{p.GetText("name")}}}" == segment && p.Get("schema").GetKind() == "integer")) child.ParameterType = "long";
            node = child;
            prefix = "";
        }

        node.Operations.AddRange(operations.OrderBy(operation => operation.Name, StringComparer.Ordinal));
    }
}
