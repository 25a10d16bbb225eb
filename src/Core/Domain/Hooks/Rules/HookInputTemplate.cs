using System.Text.Json.Nodes;

namespace Cavra.Actors.Domain.Hooks.Rules;

/// <summary>
/// The value that a hook rule assigns to a runbook input. Strings are templates; other JSON values are used unchanged. A template that
/// consists of a single JSON pointer preserves the type of the alert's value, such as an array.
/// </summary>
internal sealed class HookInputTemplate
{
    private readonly JsonElement _value;
    private readonly List<HookTemplate?> _templates = [];

    internal HookInputTemplate(JsonElement value, Func<string, HookTemplate?> parse)
    {
        _value = value;
        foreach (var text in GetTemplateStrings(value)) _templates.Add(parse(text));
    }

    /// <summary>Renders the value as JSON. If the alert lacks a referenced value, returns null and sets <paramref name="error"/>.</summary>
    internal string? Render(JsonObject alert, IReadOnlyDictionary<string, string> groups, out string? error)
    {
        error = null;
        if (_templates.Count == 0) return _value.GetRawText();
        if (_value.ValueKind == JsonValueKind.String) return RenderTemplateAsJson(_templates[0]!, alert, groups, out error);
        var (items, next) = (new List<string>(), 0);
        foreach (var item in _value.EnumerateArray())
        {
            var json = item.ValueKind == JsonValueKind.String
                ? RenderTemplateAsJson(_templates[next++]!, alert, groups, out error)
                : item.GetRawText();
            if (json is null) return null;
            items.Add(json);
        }

        return "[" + string.Join(',', items) + "]";
    }

    private static string? RenderTemplateAsJson(
        HookTemplate template, JsonObject alert, IReadOnlyDictionary<string, string> groups, out string? error)
    {
        error = null;
        if (template.SolePointer is { } pointer && JsonPointer.FindValue(alert, pointer) is { } value)
            return value.ToJsonString();
        return template.Render(alert, groups, out error) is { } text ? JsonValue.Create(text).ToJsonString() : null;
    }

    private static IEnumerable<string> GetTemplateStrings(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => [value.GetString()!],
        JsonValueKind.Array => value.EnumerateArray().Where(i => i.ValueKind == JsonValueKind.String).Select(i => i.GetString()!),
        _ => [],
    };
}
