using System.Text.Encodings.Web;
using System.Text.Json.Nodes;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>Formats JSON values as YAML lines for people to read. No line contains a line break or a control character other than tab.</summary>
internal static class YamlLineFormatter
{
    internal static IEnumerable<string> FormatField(string name, JsonNode? value) => FormatValue(value) switch
    {
        (null, var nested) => [FormatText(name) + ":", .. nested.Select(line => "  " + line)],
        var (head, nested) => [$"{FormatText(name)}: {head}", .. nested.Select(line => "  " + line)],
    };

    internal static IEnumerable<string> FormatItem(JsonNode? item)
    {
        var (head, nested) = FormatValue(item);
        return (head is null ? nested : nested.Prepend(head)).Select((line, index) => (index == 0 ? "- " : "  ") + line);
    }

    internal static string FormatText(string text) =>
        PlainTextRegex.IsMatch(text) ? text : $"\"{JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(text)}\"";

    /// <summary>Returns the lines of a multiline string, or null for any other value.</summary>
    internal static string[]? SplitLines(JsonNode? value) =>
        value is JsonValue scalar && scalar.TryGetValue<string>(out var text) && text.Contains('\n', StringComparison.Ordinal)
            && !text.Any(character => char.IsControl(character) && character is not ('\n' or '\t'))
            ? text.Split('\n')
            : null;

    /// <summary>Returns the text that follows a key on the same line, if any, and the lines below it.</summary>
    private static (string? Head, IEnumerable<string> Nested) FormatValue(JsonNode? value) => value switch
    {
        null => ("null", []),
        // A list item is easier to recognize if its name comes first.
        JsonObject { Count: > 0 } map =>
            (null, map.OrderBy(pair => pair.Key == "name" ? "" : pair.Key, StringComparer.Ordinal).SelectMany(pair => FormatField(pair.Key, pair.Value))),
        JsonArray { Count: > 0 } items => (null, items.SelectMany(FormatItem)),
        _ when SplitLines(value) is { } lines => ("|", lines is [.., ""] ? lines[..^1] : lines),
        JsonValue scalar when scalar.TryGetValue<string>(out var text) => (FormatText(text), []),
        _ => (value.ToJsonString(), []),
    };

    // Text that cannot be mistaken for a number, a Boolean or YAML syntax. Masks and placeholders count as plain text too.
    private static BoundedRegex PlainTextRegex => field ??= new(
        @"^(?!(?:true|false|null)\z)(?:[A-Za-z/_][A-Za-z0-9_./@=+-]*(?::[A-Za-z0-9_./@=+-]+)*|\*\*\*(?: \([a-z]+\))?|<[a-z ]+>)\z",
        limitMs: 2000);
}
