using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Application.Schemas;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>The document's <c>components/schemas</c>: every wire type and every body stands there once, and all others refer to it by name.</summary>
internal sealed class NamedSchemas
{
    private const string Place = "#/components/schemas/";
    private readonly Dictionary<string, Type> _types = new(StringComparer.Ordinal);
    private readonly JsonSchemaExporterOptions _exporter;

    /// <summary>Starts with none.</summary>
    public NamedSchemas() => _exporter = new() { TreatNullObliviousAsNonNullable = true, TransformSchemaNode = Name };

    /// <summary>All that were asked for, and those within them.</summary>
    public JsonObject All { get; } = [];

    /// <summary>A reference to a name.</summary>
    public static JsonObject To(string name) => new() { ["$ref"] = Place + name };

    /// <summary>A type's schema: a reference for objects and enums.</summary>
    public JsonNode Of(Type type) => ApiJson.Options.GetJsonSchemaAsNode(type, _exporter);

    /// <summary>A body's schema.</summary>
    public JsonObject Of(BodyDoc body)
    {
        if (body.Schema is not { } make) return new JsonObject { ["type"] = "object" };
        var schema = make();
        if (!All.TryAdd(body.Name, schema) && !JsonNode.DeepEquals(All[body.Name], schema))
            throw new InvalidOperationException($"Two request bodies have the same schema name, {body.Name}");
        return To(body.Name);
    }

    /// <summary>Whether a request cannot do without this body.</summary>
    public bool Needs(BodyDoc body) => body.Schema is null || All[body.Name]!["required"] is JsonArray { Count: > 0 };

    /// <summary>A value that fits a schema.</summary>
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
        // Within itself a type is a reference before it is written.
        if (!schema.ContainsKey("$ref") && !All.ContainsKey(name)) All[name] = Plain(schema.DeepClone().AsObject(), context.TypeInfo);
        return type != context.TypeInfo.Type || context.PropertyInfo is { IsGetNullable: true } or { IsSetNullable: true }
            ? new JsonObject { ["oneOf"] = new JsonArray(To(name), new JsonObject { ["type"] = "null" }) }
            : To(name);
    }

    /// <summary>The schema of a value that is there: whether it may be null is said where it stands.</summary>
    private static JsonObject Plain(JsonObject schema, JsonTypeInfo type)
    {
        if (schema["type"] is JsonArray) schema["type"] = WireSchemas.KindOf(schema);
        if (schema["enum"] is JsonArray words) words.RemoveAll(w => w is null);
        schema.Remove("required");
        // Answers have all members but those that are left out at their default.
        var written = type.Properties.Where(p => p.ShouldSerialize is null && p.Get is not null).Select(p => JsonValue.Create(p.Name)).ToArray();
        if (written.Length > 0) schema["required"] = new JsonArray(written);
        return schema;
    }
}
