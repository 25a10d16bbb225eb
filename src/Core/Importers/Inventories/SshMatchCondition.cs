using System.IO.Enumeration;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>The criteria of a <c>Match</c> line. Those that depend on the client's machine, such as <c>exec</c>, cannot be evaluated.</summary>
internal sealed class SshMatchCondition
{
    private readonly List<(string Name, bool IsNegated, string Argument)> _criteria = [];

    public SshMatchCondition(List<string> words)
    {
        for (var i = 0; i < words.Count; i++)
        {
            var parts = words[i].Split('=', 2);
            var name = parts[0].TrimStart('!').ToLowerInvariant();
            var argument = name is "all" or "canonical" or "final" ? "" : parts.ElementAtOrDefault(1) ?? words.ElementAtOrDefault(++i) ?? "";
            _criteria.Add((name, parts[0].StartsWith('!'), argument));
        }
    }

    /// <summary>Whether ssh reads the configuration a second time, for the host's address.</summary>
    public bool RequestsFinalPass => _criteria.Exists(criterion => criterion.Name == "final");

    public static bool MatchesPatterns(IEnumerable<string> patterns, string name)
    {
        var isMatch = false;
        foreach (var pattern in patterns.Where(pattern => pattern.Length > 0))
        {
            if (pattern[0] != '!') isMatch |= MatchesPattern(pattern, name);
            else if (pattern.Length > 1 && MatchesPattern(pattern[1..], name)) return false;
        }

        return isMatch;
    }

    /// <summary>Returns whether the block can apply.</summary>
    /// <param name="user">The user that earlier blocks have set, or null if it is still the local one.</param>
    /// <param name="unknown">A criterion that could not be evaluated, or null if the block applies for certain.</param>
    public bool CanApply(string originalHost, string address, string? user, bool isFinalPass, out string? unknown)
    {
        unknown = null;
        foreach (var (name, isNegated, argument) in _criteria)
        {
            bool? isMet = name switch
            {
                "all" => true,
                "canonical" or "final" => isFinalPass,
                "host" => MatchesPatterns(argument.ToLowerInvariant().Split(','), address.ToLowerInvariant()),
                "originalhost" => MatchesPatterns(argument.ToLowerInvariant().Split(','), originalHost.ToLowerInvariant()),
                "user" when user is not null => MatchesPatterns(argument.Split(','), user),
                _ => null,
            };
            if (isMet == isNegated) return false;
            if (isMet is null) unknown ??= $"a `Match {HostSelector.SanitizeForMessage(name)}` block";
        }

        return true;
    }

    private static bool MatchesPattern(string pattern, string name) =>
        (name.StartsWith(pattern[0]) || pattern[0] is '*' or '?') && FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false);
}
