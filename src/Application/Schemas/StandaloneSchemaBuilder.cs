using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Schemas;

/// <summary>
/// Builds a self-contained JSON schema for a wire type. Only members that the deserializer requires are marked as required. A type that is
/// used in several places is inlined in each, because its bounds can differ by location.
/// </summary>
internal static class StandaloneSchemaBuilder
{
    /// <summary>Builds the schema for a type.</summary>
    /// <param name="getDescription">Returns the description of a member. Pass null to omit descriptions.</param>
    public static JsonObject BuildSchema(Type type, Func<MemberInfo, string?>? getDescription)
    {
        var schema = WireJson.Options.GetJsonSchemaAsNode(type, new JsonSchemaExporterOptions
        {
            TreatNullObliviousAsNonNullable = true,
            TransformSchemaNode = (context, node) => AnnotateNode(context, WireSchemaGenerator.TransformSchemaNode(context, node), getDescription),
        }).AsObject();
        InlineReferences(schema, schema, "#", []);
        return schema;
    }

    private static JsonNode AnnotateNode(JsonSchemaExporterContext context, JsonNode node, Func<MemberInfo, string?>? getDescription)
    {
        if (node is not JsonObject schema)
            return node;
        if (context.PropertyInfo?.AttributeProvider is MemberInfo member && getDescription?.Invoke(member) is { } description)
            schema["description"] = description;
        // The exporter marks every constructor parameter as required, but the deserializer defaults a missing one to null, false or 0.
        if (!schema.Remove("required")) return schema;
        var required = context.TypeInfo.Properties.Where(p => p.IsRequired).Select(p => JsonValue.Create(p.Name)).ToArray();
        if (required.Length > 0) schema["required"] = new JsonArray(required);
        return schema;
    }

    private static void InlineReferences(JsonNode? node, JsonObject root, string path, ImmutableArray<string> inlined)
    {
        if (node is JsonArray items)
        {
            for (var index = 0; index < items.Count; index++)
                InlineReferences(items[index], root, string.Create(CultureInfo.InvariantCulture, $"{path}/{index}"), inlined);
            return;
        }

        if (node is not JsonObject schema)
            return;
        // A recursive type stays a reference, also within a copy of itself.
        if ((string?)schema["$ref"] is { } reference && !path.StartsWith(reference, StringComparison.Ordinal) && !inlined.Contains(reference))
        {
            inlined = inlined.Add(reference);
            schema.Remove("$ref");
            foreach (var (name, value) in ResolveReference(root, reference).AsObject()) schema.TryAdd(name, value?.DeepClone());
        }

        foreach (var (name, value) in schema.ToList()) InlineReferences(value, root, $"{path}/{name}", inlined);
    }

    private static JsonNode ResolveReference(JsonNode root, string reference) => reference.Split('/').Skip(1)
        .Aggregate(root, (node, part) => node is JsonArray list ? list[int.Parse(part, CultureInfo.InvariantCulture)]! : node[part]!);
}
