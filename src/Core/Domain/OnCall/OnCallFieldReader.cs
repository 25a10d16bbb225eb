using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Domain.OnCall;

/// <summary>Reads the fields of one JSON object in the on-call file, and records errors and warnings with their location and value.</summary>
internal sealed class OnCallFieldReader(JsonElement item, string location, List<string> errors, List<string> warnings)
{
    private const int MaxShownLength = 80;

    /// <summary>The number of errors in the whole file so far.</summary>
    public int ErrorCount => errors.Count;

    /// <summary>Formats a value for a message.</summary>
    public static string FormatValue(JsonElement value)
    {
        var text = value.GetRawText().ReplaceLineEndings(" ");
        return text.Length > MaxShownLength ? text[..MaxShownLength] + "..." : text;
    }

    /// <summary>Checks that this is an object without repeated or unknown fields. Returns false if it is not an object.</summary>
    /// <param name="knownFields">The valid field names; null allows any.</param>
    public bool ValidateObject(string[]? knownFields)
    {
        if (item.ValueKind != JsonValueKind.Object)
        {
            errors.Add($"{location}: {FormatValue(item)} must be a JSON object.");
            return false;
        }

        foreach (var field in item.EnumerateObject().CountBy(p => p.Name, StringComparer.Ordinal))
        {
            if (field.Value > 1)
                errors.Add($"{location}: the field '{field.Key}' appears {field.Value} times. Keep one, or split the object in two.");
            if (knownFields?.Contains(field.Key, StringComparer.Ordinal) != false) continue;
            var fix = SpellingSuggester.FindClosestMatch(field.Key, knownFields) is { } suggestion
                ? $"Did you mean '{suggestion}'?"
                : $"Valid fields: {string.Join(", ", knownFields)}.";
            errors.Add($"{location}: unknown field '{field.Key}'. {fix}");
        }

        return true;
    }

    /// <summary>Returns a field's value; null if it is absent or JSON null.</summary>
    public JsonElement? FindField(string name) => item.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    /// <summary>Creates a reader for a nested object.</summary>
    public OnCallFieldReader CreateChildReader(JsonElement child, string name) => new(child, $"{location}, {name}", errors, warnings);

    /// <summary>Records an error about a field.</summary>
    public void AddFieldError(string name, string message) => errors.Add(FormatFieldMessage(name, FindField(name), message));

    /// <summary>Records an error about the object as a whole.</summary>
    public void AddError(string message) => errors.Add($"{location}: {message}");

    /// <summary>Records a warning about a field.</summary>
    public void AddFieldWarning(string name, string message) => warnings.Add(FormatFieldMessage(name, FindField(name), message));

    /// <summary>Reads a required text field.</summary>
    public string? ReadText(string name, string example) => ReadText(name, FindField(name), example);

    /// <summary>Reads a required string and trims it, because tenants and subjects cannot have surrounding spaces.</summary>
    public string? ReadText(string name, JsonElement? value, string example)
    {
        if (value is { ValueKind: JsonValueKind.String } text && text.GetString()!.Trim() is { Length: > 0 } trimmed)
        {
            if (trimmed != text.GetString())
                warnings.Add(FormatFieldMessage(name, value, $"has leading or trailing spaces and is read as \"{trimmed}\". Remove the spaces."));
            return trimmed;
        }

        errors.Add(FormatFieldMessage(name, value, $"{(value is null ? "is missing" : "is empty or not a string")}. Use a value such as \"{example}\"."));
        return null;
    }

    /// <summary>Reads a required ISO 8601 time. A space can replace the T.</summary>
    public DateTime? ReadTime(string name)
    {
        const string Example = "2026-12-21T09:00";
        var text = ReadText(name, Example);
        if (text is null) return null;
        using var iso = JsonDocument.Parse($"\"{JsonEncodedText.Encode(text.Replace(' ', 'T'))}\"");
        if (iso.RootElement.TryGetDateTime(out var time))
            return time;
        AddFieldError(name, $"is not a valid date and time. Use year-month-day format and a 24-hour time, such as \"{Example}\".");
        return null;
    }

    /// <summary>Reads a list; returns null if it is not one or is too long.</summary>
    public JsonElement[]? ReadList(string name, int maxLength)
    {
        if (FindField(name) is { ValueKind: JsonValueKind.Array } list && list.GetArrayLength() <= maxLength)
            return [.. list.EnumerateArray()];
        AddFieldError(name, $"must be a list in square brackets with at most {maxLength} entries.");
        return null;
    }

    private string FormatFieldMessage(string name, JsonElement? value, string message) =>
        $"{location}: {name} {(value is { } given ? FormatValue(given) + " " : "")}{message}";
}
