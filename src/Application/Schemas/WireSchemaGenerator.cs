using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using Cavra.Actors.Identity;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Schemas;

/// <summary>Generates JSON schemas for wire types from the same metadata that serializes them.</summary>
public static class WireSchemaGenerator
{
    /// <summary>Returns the schema name of a type. For example, <c>Page&lt;SessionView&gt;</c> becomes <c>SessionViewPage</c>.</summary>
    public static string GetSchemaName(Type type) =>
        type.IsGenericType ? type.GetGenericArguments()[0].Name + type.Name[..type.Name.IndexOf('`', StringComparison.Ordinal)] : type.Name;

    /// <summary>Returns the schema's JSON type, ignoring <c>null</c>.</summary>
    public static string? GetNonNullType(JsonObject schema) => schema["type"] switch
    {
        JsonArray kinds => kinds.Select(k => k!.GetValue<string>()).FirstOrDefault(k => k != "null"),
        JsonValue kind => kind.GetValue<string>(),
        _ => null,
    };

    /// <summary>Corrects the exported schema for types that have a custom JSON converter.</summary>
    public static JsonNode TransformSchemaNode(JsonSchemaExporterContext context, JsonNode schema)
    {
        var type = context.TypeInfo.Type;
        var custom = GetCustomSchema(Nullable.GetUnderlyingType(type) ?? type, Nullable.GetUnderlyingType(type) is not null);
        if (custom is not null) return custom;
        // The exporter omits a list's item schema if the item type has a custom converter.
        if (
            schema is JsonObject list
            && GetNonNullType(list) == "array"
            && !list.ContainsKey("items")
            && type.IsGenericType
            && GetCustomSchema(type.GetGenericArguments()[0], nullable: false) is { } item
        )
            list["items"] = item;
        return schema;
    }

    // Returns the schema of a type that has a custom JSON converter, or null for any other type.
    private static JsonNode? GetCustomSchema(Type type, bool nullable)
    {
        if (type == typeof(SessionId)) return CreateTypeSchema("integer", nullable);
        if (type == typeof(DateTimeOffset))
        {
            var dateTime = CreateTypeSchema("string", nullable);
            dateTime["format"] = "date-time";
            return dateTime;
        }

        if (type == typeof(StepCommand))
            return JsonNode.Parse("""{"oneOf":[{"type":"array","items":{"type":"string"}},{"type":"string"}]}""")!;
        if (type == typeof(ScheduleInputs))
            return CreateTypeSchema("object", nullable);
        return type.GetInterfaces().Any(i => i.IsGenericType && i.GetGenericTypeDefinition() == typeof(IStringId<>))
            ? CreateTypeSchema("string", nullable)
            : null;
    }

    private static JsonObject CreateTypeSchema(string kind, bool nullable) =>
        new() { ["type"] = nullable ? new JsonArray(kind, "null") : JsonValue.Create(kind) };
}
