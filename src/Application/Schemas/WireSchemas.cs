using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using Cavra.Actors.Identity;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Schemas;

/// <summary>JSON Schemas of wire types, from the same metadata that writes them.</summary>
public static class WireSchemas
{
    /// <summary>The name of a type's schema: <c>Page&lt;SessionView&gt;</c> is <c>SessionViewPage</c>.</summary>
    public static string NameOf(Type type) =>
        type.IsGenericType ? type.GetGenericArguments()[0].Name + type.Name[..type.Name.IndexOf('`', StringComparison.Ordinal)] : type.Name;

    /// <summary>A schema's type but for null.</summary>
    public static string? KindOf(JsonObject shape) => shape["type"] switch
    {
        JsonArray kinds => kinds.Select(k => k!.GetValue<string>()).FirstOrDefault(k => k != "null"),
        JsonValue kind => kind.GetValue<string>(),
        _ => null,
    };

    /// <summary>Corrects what the exporter says of types that write themselves.</summary>
    public static JsonNode Transform(JsonSchemaExporterContext context, JsonNode schema)
    {
        var type = context.TypeInfo.Type;
        if (Own(Nullable.GetUnderlyingType(type) ?? type, Nullable.GetUnderlyingType(type) is not null) is { } own) return own;
        // The exporter says nothing of a list's items when they have a converter of their own.
        if (
            schema is JsonObject list
            && KindOf(list) == "array"
            && !list.ContainsKey("items")
            && type.IsGenericType
            && Own(type.GetGenericArguments()[0], nullable: false) is { } item
        )
            list["items"] = item;
        return schema;
    }

    // Types that write themselves.
    private static JsonNode? Own(Type type, bool nullable)
    {
        if (type == typeof(SessionId)) return Kind("integer", nullable);
        if (type == typeof(DateTimeOffset))
        {
            var moment = Kind("string", nullable);
            moment["format"] = "date-time";
            return moment;
        }

        if (type == typeof(StepCommand))
            return JsonNode.Parse("""{"oneOf":[{"type":"array","items":{"type":"string"}},{"type":"string"}]}""")!;
        if (type == typeof(ScheduleInputs))
            return Kind("object", nullable);
        return type.GetInterfaces().Any(i => i.IsGenericType && i.GetGenericTypeDefinition() == typeof(IStringId<>))
            ? Kind("string", nullable)
            : null;
    }

    private static JsonObject Kind(string kind, bool nullable) =>
        new() { ["type"] = nullable ? new JsonArray(kind, "null") : JsonValue.Create(kind) };
}
