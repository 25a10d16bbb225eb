namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>Quotes values and names so that no two have the same text. Digests and saved rows depend on it.</summary>
internal static class RowText
{
    /// <summary>Formats values as one array literal.</summary>
    internal static string FormatArray(IEnumerable<string?> values) => $"{{{string.Join(',', values.Select(QuoteElement))}}}";

    internal static string QuoteName(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private static string QuoteElement(string? value) =>
        value is null ? "NULL" : $"\"{value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
