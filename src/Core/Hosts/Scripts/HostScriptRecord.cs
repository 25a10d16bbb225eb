namespace Cavra.Actors.Hosts.Scripts;

/// <summary>Reads and writes <c>Released/LEVEL.txt</c>, in which each script follows a line with <c># NAME</c>.</summary>
/// <remarks>Scripts are loaded without their comments, so no other line starts that way.</remarks>
internal static class HostScriptRecord
{
    private const string Heading = "# ";

    public static ImmutableDictionary<string, string> Read(int level) =>
        Parse(EmbeddedShellScript.ReadText(FormattableString.Invariant($"released/{level}")));

    public static ImmutableDictionary<string, string> Parse(string text)
    {
        var sections = ('\n' + text.TrimEnd('\n')).Split('\n' + Heading).Skip(1);
        return sections
            .Select(section => (section + '\n').Split('\n', 2))
            .ToImmutableDictionary(parts => parts[0], parts => parts[1], StringComparer.Ordinal);
    }

    public static string Format(IEnumerable<KeyValuePair<string, string>> scripts) =>
        string.Concat(scripts.OrderBy(script => script.Key, StringComparer.Ordinal).Select(script => $"{Heading}{script.Key}\n{script.Value}"));
}
