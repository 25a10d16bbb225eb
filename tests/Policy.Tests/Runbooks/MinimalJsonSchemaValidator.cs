using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks;

/// <summary>
/// Validates JSON against the JSON Schema keywords that the runbook schema uses. Follows the JSON Schema specification, independently of
/// the runbook loader.
/// </summary>
internal static class MinimalJsonSchemaValidator
{
    public static IEnumerable<string> GetErrors(JsonElement schema, JsonElement value, string path = "$")
    {
        if (schema.TryGetProperty("anyOf", out var options))
            return options.EnumerateArray().Any(o => !GetErrors(o, value, path).Any()) ? [] : [$"{path}: fits no option"];
        if (schema.TryGetProperty("enum", out var allowedValues))
            return allowedValues.EnumerateArray().Any(w => value.ValueKind == JsonValueKind.String && w.GetString() == value.GetString())
                ? []
                : [$"{path}: not in enum"];
        if (!MatchesType(schema, value))
            return [$"{path}: {value.ValueKind} is not of the type"];
        return value.ValueKind switch
        {
            JsonValueKind.Object => GetObjectErrors(schema, value, path),
            JsonValueKind.Array => GetArrayErrors(schema, value, path),
            JsonValueKind.String => GetStringErrors(schema, value.GetString()!, path),
            JsonValueKind.Number => GetNumberErrors(schema, value.GetDouble(), path),
            _ => [],
        };
    }

    private static bool MatchesType(JsonElement schema, JsonElement value)
    {
        var type = schema.GetProperty("type");
        var names = type.ValueKind == JsonValueKind.Array ? type.EnumerateArray().Select(t => t.GetString()).ToList() : [type.GetString()];
        return names.Any(name => name switch
        {
            "object" => value.ValueKind == JsonValueKind.Object,
            "array" => value.ValueKind == JsonValueKind.Array,
            "string" => value.ValueKind == JsonValueKind.String,
            "boolean" => value.ValueKind is JsonValueKind.True or JsonValueKind.False,
            "number" => value.ValueKind == JsonValueKind.Number,
            "integer" => value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out _),
            _ => throw new InvalidOperationException(name),
        });
    }

    private static IEnumerable<string> GetObjectErrors(JsonElement schema, JsonElement value, string path)
    {
        if (schema.TryGetProperty("additionalProperties", out var valueSchema) && valueSchema.ValueKind == JsonValueKind.Object)
        {
            foreach (var error in value.EnumerateObject().SelectMany(p => GetErrors(valueSchema, p.Value, $"{path}.{p.Name}")))
                yield return error;
            yield break;
        }

        if (schema.TryGetProperty("oneOf", out var options) && options.EnumerateArray().Count(o => MatchesPropertyNames(o, value)) != 1)
            yield return $"{path}: fits not exactly one option";
        var properties = schema.GetProperty("properties");
        foreach (var required in schema.GetProperty("required").EnumerateArray().Where(r => !value.TryGetProperty(r.GetString()!, out _)))
            yield return $"{path}: lacks {required}";
        foreach (var property in value.EnumerateObject())
        {
            if (!properties.TryGetProperty(property.Name, out var propertySchema))
                yield return $"{path}: unknown {property.Name}";
            else
                foreach (var error in GetErrors(propertySchema, property.Value, $"{path}.{property.Name}"))
                    yield return error;
        }
    }

    /// <summary>Returns whether the value matches a <c>oneOf</c> option that constrains only property names.</summary>
    private static bool MatchesPropertyNames(JsonElement option, JsonElement value)
    {
        var names = option.GetProperty("propertyNames");
        var isForbidden = names.TryGetProperty("not", out var negated);
        var listed = (isForbidden ? negated : names).GetProperty("enum").EnumerateArray().Select(n => n.GetString()).ToList();
        return option.GetProperty("required").EnumerateArray().All(r => value.TryGetProperty(r.GetString()!, out _))
            && value.EnumerateObject().All(p => listed.Contains(p.Name) != isForbidden);
    }

    private static IEnumerable<string> GetArrayErrors(JsonElement schema, JsonElement value, string path)
    {
        var count = value.GetArrayLength();
        if (count < schema.GetProperty("minItems").GetInt32() || count > schema.GetProperty("maxItems").GetInt32())
            yield return $"{path}: {count} items";
        foreach (var (item, i) in value.EnumerateArray().Select((item, i) => (item, i)))
        {
            foreach (var error in GetErrors(schema.GetProperty("items"), item, $"{path}[{i}]"))
                yield return error;
        }
    }

    private static IEnumerable<string> GetStringErrors(JsonElement schema, string value, string path)
    {
        if (schema.TryGetProperty("maxLength", out var max) && value.Length > max.GetInt32())
            yield return $"{path}: too long";
        if (schema.TryGetProperty("minLength", out var min) && value.Length < min.GetInt32())
            yield return $"{path}: too short";
        if (schema.TryGetProperty("pattern", out var pattern) && !Regex.IsMatch(value, pattern.GetString()!, RegexOptions.NonBacktracking))
            yield return $"{path}: {value} does not match";
    }

    private static IEnumerable<string> GetNumberErrors(JsonElement schema, double value, string path)
    {
        if ((schema.TryGetProperty("minimum", out var min) && value < min.GetDouble())
            || (schema.TryGetProperty("maximum", out var max) && value > max.GetDouble()))
            yield return $"{path}: {value.ToString(CultureInfo.InvariantCulture)} out of range";
    }
}
