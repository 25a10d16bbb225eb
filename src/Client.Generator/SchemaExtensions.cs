using System.Security;

namespace Cavra.Actors.Client.Generator;

/// <summary>Reads an OpenAPI document. A missing member is an undefined element, which has no members or items.</summary>
internal static class SchemaExtensions
{
    public static JsonElement Get(this JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var value) ? value : default;

    public static bool Has(this JsonElement element, string name) => element.Get(name).ValueKind != JsonValueKind.Undefined;

    public static string GetText(this JsonElement element, string name) =>
        element.Get(name) is { ValueKind: JsonValueKind.String } text ? text.GetString()! : "";

    public static List<JsonProperty> GetMembers(this JsonElement element) =>
        element.ValueKind == JsonValueKind.Object ? [.. element.EnumerateObject()] : [];

    public static List<JsonElement> GetItems(this JsonElement element) =>
        element.ValueKind == JsonValueKind.Array ? [.. element.EnumerateArray()] : [];

    /// <summary>Returns the name of the schema that this one refers to, or an empty string.</summary>
    public static string GetReference(this JsonElement schema) => schema.GetText("$ref").Split('/')[^1];

    /// <summary>Returns the only alternative besides null, or else the schema itself.</summary>
    public static JsonElement WithoutNull(this JsonElement schema) =>
        schema.Get("oneOf").GetItems().FindAll(option => option.GetText("type") != "null") is [var only] ? only : schema;

    public static bool AllowsNull(this JsonElement schema) => schema.Get("type").GetItems().Exists(type => type.ValueEquals("null"));

    /// <summary>Returns the schema's JSON type besides null, or an empty string if there is not exactly one.</summary>
    public static string GetKind(this JsonElement schema) =>
        schema.Has("enum") ? "string"
        : schema.Get("type").GetItems().FindAll(type => !type.ValueEquals("null")) is [var only] ? only.GetString()!
        : schema.GetText("type");

    public static string ToPascalCase(this string name) => string.Concat(
        name.Split(['_', '-', '.'], StringSplitOptions.RemoveEmptyEntries).Select(word => char.ToUpperInvariant(word[0]) + word[1..]));

    /// <summary>Returns the documentation comment of a member, or an empty string if there is no text.</summary>
    public static string ToMemberComment(this string text) =>
        text.Length == 0 ? "" : $"    /// <summary>{SecurityElement.Escape(text.ReplaceLineEndings(" "))}</summary>\n";
}
