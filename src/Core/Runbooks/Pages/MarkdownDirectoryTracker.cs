using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Tracks the working directory across the code blocks of a Markdown runbook. A terminal keeps its directory between commands but each step
/// starts fresh, so earlier <c>cd</c> commands are prepended to each step.
/// </summary>
internal sealed partial class MarkdownDirectoryTracker
{
    /// <summary>For each set of hosts, the <c>cd</c> commands so far and the condition under which they ran.</summary>
    private readonly Dictionary<string, (string When, ImmutableArray<string> Way)> _directoryByHosts = new(StringComparer.Ordinal);

    // Limits the total length of the `cd` commands, because every later block repeats them.
    private const int MaxCdCommandsLength = 4096;

    /// <summary>Returns whether the accumulated <c>cd</c> commands for these hosts exceed the maximum path length.</summary>
    public bool IsPathTooLong(string hosts) =>
        _directoryByHosts.TryGetValue(hosts, out var known) && known.Way.Sum(w => w.Length) > MaxCdCommandsLength;

    /// <summary>Prepends the earlier <c>cd</c> commands to the script, unless it starts by changing to an absolute path.</summary>
    public string PrependDirectoryChanges(string script, string hosts, string when)
    {
        if (IsPathTooLong(hosts) || !_directoryByHosts.TryGetValue(hosts, out var known) || !when.StartsWith(known.When, StringComparison.Ordinal))
            return script;
        var first = script.TrimStart().Split('\n')[0];
        return CdCommandRegex().Match(first) is { Success: true } change && IsAbsoluteTarget(change)
            ? script
            : string.Join('\n', known.Way.Append(script));
    }

    /// <summary>Records the <c>cd</c> commands in a script for use by later blocks.</summary>
    public void TrackDirectoryChanges(string script, string hosts, string when)
    {
        foreach (Match change in CdCommandRegex().Matches(script))
        {
            var extendsPrevious = !IsAbsoluteTarget(change) && _directoryByHosts.ContainsKey(hosts)
                && when.StartsWith(_directoryByHosts[hosts].When, StringComparison.Ordinal);
            _directoryByHosts[hosts] = (when, [.. extendsPrevious ? _directoryByHosts[hosts].Way : [], change.Groups["way"].Value]);
        }
    }

    /// <summary>Returns whether the <c>cd</c> command's target is independent of the current directory.</summary>
    private static bool IsAbsoluteTarget(Match change) => change.Groups["to"].Value.TrimStart('"', '\'') is "" or ['/' or '~', ..];

    [GeneratedRegex("""^(?<way>cd([ \t]+(?<to>"[^"\n]*"|'[^'\n]*'|[^\s;&|]+))?)[ \t]*(&&|;|#|$)""",
        RegexOptions.ExplicitCapture | RegexOptions.Multiline, 1000)]
    private static partial Regex CdCommandRegex();
}
