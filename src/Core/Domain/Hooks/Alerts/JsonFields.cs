using System.Text.Json.Nodes;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>Looks into what others send: whatever is absent or of another kind is null.</summary>
internal static class JsonFields
{
    private static readonly long LastMillisecond = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>A member, through objects.</summary>
    internal static JsonElement? At(this JsonElement element, params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            if (element.ValueKind != JsonValueKind.Object || !element.TryGetProperty(name, out element)) return null;
        }

        return element.ValueKind is JsonValueKind.Null or JsonValueKind.Undefined ? null : element;
    }

    /// <summary>A text that is not empty, or a number as text.</summary>
    internal static string? Text(this JsonElement element, params ReadOnlySpan<string> names) => element.At(names) is { } found
        ? found.ValueKind switch
        {
            JsonValueKind.String => found.GetString() is { Length: > 0 } text ? text : null,
            JsonValueKind.Number => found.GetRawText(),
            _ => null,
        }
        : null;

    /// <summary>A time: a text with or without an offset (UTC then), or milliseconds since 1970.</summary>
    internal static DateTimeOffset? Time(this JsonElement element, params ReadOnlySpan<string> names)
    {
        if (element.Text(names) is not { } text) return null;
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds))
            return milliseconds <= LastMillisecond ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) : null;
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at) ? at : null;
    }

    /// <summary>An object.</summary>
    internal static JsonObject? Object(this JsonElement element, params ReadOnlySpan<string> names) =>
        element.At(names) is { ValueKind: JsonValueKind.Object } found ? JsonObject.Create(found) : null;

    /// <summary>Labels of those texts that are there.</summary>
    internal static JsonObject Labels(params ReadOnlySpan<(string Name, string? Value)> labels)
    {
        var made = new JsonObject();
        foreach (var (name, value) in labels)
        {
            if (value is not null) made[name] = value;
        }

        return made;
    }
}
