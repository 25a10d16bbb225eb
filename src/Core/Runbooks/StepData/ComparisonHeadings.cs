using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>
/// The headings that <c>diff</c> and <c>kubectl diff</c> write above a change name the time, and folders with other numbers, at each run. Nothing
/// else differs when the same would change.
/// </summary>
public static partial class ComparisonHeadings
{
    /// <summary>The text without these times and numbers.</summary>
    public static string WithoutTimes(string text)
    {
        text = InputFolder().Replace(text, "${name}");
        return !text.Contains("\n@@ ", StringComparison.Ordinal) ? text
            : Named().Replace(Heading().Replace(text, "${old}${new}"), line => Folder().Replace(line.Value, "${name}"));
    }

    // The folder for a step's input files on a host. Any program may print it.
    [GeneratedRegex(@"(?<name>/tmp/cavra)\.[A-Za-z0-9]{10}(?=/)", RegexOptions.None, matchTimeoutMilliseconds: 2000)]
    private static partial Regex InputFolder();

    // Only both lines together, above a hunk: a removed line of a file may begin with two dashes and hold a time of its own.
    [GeneratedRegex(@"^(?<old>--- [^\n\t]*)\t[0-9]{4}-[^\n]*(?<new>\n\+\+\+ [^\n\t]*)\t[0-9]{4}-[^\n]*(?=\n@@ )",
        RegexOptions.Multiline, matchTimeoutMilliseconds: 2000)]
    private static partial Regex Heading();

    [GeneratedRegex(@"^(?:diff|---|\+\+\+) [^\n]*", RegexOptions.Multiline, matchTimeoutMilliseconds: 2000)]
    private static partial Regex Named();

    // The folders of kubectl diff, and the default names of mktemp.
    [GeneratedRegex(@"(?<name>/(?:LIVE|MERGED))-[0-9]+(?=/)|(?<name>/tmp)\.[A-Za-z0-9]{6,10}(?![^/\s])", RegexOptions.None, 2000)]
    private static partial Regex Folder();
}
