using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Cavra.Actors.Client;

namespace Cavra.Actors.Cli.Connection;

/// <summary>An editable copy of a stored resource. It keeps the fields that this CLI does not know, so fields are addressed by name.</summary>
internal sealed class ResourceSettings
{
    private readonly JsonObject _fields;

    private ResourceSettings(JsonObject fields) => _fields = fields;

    /// <summary>A field's value. A field that is set to null is sent as null, which clears it.</summary>
    [System.Diagnostics.CodeAnalysis.AllowNull]
    internal ApiValue this[string field]
    {
        get => _fields[field] is { } value ? ApiValue.Parse(value.ToJsonString()) : ApiValue.Null;
        set => _fields[field] = ToNode(value);
    }

    internal static ResourceSettings From(ApiModel stored) => new(JsonObject.Create(stored.Json)!);

    internal bool Remove(string field) => _fields.Remove(field);

    internal void SetEntry(string field, string key, ApiValue? value) => (_fields[field] ??= new JsonObject())[key] = ToNode(value);

    internal bool RemoveEntry(string field, string key) => _fields[field] is JsonObject map && map.Remove(key);

    /// <summary>Returns the objects in a list. Changing one of them changes these settings.</summary>
    internal List<ResourceSettings> GetObjects(string field) =>
        [.. (_fields[field] as JsonArray ?? []).OfType<JsonObject>().Select(item => new ResourceSettings(item))];

    internal HttpContent ToContent() => new StringContent(_fields.ToJsonString(), new MediaTypeHeaderValue("application/json"));

    private static JsonNode? ToNode(ApiValue? value) => value is null ? null : JsonNode.Parse(value.ToJsonString());
}
