using System.Collections.Frozen;
using System.Reflection;
using System.Text.Json.Nodes;
using Cavra.Actors.Application.Schemas;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers.Frames;

/// <summary>The JSON Schema of each frame, from the record that it is read into, the bounds by which it is checked, and its comments.</summary>
public static class FrameSchemas
{
    /// <summary>Where they are served; the frame's name and <see cref="Ending"/> follow.</summary>
    public const string Folder = "/schemas/agent/";

    /// <summary>How their addresses end.</summary>
    public const string Ending = ".schema.json";

    private static readonly FrozenDictionary<string, JsonObject> Plain =
        FrameKind.All.ToFrozenDictionary(k => k.Name, k => Make(k, null), StringComparer.Ordinal);

    private static readonly Lazy<FrozenDictionary<string, JsonObject>> WithWords =
        new(() => FrameKind.All.ToFrozenDictionary(k => k.Name, k => Make(k, WireWords.Of), StringComparer.Ordinal));

    private static readonly Lazy<FrozenDictionary<string, byte[]>> Documents =
        new(() => WithWords.Value.ToFrozenDictionary(
            s => s.Key + Ending, s => Encoding.UTF8.GetBytes(s.Value.ToJsonString()), StringComparer.Ordinal));

    /// <summary>A schema as it is served, by the last part of its address; null when there is none.</summary>
    public static byte[]? Document(string name) => Documents.Value.GetValueOrDefault(name);

    /// <summary>The same, to read.</summary>
    public static JsonObject Described(FrameKind kind) => WithWords.Value[kind.Name];

    /// <summary>What a frame has beside its kind, for those that are also sent as a request.</summary>
    public static JsonObject Members<T>()
        where T : AgentFrame
    {
        var schema = Described(FrameKind.All.Single(k => k.Type == typeof(T))).DeepClone().AsObject();
        schema.Remove("$schema");
        schema.Remove("title");
        schema["properties"]!.AsObject().Remove("type");
        schema["required"]!.AsArray().RemoveAt(0);
        return schema;
    }

    /// <summary>A frame's schema without its documentation.</summary>
    public static JsonObject Of(FrameKind kind) => Plain[kind.Name];

    private static JsonObject Make(FrameKind kind, Func<MemberInfo, string?>? words)
    {
        var schema = WholeSchema.Of(kind.Type, words);
        kind.Bounds.Bound(schema);
        schema["properties"]!.AsObject().Insert(0, "type", new JsonObject { ["const"] = kind.Name });
        if (schema["required"] is not JsonArray required) schema["required"] = required = [];
        required.Insert(0, "type");
        schema.Insert(0, "$schema", "https://json-schema.org/draft/2020-12/schema");
        schema.Insert(1, "title", kind.Name);
        if (words?.Invoke(kind.Type) is { } meaning) schema.Insert(2, "description", meaning);
        return schema;
    }
}
