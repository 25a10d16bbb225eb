namespace Cavra.Actors.Telemetry.Metrics;

/// <summary>Names and labels as Prometheus wants them.</summary>
internal static class PrometheusText
{
    private const int LongestValue = 100;

    /// <summary>Letters, digits and underscores; anything else becomes an underscore.</summary>
    public static string Name(string name) => string.Create(name.Length, name, static (to, from) =>
    {
        for (var at = 0; at < from.Length; at++) to[at] = char.IsAsciiLetterOrDigit(from[at]) ? char.ToLowerInvariant(from[at]) : '_';
    });

    /// <summary>A help text on one line.</summary>
    public static string Help(string text) => text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\n", " ", StringComparison.Ordinal);

    /// <summary>A label's value, cut to 100 characters.</summary>
    public static string Value(object? value)
    {
        var text = value as string ?? Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
        return text.Length <= LongestValue ? text : text[..LongestValue];
    }

    /// <summary>The labels between the braces, in their order, as far as they fit.</summary>
    public static ReadOnlySpan<char> Labels(Span<char> to, ReadOnlySpan<KeyValuePair<string, object?>> labels)
    {
        var length = 0;
        foreach (var (name, value) in labels)
        {
            var text = Value(value);
            // Every character may need a backslash.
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
