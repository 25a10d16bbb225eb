using System.Text.Json.Nodes;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>Describes an endpoint's JSON request body for the OpenAPI document.</summary>
/// <param name="Name">The schema name in the document.</param>
/// <param name="Schema">Creates the JSON Schema. Null if the format is defined outside this API.</param>
internal sealed record RequestBodyDoc(string Name, Func<JsonObject>? Schema)
{
    /// <summary>An object whose format is defined outside this API.</summary>
    public static readonly RequestBodyDoc External = new("", (Func<JsonObject>?)null);

    /// <summary>An object without fields.</summary>
    public static readonly RequestBodyDoc Empty = new("EmptyRequest", static _ => { });

    /// <summary>
    /// Infers the schema from the fields that <paramref name="read"/> reads. An optional field also accepts null, which is treated as
    /// absent.
    /// </summary>
    public RequestBodyDoc(string name, Action<JsonBody> read)
        : this(name, () => MakeOptionalFieldsNullable(ToJsonSchema(JsonBody.InferShape(read)))) { }

    /// <summary>Creates the schema from an explicit description of the fields and their limits.</summary>
    public RequestBodyDoc(string name, Func<ObjectShape> shape)
        : this(name, () => ToJsonSchema(shape())) { }

    private static JsonObject ToJsonSchema(ObjectShape shape)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes)) JsonSchemaWriter.WriteShape(json, shape);
        return JsonNode.Parse(bytes.ToArray())!.AsObject();
    }

    private static JsonObject MakeOptionalFieldsNullable(JsonObject schema)
    {
        var required = schema["required"]!.AsArray().Select(name => (string)name!).ToList();
        foreach (var (name, value) in schema["properties"]!.AsObject())
        {
            var field = value!.AsObject();
            if (field["items"] is JsonObject item && item.ContainsKey("properties")) MakeOptionalFieldsNullable(item);
            if (required.Contains(name)) continue;
            if (field["enum"] is JsonArray enumValues) enumValues.Add((JsonNode?)null);
            if (field["type"] is JsonValue kind) field["type"] = new JsonArray((string)kind!, "null");
        }

        return schema;
    }
}
