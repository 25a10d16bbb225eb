using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Tracks the working directory across the code blocks of a Markdown runbook. A terminal keeps its directory between commands but each step
/// starts fresh, so earlier <c>cd</c> commands are prepended to each step.
/// </summary>
internal sealed partial class MarkdownDirectoryTracker
{
    /// <summary>Each change of directory: its hosts, the condition under which it runs, and the <c>cd</c> commands that lead there.</summary>
    private readonly List<(string Hosts, string When, ImmutableArray<string> Way)> _changes = [];

    // Limits the total length of the `cd` commands, because every later block repeats them.
    private const int MaxCdCommandsLength = 4096;

    /// <summary>Returns whether the accumulated <c>cd</c> commands for these hosts exceed the maximum path length.</summary>
    public bool IsPathTooLong(string hosts) =>
        _changes.FindLast(c => c.Hosts == hosts) is { Hosts: not null } last && last.Way.Sum(w => w.Length) > MaxCdCommandsLength;

    /// <summary>Returns whether the script's directory depends on a <c>cd</c> command that may or may not have run.</summary>
    public bool IsDirectoryConditional(string script, string hosts, string when) =>
        !StartsInAbsoluteDirectory(script)
        && _changes.FindLast(c => c.Hosts == hosts && !AreExclusive(c.When, when)) is { Hosts: not null } last
        && !when.StartsWith(last.When, StringComparison.Ordinal);

    /// <summary>Prepends the earlier <c>cd</c> commands to the script, unless it starts by changing to an absolute path.</summary>
    public string PrependDirectoryChanges(string script, string hosts, string when) =>
        IsPathTooLong(hosts) || StartsInAbsoluteDirectory(script) ? script : string.Join('\n', GetCdCommands(hosts, when).Append(script));

    /// <summary>Records the <c>cd</c> commands in a script for use by later blocks.</summary>
    public void TrackDirectoryChanges(string script, string hosts, string when)
    {
        var changes = CdCommandRegex().Matches(script).ToList();
        if (changes.Count == 0 || IsPathTooLong(hosts))
            return;
        var absolute = changes.FindLastIndex(IsAbsoluteTarget);
        _changes.Add((hosts, when,
            [.. absolute < 0 ? GetCdCommands(hosts, when) : [], .. changes.Skip(absolute).Select(change => change.Groups["way"].Value)]));
    }

    private ImmutableArray<string> GetCdCommands(string hosts, string when) =>
        _changes.FindLast(c => c.Hosts == hosts && when.StartsWith(c.When, StringComparison.Ordinal)) is { Hosts: not null } last ? last.Way : [];

    private static bool StartsInAbsoluteDirectory(string script) =>
        CdCommandRegex().Match(script.TrimStart().Split('\n')[0]) is { Success: true } change && IsAbsoluteTarget(change);

    /// <summary>Returns whether two conditions require different answers to the same question.</summary>
    private static bool AreExclusive(string first, string second) =>
        first.Split(" && ").Zip(second.Split(" && ")).Any(t => t.First != t.Second && t.First.Split(" == ")[0] == t.Second.Split(" == ")[0]);

    /// <summary>Returns whether the <c>cd</c> command's target is independent of the current directory.</summary>
    private static bool IsAbsoluteTarget(Match change) => change.Groups["to"].Value.TrimStart('"', '\'') is "" or ['/' or '~', ..];

    [GeneratedRegex("""^(?<way>cd([ \t]+(?<to>"[^"\n]*"|'[^'\n]*'|[^\s;&|]+))?)[ \t]*(&&|;|#|$)""",
        RegexOptions.ExplicitCapture | RegexOptions.Multiline, 1000)]
    private static partial Regex CdCommandRegex();
}
