using System.Buffers;
using YamlDotNet.Core;

namespace Cavra.Actors.Runbooks.Reading;

/// <summary>
/// Translates YAML scanner errors into messages that say where the error is and how to fix it. The scanner's own messages assume knowledge
/// of the YAML grammar.
/// </summary>
internal static class YamlProblem
{
    public const string NonBreakingSpace =
        "The line contains a non-breaking space, probably copied from a document or web page. Replace it with a regular space.";

    private static readonly SearchValues<char> Typographic = SearchValues.Create("\u2018\u2019\u201A\u201C\u201D\u201E\u00AB\u00BB");

    /// <summary>Returns the source position and a user-facing message for a scanner exception.</summary>
    /// <param name="reached">The scanner's current position, used if the exception has no position.</param>
    public static (Mark Mark, string Message) Of(string text, Exception error, Mark reached)
    {
        var mark = error is YamlException { Start.Index: > 0 } placed ? At(placed.Start) : reached;
        var lines = text.Split('\n');
        for (var i = mark.Line; i <= Math.Min(Math.Max(mark.Line, reached.Line), lines.Length); i++)
        {
            var indented = lines[i - 1];
            if (indented.AsSpan(0, indented.Length - indented.AsSpan().TrimStart().Length).IndexOf('\t') is var tab and >= 0)
                return (new Mark(i, tab + 1), "The line is indented with a tab, which YAML does not allow. Use two spaces for each level.");
        }

        // Also search the preceding lines: a colon followed by a non-breaking space does not start a field, so the scanner fails several
        // lines later.
        for (var i = Math.Min(mark.Line, lines.Length); i > Math.Max(0, mark.Line - 4); i--)
        {
            if (lines[i - 1].IndexOf('\u00A0', StringComparison.Ordinal) is var space and >= 0)
                return (new Mark(i, space + 1), NonBreakingSpace);
        }

        var line = mark.Line <= lines.Length ? lines[mark.Line - 1] : "";
        var next = mark.Column <= line.Length ? line[mark.Column - 1] : '\0';
        return (mark, Advice(error, next, line));
    }

    /// <summary>
    /// Returns an error message if an unquoted list item is enclosed in typographic quotes, which YAML treats as ordinary characters.
    /// Otherwise returns null.
    /// </summary>
    public static string? OfWord(string word) =>
        word.Length > 1 && Typographic.Contains(word[0]) && Typographic.Contains(word[^1])
            ? $"{word[0]} and {word[^1]} are typographic quotes and would become part of the value. Use \"{word[1..^1]}\"." : null;

    public static Mark At(YamlDotNet.Core.Mark mark) => new((int)Math.Max(1, mark.Line), (int)Math.Max(1, mark.Column));

    private static string Advice(Exception error, char next, string line)
    {
        var message = error.Message;
        if (message.Contains("invalid mapping", StringComparison.Ordinal))
            return $"A colon followed by a space starts a new field. To include it in the value, add quotes: {Quoted(line)}.";
        if (line.StartsWith("```", StringComparison.Ordinal))
            return "This line is a Markdown code fence. Remove the lines that contain ```.";
        if (message.Contains("cannot start any token", StringComparison.Ordinal))
            return $"An unquoted value cannot start with {next}. Put it in quotes: {Quoted(line)}.";
        if (message.Contains("quoted scalar", StringComparison.Ordinal))
            return "The quote that opens here is not closed, or a line of the value is indented less than its field.";
        if (message.Contains("did not find expected", StringComparison.Ordinal))
            return "Unexpected content. Check that fields at the same level have the same indentation and that no text follows a closing quote.";
        if (error is not YamlException)
            return "An earlier [, { or quote is not closed, or a backslash escape is invalid.";
        return $"Not valid YAML: {FirstLine(message)}";
    }

    /// <summary>Returns the line's value in double quotes, as a suggested fix.</summary>
    private static string Quoted(string line)
    {
        var colon = line.IndexOf(": ", StringComparison.Ordinal);
        var value = (colon < 0 ? line : line[(colon + 2)..]).Trim().TrimEnd(',', ']', '}');
        var shown = value.Length > 60 ? value[..60] + "..." : value;
        return "\"" + string.Concat(shown.Select(c => char.IsControl(c) ? "?" : c is '"' or '\\' ? "\\" + c : c.ToString())) + "\"";
    }

    private static string FirstLine(string message)
    {
        var end = message.AsSpan().IndexOfAny('\r', '\n');
        return end < 0 ? message : message[..end];
    }
}
