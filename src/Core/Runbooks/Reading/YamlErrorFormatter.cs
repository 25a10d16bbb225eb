using System.Buffers;
using YamlDotNet.Core;

namespace Cavra.Actors.Runbooks.Reading;

/// <summary>
/// Translates YAML scanner errors into messages that say where the error is and how to fix it. The scanner's own messages assume knowledge
/// of the YAML grammar.
/// </summary>
internal static class YamlErrorFormatter
{
    public const string NonBreakingSpaceMessage =
        "The line contains a non-breaking space, probably copied from a document or web page. Replace it with a regular space.";

    private static readonly SearchValues<char> TypographicQuotes = SearchValues.Create("\u2018\u2019\u201A\u201C\u201D\u201E\u00AB\u00BB");

    /// <summary>Returns the source position and a user-facing message for a scanner exception.</summary>
    /// <param name="scannerPosition">The scanner's current position, used if the exception has no position.</param>
    public static (SourcePosition Mark, string Message) DescribeException(string text, Exception error, SourcePosition scannerPosition)
    {
        var mark = error is YamlException { Start.Index: > 0 } yamlError ? ToSourcePosition(yamlError.Start) : scannerPosition;
        var lines = text.Split('\n');
        for (var i = mark.Line; i <= Math.Min(Math.Max(mark.Line, scannerPosition.Line), lines.Length); i++)
        {
            var indented = lines[i - 1];
            if (indented.AsSpan(0, indented.Length - indented.AsSpan().TrimStart().Length).IndexOf('\t') is var tab and >= 0)
                return (new SourcePosition(i, tab + 1), "The line is indented with a tab, which YAML does not allow. Use two spaces for each level.");
        }

        // Also search the preceding lines: a colon followed by a non-breaking space does not start a field, so the scanner fails several
        // lines later.
        for (var i = Math.Min(mark.Line, lines.Length); i > Math.Max(0, mark.Line - 4); i--)
        {
            if (lines[i - 1].IndexOf('\u00A0', StringComparison.Ordinal) is var space and >= 0)
                return (new SourcePosition(i, space + 1), NonBreakingSpaceMessage);
        }

        var line = mark.Line <= lines.Length ? lines[mark.Line - 1] : "";
        var next = mark.Column <= line.Length ? line[mark.Column - 1] : '\0';
        return (mark, BuildErrorMessage(error, next, line));
    }

    /// <summary>
    /// Returns an error message if an unquoted list item is enclosed in typographic quotes, which YAML treats as ordinary characters.
    /// Otherwise returns null.
    /// </summary>
    public static string? CheckTypographicQuotes(string item) =>
        item.Length > 1 && TypographicQuotes.Contains(item[0]) && TypographicQuotes.Contains(item[^1])
            ? $"{item[0]} and {item[^1]} are typographic quotes and would become part of the value. Use \"{item[1..^1]}\"." : null;

    public static SourcePosition ToSourcePosition(YamlDotNet.Core.Mark mark) => new((int)Math.Max(1, mark.Line), (int)Math.Max(1, mark.Column));

    private static string BuildErrorMessage(Exception error, char offendingChar, string line)
    {
        var message = error.Message;
        if (message.Contains("invalid mapping", StringComparison.Ordinal))
            return $"A colon followed by a space starts a new field. To include it in the value, add quotes: {FormatQuotedValue(line)}.";
        if (line.StartsWith("```", StringComparison.Ordinal))
            return "This line is a Markdown code fence. Remove the lines that contain ```.";
        if (message.Contains("cannot start any token", StringComparison.Ordinal))
            return $"An unquoted value cannot start with {offendingChar}. Put it in quotes: {FormatQuotedValue(line)}.";
        if (message.Contains("quoted scalar", StringComparison.Ordinal))
            return "The quote that opens here is not closed, or a line of the quoted value is indented less than the field name.";
        if (message.Contains("did not find expected", StringComparison.Ordinal))
            return "Unexpected content. Check that fields at the same level have the same indentation and that no text follows a closing quote.";
        if (error is not YamlException)
            return "An earlier bracket, brace or quote is not closed, or a backslash escape is invalid.";
        return $"Not valid YAML: {GetFirstLine(message)}";
    }

    /// <summary>Returns the line's value in double quotes, as a suggested fix.</summary>
    private static string FormatQuotedValue(string line)
    {
        var colon = line.IndexOf(": ", StringComparison.Ordinal);
        var value = (colon < 0 ? line : line[(colon + 2)..]).Trim().TrimEnd(',', ']', '}');
        var truncated = value.Length > 60 ? value[..60] + "..." : value;
        return "\"" + string.Concat(truncated.Select(c => char.IsControl(c) ? "?" : c is '"' or '\\' ? "\\" + c : c.ToString())) + "\"";
    }

    private static string GetFirstLine(string message)
    {
        var end = message.AsSpan().IndexOfAny('\r', '\n');
        return end < 0 ? message : message[..end];
    }
}
