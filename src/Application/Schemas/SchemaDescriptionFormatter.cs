using System.Text.Json.Nodes;

namespace Cavra.Actors.Application.Schemas;

/// <summary>Describes a JSON schema in a short phrase for errors and tables, such as <c>an integer from 1 to 10000</c>.</summary>
public static class SchemaDescriptionFormatter
{
    /// <summary>The schema keyword that limits a string's size in UTF-8 bytes. Standard validators ignore it.</summary>
    public const string MaxBytesKeyword = "x-max-bytes";

    /// <summary>Returns a phrase that describes the values that the schema accepts.</summary>
    public static string DescribeSchema(JsonNode schema, bool mentionsNull = true)
    {
        if (schema["const"] is { } constant)
            return $"{constant}";
        if (schema["oneOf"] is JsonArray shapes)
            return string.Join(", or ", shapes.Select(s => DescribeSchema(s!, mentionsNull)));
        var kinds = schema["type"] switch
        {
            JsonArray several => several.Select(k => (string)k!).ToList(),
            JsonValue one => [(string)one!],
            _ => new List<string>(),
        };
        var kind = kinds.FirstOrDefault(k => k != "null");
        var isNullable = kinds.Contains("null") || (schema["enum"] is JsonArray enumValues && enumValues.Any(w => w is null));
        var description = schema["enum"] is JsonArray allowed
            ? JoinAlternatives([.. allowed.Where(w => w is not null).Select(w => $"{w}")])
            : kind switch
            {
                "string" => DescribeString(schema),
                "integer" => "an integer" + DescribeRange(schema["minimum"], schema["maximum"], ""),
                "number" => "a number",
                "boolean" => "true or false",
                "array" => DescribeArray(schema),
                _ => "an object",
            };
        return isNullable && mentionsNull ? description + ", or null" : description;
    }

    private static string DescribeString(JsonNode schema)
    {
        var size = schema[MaxBytesKeyword] is { } bytes
            ? $" of at most {bytes} bytes in UTF-8"
            : DescribeRange(schema["minLength"], schema["maxLength"], " characters");
        return "text" + size + (schema["pattern"] is null ? "" : " without NUL");
    }

    private static string DescribeArray(JsonNode schema)
    {
        var items = schema["items"]?["type"]?.ToString() switch
        {
            "string" => " texts",
            "object" => " objects",
            _ => " items",
        };
        var range = DescribeRange(schema["minItems"], schema["maxItems"], items);
        return "a list" + (range.Length > 0 ? range : " of" + items);
    }

    /// <summary>Joins alternatives as <c>a, b or c</c>.</summary>
    public static string JoinAlternatives(List<string> values) =>
        values.Count == 1 ? values[0] : $"{string.Join(", ", values[..^1])} or {values[^1]}";

    private static string DescribeRange(JsonNode? minimum, JsonNode? maximum, string unit)
    {
        var (from, to) = (ParseInt64(minimum), ParseInt64(maximum));
        return (from, to) switch
        {
            (null, null) => "",
            (null or 0, { } top) => $" of at most {top}{unit}",
            ({ } bottom, null) => $" of at least {bottom}{unit}",
            ({ } bottom, { } top) => $"{(unit.Length > 0 ? " of" : " from")} {bottom} to {top}{unit}",
        };
    }

    private static long? ParseInt64(JsonNode? node) => node is null ? null : long.Parse(node.ToJsonString(), CultureInfo.InvariantCulture);
}
