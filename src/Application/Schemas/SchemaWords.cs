using System.Text.Json.Nodes;

namespace Cavra.Actors.Application.Schemas;

/// <summary>Describes a JSON schema in a short phrase for errors and tables, such as <c>an integer from 1 to 10000</c>.</summary>
public static class SchemaWords
{
    /// <summary>The schema keyword that limits a string's size in UTF-8 bytes. Standard validators ignore it.</summary>
    public const string MaxBytes = "x-max-bytes";

    /// <summary>Returns a phrase that describes the values that the schema accepts.</summary>
    public static string Of(JsonNode schema)
    {
        if (schema["const"] is { } only) return $"{only}";
        if (schema["oneOf"] is JsonArray shapes) return string.Join(", or ", shapes.Select(s => Of(s!)));
        var kinds = schema["type"] switch
        {
            JsonArray several => several.Select(k => (string)k!).ToList(),
            JsonValue one => [(string)one!],
            _ => new List<string>(),
        };
        var kind = kinds.FirstOrDefault(k => k != "null");
        var isNullable = kinds.Contains("null") || (schema["enum"] is JsonArray named && named.Any(w => w is null));
        var words = schema["enum"] is JsonArray all ? OneOf([.. all.Where(w => w is not null).Select(w => $"{w}")]) : kind switch
        {
            "string" => Text(schema),
            "integer" => "an integer" + Range(schema["minimum"], schema["maximum"], ""),
            "number" => "a number",
            "boolean" => "true or false",
            "array" => List(schema),
            _ => "an object",
        };
        return isNullable ? words + ", or null" : words;
    }

    private static string Text(JsonNode schema)
    {
        var size = schema[MaxBytes] is { } bytes
            ? $" of at most {bytes} bytes in UTF-8"
            : Range(schema["minLength"], schema["maxLength"], " characters");
        return "text" + size + (schema["pattern"] is null ? "" : " without NUL");
    }

    private static string List(JsonNode schema)
    {
        var items = schema["items"]?["type"]?.ToString() switch
        {
            "string" => " texts",
            "object" => " objects",
            _ => " items",
        };
        var range = Range(schema["minItems"], schema["maxItems"], items);
        return "a list" + (range.Length > 0 ? range : " of" + items);
    }

    /// <summary>Joins alternatives as <c>a, b or c</c>.</summary>
    public static string OneOf(List<string> words) => words.Count == 1 ? words[0] : $"{string.Join(", ", words[..^1])} or {words[^1]}";

    private static string Range(JsonNode? least, JsonNode? most, string unit)
    {
        var (from, to) = (Number(least), Number(most));
        return (from, to) switch
        {
            (null, null) => "",
            (null or 0, { } top) => $" of at most {top}{unit}",
            ({ } bottom, null) => $" of at least {bottom}{unit}",
            ({ } bottom, { } top) => $"{(unit.Length > 0 ? " of" : " from")} {bottom} to {top}{unit}",
        };
    }

    private static long? Number(JsonNode? node) => node is null ? null : long.Parse(node.ToJsonString(), CultureInfo.InvariantCulture);
}
