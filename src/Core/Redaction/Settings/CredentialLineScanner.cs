using System.Text.RegularExpressions;

namespace Cavra.Actors.Redaction.Settings;

/// <summary>Masks every value that grep or diff attributes to a credential file. A recursive read can reach such a file without approval.</summary>
internal sealed partial class CredentialLineScanner(Action<long, long> mask) : LineScanner(mask)
{
    // A single space after the colon marks a message about the file. A hyphen marks a context line, but can also be part of a longer name.
    private static readonly Regex GrepPrefixRegex = new(
        $$"""
        ^([\w~^]+:)? {{CredentialFileNames.PathPattern}}
        ( :([0-9]+:(?!\ \S))? (?![0-9]{1,4}(:\ |$)|\ \S|/[a-z]+/) | -[0-9]+-(?![\w.-]*(:|$)) | -(?=[\w\ \#]+=|[\w+/]{60}) )
        """,
        SpanPatterns.Options,
        Regex.InfiniteMatchTimeout);

    private static readonly Regex DiffHeaderRegex = new(
        $"""^diff\ (.*\ )?"?{CredentialFileNames.PathPattern}"?$""", SpanPatterns.Options, Regex.InfiniteMatchTimeout);

    private long _inspectedLine = -1;

    protected override LineValue Inspect(ScannedLine line)
    {
        if (line.AnchorEnd == 0) return InspectDiffLine(line);
        if (line.AnchorEnd == MaxLookBehind || line.Position == _inspectedLine) return default;
        if (!line.IsPartial) _inspectedLine = line.Position;
        if (DiffHeaderRegex.IsMatch(line.Text)) ContinueSection(line);
        var prefixLength = GrepPrefixRegex.FindEnd(line.Text);
        return prefixLength == 0 ? default : FindValue(line.Text, prefixLength);
    }

    private LineValue InspectDiffLine(ScannedLine line)
    {
        var isMarkup = DiffMarkupRegex().IsMatch(line.Text);
        if (!isMarkup && line.Text is not ['<' or '>' or '+' or '-' or '!' or ' ', ..]) return default;
        ContinueSection(line);
        // Git repeats an earlier line of the file after a hunk's range.
        if (HunkRangeRegex().FindEnd(line.Text) is var rangeLength and > 0) return FindValue(line.Text, rangeLength);
        return isMarkup ? default : FindValue(line.Text, 1);
    }

    private static LineValue FindValue(ReadOnlySpan<char> line, int contentStart) =>
        new(contentStart + LabelRegex().FindEnd(line[contentStart..]), line.Length);

    [GeneratedRegex(@"^( [0-9,]+[acd][0-9,]+$ | ---$ | \*+$ | (---|\+\+\+|\*\*\*|@@+|\\|index|(new|old|deleted)\ (file|mode)|similarity|rename)\  )",
        SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex DiffMarkupRegex();

    [GeneratedRegex(@"^@@[@0-9,\ +-]+@@", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex HunkRangeRegex();

    // The name of a section or setting, or the login in .pgpass. The padding of a base64 line is no assignment.
    [GeneratedRegex("""
        ^[\ \t\#]*( \[[\w\ .-]+\]$ | [A-Z_]+=$ | [\w.*-]+:([0-9]+|\*):[\w*-]+:[\w*-]+:
                  | (export\ )?"?[A-Za-z_][\w.-]{0,63}"?[\ \t]*(=(?!=|$)|:\ )[\ \t]* )?
        """, SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex LabelRegex();
}
