using System.Text.Json.Nodes;

namespace Cavra.Actors.Redaction;

/// <summary>
/// Masks secrets in the strings of a JSON value while keeping it valid JSON. The strings of an array are treated as the arguments of one
/// command.
/// </summary>
public static class RedactedJson
{
    /// <summary>Returns a copy of the value with secrets masked, or the original value if it contains none.</summary>
    public static JsonElement Json(this Redactor redactor, JsonElement value)
    {
        var node = JsonNode.Parse(value.GetRawText());
        return node is not null && redactor.Mask(node) ? JsonElement.Parse(node.ToJsonString()) : value;
    }

    /// <summary>Masks secrets in a JSON node in place.</summary>
    /// <returns>Whether anything was masked.</returns>
    public static bool Mask(this Redactor redactor, JsonNode value)
    {
        var isMasked = false;
        if (value is JsonObject members)
        {
            foreach (var (name, member) in members.ToList())
            {
                if (TextOf(member) is { } text) Replace(text, redactor.Text(text), masked => members[name] = masked);
                else if (member is not null) isMasked |= redactor.Mask(member);
            }
        }
        else if (value is JsonArray items)
        {
            string?[] texts = [.. items.Select(TextOf)];
            var masked = redactor.Words([.. texts.Select(t => t ?? "")]);
            for (var i = 0; i < texts.Length; i++)
            {
                var at = i;
                if (texts[i] is { } text) Replace(text, masked[i], shown => items[at] = shown);
                else if (items[i] is { } item) isMasked |= redactor.Mask(item);
            }
        }

        return isMasked;

        void Replace(string text, string shown, Action<string> set)
        {
            if (string.Equals(text, shown, StringComparison.Ordinal)) return;
            isMasked = true;
            set(shown);
        }
    }

    private static string? TextOf(JsonNode? node) => node is JsonValue value && value.TryGetValue<string>(out var text) ? text : null;
}
