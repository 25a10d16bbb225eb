using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Kubernetes.Helm;

/// <summary>One scalar among the values that a command gives to a chart.</summary>
/// <param name="Path">The key in the syntax of <c>--set</c>, such as <c>env[0].value</c>.</param>
public sealed record HelmValue(string Path, string Text)
{
    /// <summary>For the <c>value</c> of a list item that also has a <c>name</c>, that name.</summary>
    public string? ItemName { get; init; }

    /// <summary>The parts of the key, without escapes and list indexes.</summary>
    internal List<string> Keys =>
        [.. HelmSetParser.Split(Path, '.').Select(key => HelmSetParser.Unescape(HelmSetParser.Split(key, '[')[0]))];

    /// <summary>The name that says most about the value.</summary>
    public string Name => ItemName ?? Keys[^1];

    /// <summary>Leaves out the text, which can be a secret.</summary>
    public override string ToString() => Path;

    /// <summary>Lists the values of a values file. A manifest has none, and neither has invalid YAML.</summary>
    /// <exception cref="FormatException">The text is too large or too deeply nested.</exception>
    public static List<HelmValue> ReadAll(string yaml, CancellationToken cancellationToken = default) =>
    [
        .. KubeYamlReader.ReadMappings(yaml, cancellationToken).Where(map => map["apiVersion"] is null || map["kind"] is null).SelectMany(ListAll),
    ];

    internal static List<HelmValue> ListAll(RawNode root) => AddItemNames([.. List(root, "")]);

    internal static List<HelmValue> AddItemNames(List<HelmValue> values)
    {
        const string NameKey = ".name";
        const string ValueKey = ".value";
        var names = values.Where(value => value.Path.EndsWith(NameKey, StringComparison.Ordinal))
            .ToLookup(value => value.Path[..^NameKey.Length] + ValueKey, value => value.Text, StringComparer.Ordinal);
        return values.ConvertAll(value => value with { ItemName = names[value.Path].LastOrDefault() });
    }

    internal static string AppendKey(string path, string key)
    {
        var escaped = string.Concat(key.Select(character => character is '.' or '[' or ',' or '=' or '\\' ? $"\\{character}" : $"{character}"));
        return path.Length == 0 ? escaped : $"{path}.{escaped}";
    }

    internal static string AppendIndex(string path, int index) => FormattableString.Invariant($"{path}[{index}]");

    private static IEnumerable<HelmValue> List(RawNode node, string path) => node switch
    {
        _ when path.Length > HelmSetParser.MaxKeyLength => [],
        RawMap map => map.Fields.SelectMany(field => List(field.Value, AppendKey(path, field.Name))),
        RawList list => list.Items.SelectMany((item, index) => List(item, AppendIndex(path, index))),
        _ => [new(path, ((RawScalar)node).Text)],
    };
}
