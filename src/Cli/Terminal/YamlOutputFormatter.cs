namespace Cavra.Actors.Cli.Terminal;

/// <summary>Formats JSON as YAML for <c>-o yaml</c>. YamlDotNet is not used, because it would enlarge the native CLI.</summary>
internal static class YamlOutputFormatter
{
    // YAML 1.1 parsers read these words as booleans or null.
    private static readonly string[] ReservedWords = ["true", "false", "null", "yes", "no", "on", "off", "y", "n"];

    internal static IEnumerable<string> FormatLines(JsonElement value) =>
        !HasChildren(value) ? [FormatScalar(value)]
        : value.ValueKind == JsonValueKind.Array
            ? value.EnumerateArray().SelectMany(item => FormatLines(item).Select((line, n) => (n == 0 ? "- " : "  ") + line))
            : value.EnumerateObject().SelectMany(field => HasChildren(field.Value)
                ? FormatLines(field.Value).Select(line => "  " + line).Prepend(FormatString(field.Name) + ":")
                : [$"{FormatString(field.Name)}: {FormatScalar(field.Value)}"]);

    private static bool HasChildren(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Array => value.GetArrayLength() > 0,
        JsonValueKind.Object => value.GetPropertyCount() > 0,
        _ => false,
    };

    private static string FormatScalar(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => FormatString(value.GetString()!),
        JsonValueKind.Array => "[]",
        JsonValueKind.Object => "{}",
        _ => value.GetRawText(),
    };

    // The terminal escapes, such as \n and \x1b, are also valid in a double-quoted YAML string.
    private static string FormatString(string text) =>
        text is [var first, ..] && char.IsAsciiLetter(first) && text[^1] != ' '
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.' or '/' or ' ')
        && !ReservedWords.Contains(text, StringComparer.OrdinalIgnoreCase)
            ? text
            : $"\"{TerminalTextEscaper.EscapeLine(text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal))}\"";
}
