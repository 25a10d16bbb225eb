using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Schemas;

/// <summary>
/// A wire type's schema as a document of its own: required is what the reader asks for, and a type that stands in several places is written out
/// in each, since other bounds may hold there.
/// </summary>
internal static class WholeSchema
{
    /// <summary>The schema.</summary>
    /// <param name="words">What is said of its members, if anything.</param>
    public static JsonObject Of(Type type, Func<MemberInfo, string?>? words)
    {
        var schema = WireJson.Options.GetJsonSchemaAsNode(type, new JsonSchemaExporterOptions
        {
            TreatNullObliviousAsNonNullable = true,
            TransformSchemaNode = (context, node) => Describe(context, WireSchemas.Transform(context, node), words),
        }).AsObject();
        WriteOut(schema, schema, "#");
        return schema;
    }

    private static JsonNode Describe(JsonSchemaExporterContext context, JsonNode node, Func<MemberInfo, string?>? words)
    {
        if (node is not JsonObject schema) return node;
        if (context.PropertyInfo?.AttributeProvider is MemberInfo member && words?.Invoke(member) is { } meaning) schema["description"] = meaning;
        // The exporter names all parameters of a constructor; the reader takes one that is absent for null, false or 0.
        if (!schema.Remove("required")) return schema;
        var required = context.TypeInfo.Properties.Where(p => p.IsRequired).Select(p => JsonValue.Create(p.Name)).ToArray();
        if (required.Length > 0) schema["required"] = new JsonArray(required);
        return schema;
    }

    private static void WriteOut(JsonNode? node, JsonObject root, string path)
    {
        if (node is JsonArray items)
        {
            for (var at = 0; at < items.Count; at++) WriteOut(items[at], root, string.Create(CultureInfo.InvariantCulture, $"{path}/{at}"));
            return;
        }

        if (node is not JsonObject schema) return;
        // A type within itself stays a reference.
        if ((string?)schema["$ref"] is { } reference && !path.StartsWith(reference, StringComparison.Ordinal))
        {
            schema.Remove("$ref");
            foreach (var (name, value) in At(root, reference).AsObject()) schema.TryAdd(name, value?.DeepClone());
        }

        foreach (var (name, value) in schema.ToList()) WriteOut(value, root, $"{path}/{name}");
    }

    private static JsonNode At(JsonNode root, string reference) => reference.Split('/').Skip(1)
        .Aggregate(root, (at, part) => at is JsonArray list ? list[int.Parse(part, CultureInfo.InvariantCulture)]! : at[part]!);
}
