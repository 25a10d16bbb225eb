using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// The folder in which the reader of a page stands. A terminal keeps it from one block to the next; steps begin anew, so each is given the way there.
/// </summary>
internal sealed partial class PageFolder
{
    /// <summary>By hosts: the condition under which the reader went there, and the way.</summary>
    private readonly Dictionary<string, (string When, ImmutableArray<string> Way)> _at = new(StringComparer.Ordinal);

    // Each block repeats it.
    private const int LongestWay = 4096;

    /// <summary>Whether the way to the folder on these hosts is longer than a path may be.</summary>
    public bool IsTooFar(string hosts) => _at.TryGetValue(hosts, out var known) && known.Way.Sum(w => w.Length) > LongestWay;

    /// <summary>A script that begins where the page has led its reader.</summary>
    public string From(string script, string hosts, string when)
    {
        if (IsTooFar(hosts) || !_at.TryGetValue(hosts, out var known) || !when.StartsWith(known.When, StringComparison.Ordinal)) return script;
        var first = script.TrimStart().Split('\n')[0];
        return Change().Match(first) is { Success: true } change && IsWhole(change) ? script : string.Join('\n', known.Way.Append(script));
    }

    /// <summary>Notes where a script leaves its reader.</summary>
    public void Follow(string script, string hosts, string when)
    {
        foreach (Match change in Change().Matches(script))
        {
            var goesOn = !IsWhole(change) && _at.ContainsKey(hosts) && when.StartsWith(_at[hosts].When, StringComparison.Ordinal);
            _at[hosts] = (when, [.. goesOn ? _at[hosts].Way : [], change.Groups["way"].Value]);
        }
    }

    /// <summary>It leads to the same folder from everywhere.</summary>
    private static bool IsWhole(Match change) => change.Groups["to"].Value.TrimStart('"', '\'') is "" or ['/' or '~', ..];

    [GeneratedRegex("""^(?<way>cd([ \t]+(?<to>"[^"\n]*"|'[^'\n]*'|[^\s;&|]+))?)[ \t]*(&&|;|#|$)""", RegexOptions.ExplicitCapture | RegexOptions.Multiline, 1000)]
    private static partial Regex Change();
}
