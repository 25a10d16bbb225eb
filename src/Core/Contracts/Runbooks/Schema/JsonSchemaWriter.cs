using System.Text.Encodings.Web;

namespace Cavra.Actors.Runbooks.Schema;

/// <summary>Writes a <see cref="Shape"/> as JSON Schema 2020-12.</summary>
public static class JsonSchemaWriter
{
    /// <summary>Returns a standalone JSON Schema document as UTF-8 bytes.</summary>
    public static byte[] Write(MapShape root, string id)
    {
        using var stream = new MemoryStream();
        using (
            var json = new Utf8JsonWriter(stream, new JsonWriterOptions { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping })
        )
        {
            json.WriteStartObject();
            json.WriteString("$schema", "https://json-schema.org/draft/2020-12/schema");
            json.WriteString("$id", id);
            WriteBody(json, root);
            json.WriteEndObject();
        }

        return stream.ToArray();
    }

    /// <summary>Writes a shape as a subschema of an enclosing document.</summary>
    public static void WriteShape(Utf8JsonWriter json, Shape shape)
    {
        json.WriteStartObject();
        WriteBody(json, shape);
        json.WriteEndObject();
    }

    private static void WriteBody(Utf8JsonWriter json, Shape shape)
    {
        if (shape.Description.Length > 0) json.WriteString("description", shape.Description);
        switch (shape)
        {
            case MapShape map:
                WriteMap(json, map);
                break;
            case TableShape table:
                json.WriteString("type", "object");
                WriteMost(json, "maxProperties", table.MaxEntries);
                if (table.Name is not null)
                {
                    json.WritePropertyName("propertyNames");
                    WriteShape(json, table.Name);
                }

                json.WritePropertyName("additionalProperties");
                WriteShape(json, table.Value);
                break;
            case ListShape list:
                json.WriteString("type", "array");
                json.WriteNumber("minItems", list.MinItems);
                WriteMost(json, "maxItems", list.MaxItems);
                if (list.Unique)
                    json.WriteBoolean("uniqueItems", true);
                json.WritePropertyName("items");
                WriteShape(json, list.Item);
                break;
            case EitherShape either:
                json.WriteStartArray("anyOf");
                foreach (var option in either.Options)
                    WriteShape(json, option);
                json.WriteEndArray();
                break;
            default:
                WriteScalar(json, shape);
                break;
        }
    }

    private static void WriteMap(Utf8JsonWriter json, MapShape map)
    {
        json.WriteString("type", "object");
        json.WriteBoolean("additionalProperties", false);
        WriteWords(json, "required", map.Fields.Where(f => f.Required && !Array.Exists(map.Substitutes, s => s.Of == f.Name)).Select(f => f.Name));
        if (map.Substitutes is [var first, ..])
            WriteSubstitutes(json, first.Of, map.Substitutes);
        json.WriteStartObject("properties");
        foreach (var field in map.Fields)
        {
            json.WritePropertyName(field.Name);
            WriteShape(json, field.Shape);
        }

        json.WriteEndObject();
    }

    /// <summary>
    /// Writes a <c>oneOf</c> constraint: an object has either the original field and no substitute-only fields, or one substitute and only
    /// the fields allowed with it.
    /// </summary>
    private static void WriteSubstitutes(Utf8JsonWriter json, string of, SubstituteField[] others)
    {
        json.WriteStartArray("oneOf");
        json.WriteStartObject();
        WriteWords(json, "required", [of]);
        json.WriteStartObject("propertyNames");
        json.WriteStartObject("not");
        WriteWords(json, "enum", others.SelectMany(o => o.Own.Prepend(o.Name)));
        json.WriteEndObject();
        json.WriteEndObject();
        json.WriteEndObject();
        foreach (var other in others)
        {
            json.WriteStartObject();
            WriteWords(json, "required", [other.Name]);
            json.WriteStartObject("propertyNames");
            WriteWords(json, "enum", [other.Name, .. other.Own, .. other.Shared]);
            json.WriteEndObject();
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteScalar(Utf8JsonWriter json, Shape shape)
    {
        switch (shape)
        {
            case TextShape text:
                json.WriteString("type", "string");
                json.WriteNumber("minLength", text.AllowEmpty ? 0 : 1);
                json.WriteNumber("maxLength", text.MaxLength);
                if (text.Pattern is not null)
                    json.WriteString("pattern", text.TakesInputs ? text.Pattern + @"|\{\{" : text.Pattern);
                break;
            case WordShape word:
                WriteTypes(json, "string", "number", "boolean");
                json.WriteNumber("maxLength", word.MaxLength);
                break;
            case ChoiceShape choice:
                json.WriteStartArray("enum");
                foreach (var value in choice.Choices)
                    json.WriteStringValue(value);
                json.WriteEndArray();
                break;
            case IntegerShape range:
                json.WriteString("type", "integer");
                json.WriteNumber("minimum", range.Min);
                if (range.Max < long.MaxValue) json.WriteNumber("maximum", range.Max);
                break;
            case NumberShape range:
                json.WriteString("type", "number");
                json.WriteNumber("minimum", range.Min);
                json.WriteNumber("maximum", range.Max);
                break;
            case ShareShape:
                WriteTypes(json, "integer", "string");
                json.WriteNumber("minimum", 1);
                json.WriteString("pattern", "^[0-9]+%?$");
                break;
            case DurationShape:
                json.WriteString("type", "string");
                json.WriteString("pattern", @"^(([0-9]+(d|h|ms|m|s))+|([0-9]+\.)?[0-9]{1,2}:[0-9]{2}:[0-9]{2}(\.[0-9]{3})?)$");
                break;
            case MomentShape:
                json.WriteString("type", "string");
                json.WriteString("format", "date-time");
                break;
            case BooleanShape:
                json.WriteString("type", "boolean");
                break;
        }
    }

    private static void WriteMost(Utf8JsonWriter json, string name, int most)
    {
        if (most < int.MaxValue) json.WriteNumber(name, most);
    }

    private static void WriteTypes(Utf8JsonWriter json, params string[] types) => WriteWords(json, "type", types);

    private static void WriteWords(Utf8JsonWriter json, string name, IEnumerable<string> words)
    {
        json.WriteStartArray(name);
        foreach (var word in words)
            json.WriteStringValue(word);
        json.WriteEndArray();
    }
}
