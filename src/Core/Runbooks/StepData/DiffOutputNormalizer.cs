using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>
/// Removes the timestamps and random directory names that <c>diff</c> and <c>kubectl diff</c> print in their headers, so that identical
/// changes produce identical output.
/// </summary>
public static partial class DiffOutputNormalizer
{
    public static string RemoveVolatileParts(string text)
    {
        text = InputDirectoryRegex().Replace(text, "${name}");
        return !text.Contains("\n@@ ", StringComparison.Ordinal) ? text
            : HeaderLineRegex()
                .Replace(FileHeaderPairRegex.Replace(text, "${old}${new}"), line => TempDirectoryRegex.Replace(line.Value, "${name}"));
    }

    // Matches the temporary directory for a step's input files on a host. Any program may print this path.
    [GeneratedRegex(@"(?<name>/tmp/cavra)\.[A-Za-z0-9]{10}(?=/)", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex InputDirectoryRegex();

    // Matches the `---` and `+++` lines only as a pair before a hunk, because a removed line can also start with dashes and contain a
    // timestamp.
    private static BoundedRegex FileHeaderPairRegex => field ??= new(
        @"^(?<old>--- [^\n\t]*)\t[0-9]{4}-[^\n]*(?<new>\n\+\+\+ [^\n\t]*)\t[0-9]{4}-[^\n]*(?=\n@@ )",
        RegexOptions.Multiline, limitMs: 2000);

    [GeneratedRegex(@"^(?:diff|---|\+\+\+) [^\n]*", RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex HeaderLineRegex();

    // Matches the temporary directories of `kubectl diff` and the default names from `mktemp`.
    private static BoundedRegex TempDirectoryRegex => field ??= new(
        @"(?<name>/(?:LIVE|MERGED))-[0-9]+(?=/)|(?<name>/tmp)\.[A-Za-z0-9]{6,10}(?![^/\s])", limitMs: 2000);
}
