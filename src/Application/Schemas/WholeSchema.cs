using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Schemas;

/// <summary>
/// Builds a self-contained JSON schema for a wire type. Only members that the deserializer requires are marked as required. A type that is
/// used in several places is inlined in each, because its bounds can differ by location.
/// </summary>
internal static class WholeSchema
{
    /// <summary>Builds the schema for a type.</summary>
    /// <param name="words">Returns the description of a member. Pass null to omit descriptions.</param>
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
        // The exporter marks every constructor parameter as required, but the deserializer defaults a missing one to null, false or 0.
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
        // A recursive type stays a reference.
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
