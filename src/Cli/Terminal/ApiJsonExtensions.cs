using System.Text.Json.Nodes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Terminal;

internal sealed record JsonTableColumn(string Heading, Func<JsonElement, string> GetCellText) : TableColumn<JsonElement>(Heading, GetCellText)
{
    internal JsonTableColumn(string heading, string path)
        : this(heading, row => row.GetText(path))
    {
    }
}

/// <summary>
/// Reads API responses leniently. Missing and unknown fields are not errors, because the CLI may be older or newer than the server.
/// </summary>
internal static class ApiJsonExtensions
{
    internal const string LocalTimeFormat = "yyyy-MM-dd HH:mm:ss";
    private const int MaxSummaryLength = 64;

    /// <summary>Converts locally built JSON to an element that can be read and printed like an API response.</summary>
    internal static JsonElement ToJsonElement(this JsonNode document) => JsonElement.Parse(document.ToJsonString());

    /// <summary>Returns the value at a dotted path such as <c>meta.actor</c>, or an undefined element if any segment is missing.</summary>
    internal static JsonElement GetByPath(this JsonElement element, string path)
    {
        foreach (var name in path.Length == 0 ? [] : path.Split('.'))
        {
            if (element.ValueKind != JsonValueKind.Object || !element.TryGetProperty(name, out element)) return default;
        }
        return element;
    }

    /// <summary>
    /// Returns the value at a path as display text, with array items joined by commas. Returns an empty string if the value is missing or
    /// null.
    /// </summary>
    internal static string GetText(this JsonElement element, string path) => ToDisplayString(element.GetByPath(path));

    /// <summary>Formats the step numbers that an approval covers as ranges, such as <c>1 to 5000</c>.</summary>
    internal static string FormatStepRanges(this JsonElement element)
    {
        if (element.GetInt64OrNull("covers.count") is not { } count)
            return RangeListFormatter.FormatNames(element.GetItems("step_numbers").Select(ToDisplayString));
        // The brief form lists only some of the numbers.
        var (first, last) = (element.GetInt64OrNull("covers.first"), element.GetInt64OrNull("covers.last"));
        return $"{first} to {last}" + (count == last - first + 1 ? "" : $" ({count} steps)");
    }

    /// <summary>Returns the integer at a path, or null if the value is missing or is not an integer.</summary>
    internal static long? GetInt64OrNull(this JsonElement element, string path) =>
        element.GetByPath(path) is { ValueKind: JsonValueKind.Number } number && number.TryGetInt64(out var value) ? value : null;

    /// <summary>Returns whether the value at a path is JSON <c>true</c>.</summary>
    internal static bool IsTrue(this JsonElement element, string path) => element.GetByPath(path).ValueKind == JsonValueKind.True;

    /// <summary>Returns the items of the array at a path, or an empty sequence if the value is not an array.</summary>
    internal static IEnumerable<JsonElement> GetItems(this JsonElement element, string path) => EnumerateArrayOrEmpty(element.GetByPath(path));

    /// <summary>
    /// Returns the command at a path as display text: an argument array as a quoted command line, or a shell script with its values.
    /// </summary>
    internal static string GetCommandText(this JsonElement element, string path)
    {
        var command = element.GetByPath(path);
        return command.ValueKind == JsonValueKind.Array
            ? ShellQuoting.FormatCommand(EnumerateArrayOrEmpty(command).Select(ToDisplayString))
            : ScriptInputFormatter.ShowValues(ToDisplayString(command));
    }

    /// <summary>Returns the command at a path as one short line, with an ellipsis if it was truncated.</summary>
    internal static string GetCommandSummary(this JsonElement element, string path)
    {
        var line = string.Join(
            "; ", element.GetCommandText(path).Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
        return line.Length <= MaxSummaryLength ? line : line[..(MaxSummaryLength - 4)] + " ...";
    }

    /// <summary>Formats the timestamp at a path in the local time zone, to the second.</summary>
    internal static string GetLocalTimeText(this JsonElement element, string path) =>
        DateTimeOffset.TryParse(element.GetText(path), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time.ToLocalTime().ToString(LocalTimeFormat, CultureInfo.InvariantCulture)
            : element.GetText(path);

    internal static string ToDisplayString(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Undefined or JsonValueKind.Null => "",
        JsonValueKind.String => value.GetString() ?? "",
        JsonValueKind.True => "yes",
        JsonValueKind.False => "no",
        JsonValueKind.Array => string.Join(", ", EnumerateArrayOrEmpty(value).Select(ToDisplayString)),
        _ => value.GetRawText(),
    };

    private static JsonElement.ArrayEnumerator EnumerateArrayOrEmpty(JsonElement list) =>
        list.ValueKind == JsonValueKind.Array ? list.EnumerateArray() : default;
}
