using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Application.Schemas;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>
/// Collects the OpenAPI document's <c>components/schemas</c>. Each wire type and request body is defined there once and referenced by name
/// elsewhere.
/// </summary>
internal sealed class NamedSchemas
{
    private const string Place = "#/components/schemas/";
    private readonly Dictionary<string, Type> _types = new(StringComparer.Ordinal);
    private readonly JsonSchemaExporterOptions _exporter;

    public NamedSchemas() => _exporter = new() { TreatNullObliviousAsNonNullable = true, TransformSchemaNode = Name };

    /// <summary>The registered schemas by name, including those of nested types.</summary>
    public JsonObject All { get; } = [];

    /// <summary>Creates a <c>$ref</c> to the schema with this name.</summary>
    public static JsonObject To(string name) => new() { ["$ref"] = Place + name };

    /// <summary>Returns the schema for a type. Objects and enums are registered and returned as a <c>$ref</c>.</summary>
    public JsonNode Of(Type type) => ApiJson.Options.GetJsonSchemaAsNode(type, _exporter);

    /// <summary>
    /// Registers the schema of a request body and returns a <c>$ref</c> to it. A body without a schema is described as any object.
    /// </summary>
    public JsonObject Of(BodyDoc body)
    {
        if (body.Schema is not { } make) return new JsonObject { ["type"] = "object" };
        var schema = make();
        if (!All.TryAdd(body.Name, schema) && !JsonNode.DeepEquals(All[body.Name], schema))
            throw new InvalidOperationException($"Two request bodies have the same schema name, {body.Name}");
        return To(body.Name);
    }

    /// <summary>Returns whether a request must have this body, because the body has required fields or no schema.</summary>
    public bool Needs(BodyDoc body) => body.Schema is null || All[body.Name]!["required"] is JsonArray { Count: > 0 };

    /// <summary>Creates a sample value that is valid for the schema.</summary>
    public JsonNode? Example(JsonNode? schema) => schema is not JsonObject shape ? JsonValue.Create("text")
        : (string?)shape["$ref"] is { } reference ? Example(All[reference[Place.Length..]])
        : shape["enum"] is JsonArray { Count: > 0 } words ? words[0]?.DeepClone()
        : (shape["oneOf"] ?? shape["anyOf"]) is JsonArray { Count: > 0 } shapes ? Example(shapes[0])
        : WireSchemas.KindOf(shape) switch
        {
            "object" when shape["properties"] is JsonObject members => new JsonObject(
                members.Select(m => KeyValuePair.Create(m.Key, Example(m.Value)))
            ),
            "object" => new JsonObject(),
            "array" => new JsonArray(shape["items"] is { } item ? [Example(item)] : []),
            "integer" => JsonValue.Create(1),
            "number" => JsonValue.Create(1.0),
            "boolean" => JsonValue.Create(true),
            _ => JsonValue.Create((string?)shape["format"] switch
            {
                "date-time" => "2026-01-31T12:00:00.000Z",
                "date" => "2026-01-31",
                _ => "text",
            }),
        };

    private JsonNode Name(JsonSchemaExporterContext context, JsonNode node)
    {
        var type = Nullable.GetUnderlyingType(context.TypeInfo.Type) ?? context.TypeInfo.Type;
        var written = WireSchemas.Transform(context, node);
        if (written != node || written is not JsonObject schema || !(type.IsEnum || context.TypeInfo.Kind == JsonTypeInfoKind.Object)) return written;
        var name = WireSchemas.NameOf(type);
        if (!_types.TryAdd(name, type) && _types[name] != type)
            throw new InvalidOperationException($"{type} and {_types[name]} have the same schema name, {name}");
        // A recursive type appears as a `$ref` inside itself before its definition is complete.
        if (!schema.ContainsKey("$ref") && !All.ContainsKey(name)) All[name] = Plain(schema.DeepClone().AsObject(), context.TypeInfo);
        return type != context.TypeInfo.Type || context.PropertyInfo is { IsGetNullable: true } or { IsSetNullable: true }
            ? new JsonObject { ["oneOf"] = new JsonArray(To(name), new JsonObject { ["type"] = "null" }) }
            : To(name);
    }

    /// <summary>Returns the schema of a non-null value. Nullability is declared where the schema is referenced.</summary>
    private static JsonObject Plain(JsonObject schema, JsonTypeInfo type)
    {
        if (schema["type"] is JsonArray) schema["type"] = WireSchemas.KindOf(schema);
        if (schema["enum"] is JsonArray words) words.RemoveAll(w => w is null);
        schema.Remove("required");
        // Responses contain every property, except those that are omitted when they have their default value.
        var written = type.Properties.Where(p => p.ShouldSerialize is null && p.Get is not null).Select(p => JsonValue.Create(p.Name)).ToArray();
        if (written.Length > 0) schema["required"] = new JsonArray(written);
        return schema;
    }
}
