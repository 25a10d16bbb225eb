using System.Text.Json.Nodes;

namespace Cavra.Actors.Domain.Hooks.Alerts;

/// <summary>Lenient accessors for third-party JSON. They return null if a property is missing or has the wrong type.</summary>
internal static class JsonFields
{
    private static readonly long LastMillisecond = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Returns the value at a path of nested property names.</summary>
    internal static JsonElement? At(this JsonElement element, params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            if (element.ValueKind != JsonValueKind.Object || !element.TryGetProperty(name, out element)) return null;
        }

        return element.ValueKind is JsonValueKind.Null or JsonValueKind.Undefined ? null : element;
    }

    /// <summary>Returns a non-empty string, or a number as text.</summary>
    internal static string? Text(this JsonElement element, params ReadOnlySpan<string> names) => element.At(names) is { } found
        ? found.ValueKind switch
        {
            JsonValueKind.String => found.GetString() is { Length: > 0 } text ? text : null,
            JsonValueKind.Number => found.GetRawText(),
            _ => null,
        }
        : null;

    /// <summary>Returns a time given as Unix milliseconds or as a string. A string without an offset is read as UTC.</summary>
    internal static DateTimeOffset? Time(this JsonElement element, params ReadOnlySpan<string> names)
    {
        if (element.Text(names) is not { } text) return null;
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds))
            return milliseconds <= LastMillisecond ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) : null;
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at) ? at : null;
    }

    internal static JsonObject? Object(this JsonElement element, params ReadOnlySpan<string> names) =>
        element.At(names) is { ValueKind: JsonValueKind.Object } found ? JsonObject.Create(found) : null;

    /// <summary>Creates a labels object, omitting null values.</summary>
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
