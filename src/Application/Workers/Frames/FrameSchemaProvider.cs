using System.Collections.Frozen;
using System.Reflection;
using System.Text.Json.Nodes;
using Cavra.Actors.Application.Schemas;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers.Frames;

/// <summary>Provides each frame's JSON schema, built from its record type, its constraints and its documentation comments.</summary>
public static class FrameSchemaProvider
{
    /// <summary>The URL path under which the schemas are served. It is followed by the frame's name and <see cref="UrlSuffix"/>.</summary>
    public const string UrlPrefix = "/schemas/agent/";

    /// <summary>The suffix of every schema URL.</summary>
    public const string UrlSuffix = ".schema.json";

    private static readonly FrozenDictionary<string, JsonObject> Undocumented =
        FrameKind.All.ToFrozenDictionary(k => k.Name, k => BuildSchema(k, null), StringComparer.Ordinal);

    private static readonly Lazy<FrozenDictionary<string, JsonObject>> Documented =
        new(() => FrameKind.All.ToFrozenDictionary(k => k.Name, k => BuildSchema(k, WireDocumentationReader.GetSummary), StringComparer.Ordinal));

    private static readonly Lazy<FrozenDictionary<string, byte[]>> SerializedByFileName =
        new(() => Documented.Value.ToFrozenDictionary(
            s => s.Key + UrlSuffix, s => Encoding.UTF8.GetBytes(s.Value.ToJsonString()), StringComparer.Ordinal));

    /// <summary>Returns the serialized schema for the last segment of a schema URL, or null if there is none.</summary>
    public static byte[]? FindSerializedSchema(string name) => SerializedByFileName.Value.GetValueOrDefault(name);

    /// <summary>Returns a frame's schema, including descriptions.</summary>
    public static JsonObject GetDocumentedSchema(FrameKind kind) => Documented.Value[kind.Name];

    /// <summary>Returns a frame's schema without the <c>type</c> field, for frames that are also sent as a request body.</summary>
    public static JsonObject BuildRequestBodySchema<T>()
        where T : AgentFrame
    {
        var schema = GetDocumentedSchema(FrameKind.All.Single(k => k.Type == typeof(T))).DeepClone().AsObject();
        schema.Remove("$schema");
        schema.Remove("title");
        schema["properties"]!.AsObject().Remove("type");
        schema["required"]!.AsArray().RemoveAt(0);
        return schema;
    }

    /// <summary>Returns a frame's schema without descriptions.</summary>
    public static JsonObject GetSchema(FrameKind kind) => Undocumented[kind.Name];

    private static JsonObject BuildSchema(FrameKind kind, Func<MemberInfo, string?>? getDescription)
    {
        var schema = StandaloneSchemaBuilder.BuildSchema(kind.Type, getDescription);
        kind.Constraints.ApplyToSchema(schema);
        schema["properties"]!.AsObject().Insert(0, "type", new JsonObject { ["const"] = kind.Name });
        if (schema["required"] is not JsonArray required) schema["required"] = required = [];
        required.Insert(0, "type");
        schema.Insert(0, "$schema", "https://json-schema.org/draft/2020-12/schema");
        schema.Insert(1, "title", kind.Name);
        if (getDescription?.Invoke(kind.Type) is { } description) schema.Insert(2, "description", description);
        return schema;
    }
}
