using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>
/// Removes the timestamps and random directory names that <c>diff</c> and <c>kubectl diff</c> print in their headers, so that identical
/// changes produce identical output.
/// </summary>
public static partial class ComparisonHeadings
{
    public static string WithoutTimes(string text)
    {
        text = InputFolder().Replace(text, "${name}");
        return !text.Contains("\n@@ ", StringComparison.Ordinal) ? text
            : Named().Replace(Heading().Replace(text, "${old}${new}"), line => Folder().Replace(line.Value, "${name}"));
    }

    // Matches the temporary directory for a step's input files on a host. Any program may print this path.
    [GeneratedRegex(@"(?<name>/tmp/cavra)\.[A-Za-z0-9]{10}(?=/)", RegexOptions.None, matchTimeoutMilliseconds: 2000)]
    private static partial Regex InputFolder();

    // Matches the `---` and `+++` lines only as a pair before a hunk, because a removed line can also start with dashes and contain a
    // timestamp.
    [GeneratedRegex(@"^(?<old>--- [^\n\t]*)\t[0-9]{4}-[^\n]*(?<new>\n\+\+\+ [^\n\t]*)\t[0-9]{4}-[^\n]*(?=\n@@ )",
        RegexOptions.Multiline, matchTimeoutMilliseconds: 2000)]
    private static partial Regex Heading();

    [GeneratedRegex(@"^(?:diff|---|\+\+\+) [^\n]*", RegexOptions.Multiline, matchTimeoutMilliseconds: 2000)]
    private static partial Regex Named();

    // Matches the temporary directories of `kubectl diff` and the default names from `mktemp`.
    [GeneratedRegex(@"(?<name>/(?:LIVE|MERGED))-[0-9]+(?=/)|(?<name>/tmp)\.[A-Za-z0-9]{6,10}(?![^/\s])", RegexOptions.None, 2000)]
    private static partial Regex Folder();
}
