using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Policy.Presets;

/// <summary>Writes the sections of a policy as YAML, with one line for each entry.</summary>
internal static class PolicyYamlWriter
{
    private static readonly string[] Keywords = ["true", "false", "null", "yes", "no", "on", "off"];

    /// <summary>Parses the text of a valid policy.</summary>
    public static RawMap Read(string text) => (RawMap)RunbookDialect.ReadYaml(text, new RunbookProblemCollector())!;

    /// <summary>Returns the items of a list field, or nothing if the field is absent.</summary>
    public static IReadOnlyList<RawNode> GetItems(RawMap map, string name) => map[name] is RawList list ? list.Items : [];

    public static RawList CreateList(IEnumerable<string> words) => new(1, [.. words.Select(word => new RawScalar(1, word))]);

    /// <summary>Returns a copy of the map with one field added or replaced.</summary>
    public static RawMap WithField(RawMap map, string name, RawNode value) => map with
    {
        Fields = map[name] is null
            ? [.. map.Fields, new RawField(1, name, value)]
            : [.. map.Fields.Select(f => f.Name == name ? f with { Value = value } : f)],
    };

    /// <summary>Formats a top-level field. An empty list is omitted.</summary>
    public static string FormatSection(string name, RawNode value) => value switch
    {
        RawList { Items.Count: 0 } => "",
        RawList { Items: [RawMap, ..] } list => $"{name}:\n" + string.Concat(list.Items.Select(item => $"  - {Format(item)}\n")),
        RawMap map => $"{name}:\n" + string.Concat(map.Fields.Select(f => $"  {f.Name}: {Format(f.Value)}\n")),
        _ => $"{name}: {Format(value)}\n",
    };

    /// <summary>Formats a value so that equal values have equal text, regardless of their quoting and field order.</summary>
    public static string FormatCanonical(RawNode node) =>
        Format(node is RawMap map ? map with { Fields = [.. map.Fields.OrderBy(f => f.Name, StringComparer.Ordinal)] } : node);

    public static string Format(RawNode node) => node switch
    {
        RawMap map => $"{{{string.Join(", ", map.Fields.Select(f => $"{f.Name}: {Format(f.Value)}"))}}}",
        RawList list => $"[{string.Join(", ", list.Items.Select(Format))}]",
        RawScalar { Scalar: ScalarKind.Text } scalar => Quote(scalar.Text),
        RawScalar { Scalar: not ScalarKind.Null } scalar => scalar.Text,
        _ => "null",
    };

    private static string Quote(string text) =>
        text.Length > 0 && (char.IsAsciiLetter(text[0]) || text[0] == '/') && !Keywords.Contains(text, StringComparer.OrdinalIgnoreCase)
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '-' or '_')
            ? text
            : $"\"{string.Concat(text.Select(Escape))}\"";

    private static string Escape(char c) =>
        c is '"' or '\\' ? $"\\{c}"
        : char.IsControl(c) || c is '\u2028' or '\u2029' or '\ufeff' ? "\\u" + ((int)c).ToString("x4", CultureInfo.InvariantCulture)
        : c.ToString();
}
