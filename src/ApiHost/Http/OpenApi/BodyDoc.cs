using System.Text.Json.Nodes;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.ApiHost.Http.OpenApi;

/// <summary>A JSON body that a route takes.</summary>
/// <param name="Name">Its name among the document's schemas.</param>
/// <param name="Schema">Its JSON Schema; null when its form is defined elsewhere.</param>
internal sealed record BodyDoc(string Name, Func<JsonObject>? Schema)
{
    /// <summary>An object whose form is defined elsewhere.</summary>
    public static readonly BodyDoc Foreign = new("", (Func<JsonObject>?)null);

    /// <summary>An object without fields.</summary>
    public static readonly BodyDoc Empty = new("EmptyRequest", static _ => { });

    /// <summary>The fields that a reader asks for. One that is not required may also be null, which is the same as absent.</summary>
    public BodyDoc(string name, Action<JsonBody> read)
        : this(name, () => WithNulls(Written(JsonBody.Shape(read)))) { }

    /// <summary>Fields with their bounds.</summary>
    public BodyDoc(string name, Func<MapShape> shape)
        : this(name, () => Written(shape())) { }

    private static JsonObject Written(MapShape shape)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes)) JsonSchemaWriter.WriteShape(json, shape);
        return JsonNode.Parse(bytes.ToArray())!.AsObject();
    }

    private static JsonObject WithNulls(JsonObject schema)
    {
        var required = schema["required"]!.AsArray().Select(name => (string)name!).ToList();
        foreach (var (name, value) in schema["properties"]!.AsObject())
        {
            var field = value!.AsObject();
            if (field["items"] is JsonObject item && item.ContainsKey("properties")) WithNulls(item);
            if (required.Contains(name)) continue;
            if (field["enum"] is JsonArray words) words.Add((JsonNode?)null);
            if (field["type"] is JsonValue kind) field["type"] = new JsonArray((string)kind!, "null");
        }

        return schema;
    }
}
