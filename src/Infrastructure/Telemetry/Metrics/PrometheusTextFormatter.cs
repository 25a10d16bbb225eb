namespace Cavra.Actors.Telemetry.Metrics;

/// <summary>Formats metric names, help text and labels for the Prometheus text format.</summary>
internal static class PrometheusTextFormatter
{
    private const int MaxLabelValueLength = 100;

    /// <summary>Lowercases the name and replaces every character other than an ASCII letter or digit with an underscore.</summary>
    public static string SanitizeMetricName(string name) => string.Create(name.Length, name, static (destination, source) =>
    {
        for (var i = 0; i < source.Length; i++) destination[i] = char.IsAsciiLetterOrDigit(source[i]) ? char.ToLowerInvariant(source[i]) : '_';
    });

    /// <summary>Escapes backslashes and replaces line feeds with spaces.</summary>
    public static string EscapeHelpText(string text) =>
        text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\n", " ", StringComparison.Ordinal);

    /// <summary>Converts a label value to text, truncated to 100 characters.</summary>
    public static string FormatLabelValue(object? value)
    {
        var text = value as string ?? Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
        return text.Length <= MaxLabelValueLength ? text : text[..MaxLabelValueLength];
    }

    /// <summary>Formats the labels in order, without the surrounding braces. Labels that exceed the buffer are omitted.</summary>
    public static ReadOnlySpan<char> FormatLabels(Span<char> buffer, ReadOnlySpan<KeyValuePair<string, object?>> labels)
    {
        var length = 0;
        foreach (var (name, value) in labels)
        {
            var text = FormatLabelValue(value);
            // Reserve room for the worst case, in which every character is escaped.
            if (length + name.Length + (2 * text.Length) + 4 > buffer.Length) break;
            if (length > 0) buffer[length++] = ',';
            foreach (var letter in name) buffer[length++] = char.IsAsciiLetterOrDigit(letter) ? letter : '_';
            buffer[length++] = '=';
            buffer[length++] = '"';
            foreach (var letter in text)
            {
                if (letter is '\\' or '"' or '\n') buffer[length++] = '\\';
                buffer[length++] = letter == '\n' ? 'n' : letter;
            }

            buffer[length++] = '"';
        }

        return buffer[..length];
    }
}
