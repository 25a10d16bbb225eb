using System.Text.Json.Nodes;

namespace Cavra.Actors.Redaction;

/// <summary>
/// Masks secrets in the strings of a JSON value while keeping it valid JSON. The strings of an array are treated as the arguments of one
/// command.
/// </summary>
public static class JsonRedactionExtensions
{
    /// <summary>Returns a copy of the value with secrets masked, or the original value if it contains none.</summary>
    public static JsonElement MaskJson(this Redactor redactor, JsonElement value)
    {
        var node = JsonNode.Parse(value.GetRawText());
        return node is not null && redactor.MaskJsonInPlace(node) ? JsonElement.Parse(node.ToJsonString()) : value;
    }

    /// <summary>
    /// Returns whether <see cref="MaskJsonInPlace"/> would mask anything. Unlike that method, it does not build a tree of nodes, which is many
    /// times larger than the JSON.
    /// </summary>
    public static bool WouldMaskJson(this Redactor redactor, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().Any(member => member.Value.ValueKind == JsonValueKind.String
            ? member.Value.GetString() is { } text && !string.Equals(text, redactor.MaskText(text), StringComparison.Ordinal)
            : redactor.WouldMaskJson(member.Value)),
        JsonValueKind.Array => HasSecretArguments(redactor, value) || value.EnumerateArray().Any(redactor.WouldMaskJson),
        _ => false,
    };

    /// <summary>Masks secrets in a JSON node in place.</summary>
    /// <returns>Whether anything was masked.</returns>
    public static bool MaskJsonInPlace(this Redactor redactor, JsonNode value)
    {
        var isMasked = false;
        if (value is JsonObject members)
        {
            foreach (var (name, member) in members.ToList())
            {
                if (GetStringOrNull(member) is { } text) ReplaceIfMasked(text, redactor.MaskText(text), masked => members[name] = masked);
                else if (member is not null) isMasked |= redactor.MaskJsonInPlace(member);
            }
        }
        else if (value is JsonArray items)
        {
            string?[] texts = [.. items.Select(GetStringOrNull)];
            var masked = redactor.MaskArguments([.. texts.Select(t => t ?? "")]);
            for (var i = 0; i < texts.Length; i++)
            {
                var index = i;
                if (texts[i] is { } text) ReplaceIfMasked(text, masked[i], shown => items[index] = shown);
                else if (items[i] is { } item) isMasked |= redactor.MaskJsonInPlace(item);
            }
        }

        return isMasked;

        void ReplaceIfMasked(string text, string maskedText, Action<string> setValue)
        {
            if (string.Equals(text, maskedText, StringComparison.Ordinal)) return;
            isMasked = true;
            setValue(maskedText);
        }
    }

    private static bool HasSecretArguments(Redactor redactor, JsonElement array)
    {
        if (!array.EnumerateArray().Any(item => item.ValueKind == JsonValueKind.String)) return false;
        string[] texts = [.. array.EnumerateArray().Select(item => item.ValueKind == JsonValueKind.String ? item.GetString()! : "")];
        return !redactor.MaskArguments(texts).SequenceEqual(texts, StringComparer.Ordinal);
    }

    private static string? GetStringOrNull(JsonNode? node) => node is JsonValue value && value.TryGetValue<string>(out var text) ? text : null;
}
