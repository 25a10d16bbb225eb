namespace Cavra.Actors.Telemetry.Metrics;

/// <summary>Formats metric names, help text and labels for the Prometheus text format.</summary>
internal static class PrometheusText
{
    private const int LongestValue = 100;

    /// <summary>Lowercases the name and replaces every character other than an ASCII letter or digit with an underscore.</summary>
    public static string Name(string name) => string.Create(name.Length, name, static (to, from) =>
    {
        for (var at = 0; at < from.Length; at++) to[at] = char.IsAsciiLetterOrDigit(from[at]) ? char.ToLowerInvariant(from[at]) : '_';
    });

    /// <summary>Escapes backslashes and replaces line feeds with spaces.</summary>
    public static string Help(string text) => text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\n", " ", StringComparison.Ordinal);

    /// <summary>Converts a label value to text, truncated to 100 characters.</summary>
    public static string Value(object? value)
    {
        var text = value as string ?? Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
        return text.Length <= LongestValue ? text : text[..LongestValue];
    }

    /// <summary>Formats the labels in order, without the surrounding braces. Labels that exceed the buffer are omitted.</summary>
    public static ReadOnlySpan<char> Labels(Span<char> to, ReadOnlySpan<KeyValuePair<string, object?>> labels)
    {
        var length = 0;
        foreach (var (name, value) in labels)
        {
            var text = Value(value);
            // Reserve room for the worst case, in which every character is escaped.
            if (length + name.Length + (2 * text.Length) + 4 > to.Length) break;
            if (length > 0) to[length++] = ',';
            foreach (var letter in name) to[length++] = char.IsAsciiLetterOrDigit(letter) ? letter : '_';
            to[length++] = '=';
            to[length++] = '"';
            foreach (var letter in text)
            {
                if (letter is '\\' or '"' or '\n') to[length++] = '\\';
                to[length++] = letter == '\n' ? 'n' : letter;
            }

            to[length++] = '"';
        }

        return to[..length];
    }
}
