using System.Text.Encodings.Web;

namespace Cavra.Actors.Runbooks.Schema;

/// <summary>Writes a <see cref="ValueShape"/> as JSON Schema 2020-12.</summary>
public static class JsonSchemaWriter
{
    /// <summary>Returns a standalone JSON Schema document as UTF-8 bytes.</summary>
    public static byte[] SerializeDocument(ObjectShape root, string id)
    {
        using var stream = new MemoryStream();
        using (
            var json = new Utf8JsonWriter(stream, new JsonWriterOptions { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping })
        )
        {
            json.WriteStartObject();
            json.WriteString("$schema", "https://json-schema.org/draft/2020-12/schema");
            json.WriteString("$id", id);
            WriteSchemaKeywords(json, root);
            json.WriteEndObject();
        }

        return stream.ToArray();
    }

    /// <summary>Writes a shape as a subschema of an enclosing document.</summary>
    public static void WriteShape(Utf8JsonWriter json, ValueShape shape)
    {
        json.WriteStartObject();
        WriteSchemaKeywords(json, shape);
        json.WriteEndObject();
    }

    private static void WriteSchemaKeywords(Utf8JsonWriter json, ValueShape shape)
    {
        if (shape.Description.Length > 0) json.WriteString("description", shape.Description);
        switch (shape)
        {
            case ObjectShape map:
                WriteObjectKeywords(json, map);
                break;
            case DictionaryShape table:
                json.WriteString("type", "object");
                WriteMaximumIfBounded(json, "maxProperties", table.MaxEntries);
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
                WriteMaximumIfBounded(json, "maxItems", list.MaxItems);
                if (list.Unique)
                    json.WriteBoolean("uniqueItems", true);
                json.WritePropertyName("items");
                WriteShape(json, list.Item);
                break;
            case UnionShape either:
                json.WriteStartArray("anyOf");
                foreach (var option in either.Options)
                    WriteShape(json, option);
                json.WriteEndArray();
                break;
            default:
                WriteScalarKeywords(json, shape);
                break;
        }
    }

    private static void WriteObjectKeywords(Utf8JsonWriter json, ObjectShape map)
    {
        json.WriteString("type", "object");
        json.WriteBoolean("additionalProperties", false);
        WriteStringArray(json, "required",
            map.Fields.Where(f => f.Required && !Array.Exists(map.Substitutes, s => s.ReplacedField == f.Name)).Select(f => f.Name));
        if (map.Substitutes is [var first, ..])
            WriteSubstituteConstraints(json, first.ReplacedField, map.Substitutes);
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
    private static void WriteSubstituteConstraints(Utf8JsonWriter json, string replacedField, SubstituteField[] substitutes)
    {
        json.WriteStartArray("oneOf");
        json.WriteStartObject();
        WriteStringArray(json, "required", [replacedField]);
        json.WriteStartObject("propertyNames");
        json.WriteStartObject("not");
        WriteStringArray(json, "enum", substitutes.SelectMany(o => o.ExclusiveFields.Prepend(o.Name)));
        json.WriteEndObject();
        json.WriteEndObject();
        json.WriteEndObject();
        foreach (var substitute in substitutes)
        {
            json.WriteStartObject();
            WriteStringArray(json, "required", [substitute.Name]);
            json.WriteStartObject("propertyNames");
            WriteStringArray(json, "enum", [substitute.Name, .. substitute.ExclusiveFields, .. substitute.SharedFields]);
            json.WriteEndObject();
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteScalarKeywords(Utf8JsonWriter json, ValueShape shape)
    {
        switch (shape)
        {
            case TextShape text:
                json.WriteString("type", "string");
                json.WriteNumber("minLength", text.AllowEmpty ? 0 : 1);
                json.WriteNumber("maxLength", text.MaxLength);
                if (text.Pattern is not null)
                    json.WriteString("pattern", text.AllowsInputTemplates ? text.Pattern + @"|\{\{" : text.Pattern);
                break;
            case CommandArgumentShape word:
                WriteTypeArray(json, "string", "number", "boolean");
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
            case CountOrPercentShape:
                WriteTypeArray(json, "integer", "string");
                json.WriteNumber("minimum", 1);
                json.WriteString("pattern", "^[0-9]+%?$");
                break;
            case DurationShape:
                json.WriteString("type", "string");
                json.WriteString("pattern", @"^(([0-9]+(d|h|ms|m|s))+|([0-9]+\.)?[0-9]{1,2}:[0-9]{2}:[0-9]{2}(\.[0-9]{3})?)$");
                break;
            case TimestampShape:
                json.WriteString("type", "string");
                json.WriteString("format", "date-time");
                break;
            case BooleanShape:
                json.WriteString("type", "boolean");
                break;
        }
    }

    private static void WriteMaximumIfBounded(Utf8JsonWriter json, string name, int maximum)
    {
        if (maximum < int.MaxValue) json.WriteNumber(name, maximum);
    }

    private static void WriteTypeArray(Utf8JsonWriter json, params string[] types) => WriteStringArray(json, "type", types);

    private static void WriteStringArray(Utf8JsonWriter json, string name, IEnumerable<string> values)
    {
        json.WriteStartArray(name);
        foreach (var value in values)
            json.WriteStringValue(value);
        json.WriteEndArray();
    }
}
