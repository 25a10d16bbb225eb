using System.Text.Encodings.Web;
using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Parses AWX variables, which are stored as a YAML or JSON string, and preserves their types.</summary>
internal static partial class AwxVariableParser
{
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns the variables, or null if they cannot be parsed.</summary>
    internal static IReadOnlyList<RawField>? ParseVariables(RawNode? node)
    {
        if (node is RawMap variableMap)
            return variableMap.Fields;
        if (node is not RawScalar { Text: var text } || string.IsNullOrWhiteSpace(text))
            return [];
        try
        {
            return ImportDialect.ReadEmbedded(text) switch
            {
                RawMap map => map.Fields,
                null or RawScalar { Text: "" } => [],
                _ => null,
            };
        }
        catch (ImportException)
        {
            return null;
        }
    }

    /// <summary>Returns whether a value or any nested key or value contains a Jinja template.</summary>
    internal static bool HasTemplate(RawNode value) => value switch
    {
        RawScalar text => HasTemplate(text.Text),
        RawList list => list.Items.Any(HasTemplate),
        RawMap map => map.Fields.Any(f => HasTemplate(f.Name) || HasTemplate(f.Value)),
        _ => false,
    };

    /// <summary>Returns whether the text contains a Jinja expression, statement or comment.</summary>
    internal static bool HasTemplate(string text) =>
        text.Contains("{{", StringComparison.Ordinal) || text.Contains("{%", StringComparison.Ordinal)
        || text.Contains("{#", StringComparison.Ordinal);

    /// <summary>Returns whether Ansible would parse the value as a string.</summary>
    internal static bool IsString(RawNode value) => value is RawScalar text && (!text.IsPlain || ConvertScalarToJson(text) is ['"', ..]);

    /// <summary>Returns the value as JSON, or null if YAML versions parse it differently, as with <c>0644</c> or a date.</summary>
    internal static string? ToJson(RawNode value)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes, WriterOptions))
        {
            if (!TryWriteJson(json, value)) return null;
        }

        return Encoding.UTF8.GetString(bytes.ToArray());
    }

    internal static string ToJsonString(string text) => $"\"{JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(text)}\"";

    private static bool TryWriteJson(Utf8JsonWriter json, RawNode value)
    {
        switch (value)
        {
            case RawScalar text when ConvertScalarToJson(text) is { } literal:
                json.WriteRawValue(literal);
                return true;
            case RawList list:
                json.WriteStartArray();
                if (!list.Items.All(i => TryWriteJson(json, i))) return false;
                json.WriteEndArray();
                return true;
            case RawMap map:
                json.WriteStartObject();
                foreach (var field in map.Fields)
                {
                    json.WritePropertyName(field.Name);
                    if (!TryWriteJson(json, field.Value)) return false;
                }

                json.WriteEndObject();
                return true;
            default:
                return false;
        }
    }

    /// <summary>Converts a scalar to JSON using YAML 1.1 rules, as AWX and Ansible do. Returns null if its type is ambiguous.</summary>
    private static string? ConvertScalarToJson(RawScalar text) => text switch
    {
        { IsPlain: false } => ToJsonString(text.Text),
        { Text: "" or "~" or "null" or "Null" or "NULL" } => "null",
        { Text: var word } when TrueRegex().IsMatch(word) => "true",
        { Text: var word } when FalseRegex().IsMatch(word) => "false",
        { Text: var number } when NumberRegex.IsMatch(number) => number.TrimStart('+'),
        { Text: var ambiguous } when AmbiguousScalarRegex.IsMatch(ambiguous) => null,
        _ => ToJsonString(text.Text),
    };

    [GeneratedRegex(@"\A(yes|Yes|YES|true|True|TRUE|on|On|ON)\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex TrueRegex();

    [GeneratedRegex(@"\A(no|No|NO|false|False|FALSE|off|Off|OFF)\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex FalseRegex();

    private static BoundedRegex NumberRegex => field ??= new(@"\A[-+]?(0|[1-9][0-9]*)(\.[0-9]+)?\z", RegexOptions.ExplicitCapture, limitMs: 30_000);

    // Matches octal and hexadecimal numbers, numbers with underscores, exponents or colons, dates and infinity.
    private static BoundedRegex AmbiguousScalarRegex => field ??= new(
        """
        \A(
            [-+]?[0-9][0-9_]*(\.[0-9_]*)?([eE][-+]?[0-9]+)? | [-+]?0x[0-9a-fA-F_]+ | [-+]?0b[01_]+ | [-+]?\.[0-9][0-9_]*([eE][-+]?[0-9]+)?
          | [-+]?[0-9][0-9_]*(:[0-5]?[0-9])+(\.[0-9_]*)? | [0-9]{4}-[0-9][0-9]?-[0-9][0-9]?([Tt\s].*)? | [-+]?\.(inf|Inf|INF) | \.(nan|NaN|NAN) | <<|=
        )\z
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace, limitMs: 30_000);
}
