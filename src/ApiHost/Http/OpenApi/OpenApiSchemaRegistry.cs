using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.Application.Schemas;
using Cavra.Actors.Domain.Sessions.Events;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>
/// Collects the OpenAPI document's <c>components/schemas</c>. Each wire type and request body is defined there once and referenced by name
/// elsewhere.
/// </summary>
internal sealed class OpenApiSchemaRegistry
{
    private const string ReferencePrefix = "#/components/schemas/";
    private readonly Dictionary<string, Type> _types = new(StringComparer.Ordinal);
    private readonly JsonSchemaExporterOptions _exporterOptions;

    public OpenApiSchemaRegistry() =>
        _exporterOptions = new() { TreatNullObliviousAsNonNullable = true, TransformSchemaNode = RegisterAndReferenceSchema };

    /// <summary>The registered schemas by name, including those of nested types.</summary>
    public JsonObject Definitions { get; } = [];

    /// <summary>Creates a <c>$ref</c> to the schema with this name.</summary>
    public static JsonObject CreateReference(string name) => new() { ["$ref"] = ReferencePrefix + name };

    /// <summary>Returns the schema for a type. Objects and enums are registered and returned as a <c>$ref</c>.</summary>
    public JsonNode GetOrAddSchema(Type type) => ApiJsonSerialization.Options.GetJsonSchemaAsNode(type, _exporterOptions);

    /// <summary>
    /// Registers the schema of a request body and returns a <c>$ref</c> to it. A body without a schema is described as any object.
    /// </summary>
    public JsonObject GetOrAddSchema(RequestBodyDoc body)
    {
        if (body.Schema is not { } createSchema)
            return new JsonObject { ["type"] = "object" };
        var schema = createSchema();
        if (!Definitions.TryAdd(body.Name, schema) && !JsonNode.DeepEquals(Definitions[body.Name], schema))
            throw new InvalidOperationException($"Two request bodies have the same schema name, {body.Name}");
        return CreateReference(body.Name);
    }

    /// <summary>Returns whether a request must have this body, because the body has required fields or no schema.</summary>
    public bool IsBodyRequired(RequestBodyDoc body) => body.Schema is null || Definitions[body.Name]!["required"] is JsonArray { Count: > 0 };

    /// <summary>Creates a sample value that is valid for the schema.</summary>
    public JsonNode? CreateExample(JsonNode? schema) => schema is not JsonObject shape ? JsonValue.Create("text")
        : (string?)shape["$ref"] is { } reference ? CreateExample(Definitions[reference[ReferencePrefix.Length..]])
        : shape["enum"] is JsonArray { Count: > 0 } enumValues ? enumValues[0]?.DeepClone()
        : (shape["oneOf"] ?? shape["anyOf"]) is JsonArray { Count: > 0 } alternatives ? CreateExample(alternatives[0])
        : WireSchemaGenerator.GetNonNullType(shape) switch
        {
            "object" when shape["properties"] is JsonObject members => new JsonObject(
                members.Select(m => KeyValuePair.Create(m.Key, CreateExample(m.Value)))
            ),
            "object" => new JsonObject(),
            "array" => new JsonArray(shape["items"] is { } item ? [CreateExample(item)] : []),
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

    private JsonNode RegisterAndReferenceSchema(JsonSchemaExporterContext context, JsonNode node)
    {
        var type = Nullable.GetUnderlyingType(context.TypeInfo.Type) ?? context.TypeInfo.Type;
        var transformed = WireSchemaGenerator.TransformSchemaNode(context, node);
        if (transformed != node || transformed is not JsonObject schema || !(type.IsEnum || context.TypeInfo.Kind == JsonTypeInfoKind.Object))
            return transformed;
        var name = WireSchemaGenerator.GetSchemaName(type);
        if (!_types.TryAdd(name, type) && _types[name] != type)
            throw new InvalidOperationException($"{type} and {_types[name]} have the same schema name, {name}");
        // A recursive type appears as a `$ref` inside itself before its definition is complete.
        if (!schema.ContainsKey("$ref") && !Definitions.ContainsKey(name))
            Definitions[name] = type == typeof(SessionEventPayload)
                ? CreateEventPayloadSchema()
                : ToNonNullableSchema(schema.DeepClone().AsObject(), context.TypeInfo);
        return type != context.TypeInfo.Type || context.PropertyInfo is { IsGetNullable: true } or { IsSetNullable: true }
            ? new JsonObject { ["oneOf"] = new JsonArray(CreateReference(name), new JsonObject { ["type"] = "null" }) }
            : CreateReference(name);
    }

    /// <summary>Merges the fields of all event types. A field whose type varies, such as <c>reason</c>, is text in each of them.</summary>
    private JsonObject CreateEventPayloadSchema()
    {
        var properties = new JsonObject();
        foreach (var field in SessionEventCatalog.PayloadProperties.GroupBy(property => property.Name, StringComparer.Ordinal))
        {
            var types = field.Select(property => Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType).Distinct().ToList();
            var schema = field.First().Options.GetJsonSchemaAsNode(types is [var only] ? only : typeof(string), _exporterOptions);
            var canBeNull = field.Any(property => property.IsGetNullable);
            properties[field.Key] = canBeNull && schema is JsonObject shape ? AllowNull(shape) : schema;
        }

        return new JsonObject { ["type"] = "object", ["properties"] = properties };
    }

    private static JsonObject AllowNull(JsonObject schema)
    {
        if (WireSchemaGenerator.GetNonNullType(schema) is not { } kind)
            return new JsonObject { ["oneOf"] = new JsonArray(schema, new JsonObject { ["type"] = "null" }) };
        schema["type"] = new JsonArray(kind, "null");
        return schema;
    }

    /// <summary>Returns the schema of a non-null value. Nullability is declared where the schema is referenced.</summary>
    private static JsonObject ToNonNullableSchema(JsonObject schema, JsonTypeInfo type)
    {
        if (schema["type"] is JsonArray) schema["type"] = WireSchemaGenerator.GetNonNullType(schema);
        if (schema["enum"] is JsonArray enumValues) enumValues.RemoveAll(w => w is null);
        schema.Remove("required");
        // Responses contain every property, except those that are omitted when they have their default value.
        var requiredNames = type.Properties.Where(p => p.ShouldSerialize is null && p.Get is not null)
            .Select(p => JsonValue.Create(p.Name)).ToArray();
        if (requiredNames.Length > 0) schema["required"] = new JsonArray(requiredNames);
        return schema;
    }
}
