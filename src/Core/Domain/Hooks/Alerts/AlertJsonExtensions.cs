using System.Text.Json.Nodes;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>Lenient accessors for third-party JSON. They return null if a property is missing or has the wrong type.</summary>
internal static class AlertJsonExtensions
{
    private static readonly long MaxUnixMilliseconds = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Returns the value at a path of nested property names.</summary>
    internal static JsonElement? FindProperty(this JsonElement element, params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            if (element.ValueKind != JsonValueKind.Object || !element.TryGetProperty(name, out element)) return null;
        }

        return element.ValueKind is JsonValueKind.Null or JsonValueKind.Undefined ? null : element;
    }

    /// <summary>Returns a non-empty string, or a number as text.</summary>
    internal static string? FindText(this JsonElement element, params ReadOnlySpan<string> names) => element.FindProperty(names) is { } found
        ? found.ValueKind switch
        {
            JsonValueKind.String => found.GetString() is { Length: > 0 } text ? text : null,
            JsonValueKind.Number => found.GetRawText(),
            _ => null,
        }
        : null;

    /// <summary>Returns a time given as Unix milliseconds or as a string. A string without an offset is read as UTC.</summary>
    internal static DateTimeOffset? FindTimestamp(this JsonElement element, params ReadOnlySpan<string> names)
    {
        var text = element.FindText(names);
        if (text is null) return null;
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds))
            return milliseconds <= MaxUnixMilliseconds ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) : null;
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var timestamp) ? timestamp : null;
    }

    internal static JsonObject? FindObject(this JsonElement element, params ReadOnlySpan<string> names) =>
        element.FindProperty(names) is { ValueKind: JsonValueKind.Object } found ? JsonObject.Create(found) : null;

    /// <summary>Creates a labels object, omitting null values.</summary>
    internal static JsonObject CreateLabels(params ReadOnlySpan<(string Name, string? Value)> labels)
    {
        var result = new JsonObject();
        foreach (var (name, value) in labels)
        {
            if (value is not null) result[name] = value;
        }

        return result;
    }
}
