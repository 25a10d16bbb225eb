using System.Text.Json.Nodes;

namespace Cavra.Actors.Domain.Hooks.Rules;

/// <summary>Validates and resolves JSON pointers (RFC 6901).</summary>
internal static class JsonPointer
{
    internal const int MaxLength = 200;

    /// <summary>Returns an error message if the pointer is invalid; otherwise null.</summary>
    internal static string? GetSyntaxError(string pointer)
    {
        if (pointer.Length > MaxLength) return $"must have at most {MaxLength} characters";
        if (pointer.Length == 0 || pointer[0] != '/') return "must be a JSON pointer such as /labels/alertname";
        for (var i = pointer.IndexOf('~', StringComparison.Ordinal); i >= 0; i = pointer.IndexOf('~', i + 1))
        {
            if (i + 1 == pointer.Length || pointer[i + 1] is not ('0' or '1'))
                return "is not a valid JSON pointer: escape ~ as ~0, and / inside a name as ~1";
        }

        return null;
    }

    /// <summary>Returns the value at the pointer, or null if it is missing or JSON null.</summary>
    internal static JsonNode? FindValue(JsonNode root, string pointer)
    {
        var current = root;
        foreach (var part in pointer.Split('/').Skip(1))
        {
            var name = part.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal);
            current = current switch
            {
                JsonObject members => members[name],
                JsonArray items when int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var index) && index < items.Count =>
                    items[index],
                _ => null,
            };
            if (current is null) return null;
        }

        return current;
    }

    /// <summary>Returns a string, number or Boolean as text, or null for arrays and objects.</summary>
    internal static string? GetScalarText(JsonNode? node) => node?.GetValueKind() switch
    {
        JsonValueKind.String => node.GetValue<string>(),
        JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => node.ToJsonString(),
        _ => null,
    };
}
