using System.Text.RegularExpressions;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>
/// Converts Ansible host patterns to Cavra selectors. Inventory groups map to the <c>group</c> label. A pattern does not distinguish hosts
/// from groups, so a word is assumed to be a host if it contains a dot or ends in a digit or <c>*</c>.
/// </summary>
internal static partial class AnsibleHostPatternConverter
{
    /// <summary>Converts a host pattern to a selector. Returns null if there is no equivalent selector.</summary>
    /// <param name="isKnownHost">
    /// Distinguishes hosts from groups when the inventory is known. Returns null for a name that is not in the inventory.
    /// </param>
    internal static string? ToSelector(string pattern, Func<string, bool?>? isKnownHost = null)
    {
        bool IsHost(string word) => isKnownHost?.Invoke(word) ?? LooksLikeHost(word);
        var parts = pattern.Split([',', ':'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var included = parts.Where(p => p[0] is not ('&' or '!')).ToList();
        var narrowing = parts.Where(p => p[0] is '&' or '!').ToList();
        if (included.Count == 0 || !included.Concat(narrowing.Select(n => n[1..])).All(p => HostOrGroupNameRegex().IsMatch(p))) return null;
        var names = included.Where(IsHost).ToList();
        var groups = included.Where(p => !IsHost(p)).ToList();
        if (included.Exists(p => p is "all" or "*")) (names, groups) = ([], []);
        else if (names.Count > 0 && groups.Count > 0) return null;
        if (names.Count > 0 && narrowing.Count == 0) return string.Join(", ", names);
        var terms = new List<string>();
        if (names.Count > 0) terms.Add($"name={string.Join('|', names)}");
        if (groups.Count > 0) terms.Add($"group={string.Join('|', groups)}");
        terms.AddRange(narrowing.Select(n => $"{(IsHost(n[1..]) ? "name" : "group")}{(n[0] == '!' ? "!=" : "=")}{n[1..]}"));
        return terms.Count == 0 ? "all" : string.Join(", ", terms);
    }

    /// <summary>Returns whether the pattern refers to the machine that runs Ansible.</summary>
    internal static bool IsLocalhost(string pattern) => pattern.Trim() is "localhost" or "127.0.0.1" or "::1";

    /// <summary>Returns the <c>hosts</c> value for a play or command, and records in the draft any pattern that cannot be converted.</summary>
    internal static string? ImportHostPattern(string pattern, int line, AnsibleVariableResolver variables, RunbookDraft draft)
    {
        if (IsLocalhost(pattern))
        {
            draft.ReportMissing(line, $"hosts: {pattern}",
                "the steps run in a sandbox on a worker; set 'connector: host' to run them on the worker's own machine");
            return null;
        }

        if (AnsibleVariableResolver.SimpleReferenceRegex.Match(pattern.Trim()) is { Success: true } variable)
        {
            var defaultSelector = variable.Groups["default"] is { Success: true, Value: var value } ? ToSelector(value) : null;
            if (variables.GetOrAddHostsInput(variable.Groups["name"].Value, defaultSelector, line) is { } input)
                return $"{{{{inputs.{input.Name}}}}}";
        }

        if (ToSelector(pattern) is { } selector)
            return selector;
        draft.AddOpenPoint(
            line,
            $"hosts: {pattern}",
            "set 'hosts' to host names (web-1, web-2) or labels (group=web, site=fra); until then, the operator selects hosts for each run"
        );
        return draft.GetOrAddHostsInput(line);
    }

    private static bool LooksLikeHost(string word) =>
        word.Contains('.', StringComparison.Ordinal) || char.IsAsciiDigit(word[^1]) || word.EndsWith('*');

    [GeneratedRegex(@"\A([A-Za-z0-9_][A-Za-z0-9_.-]*\*?|\*)\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex HostOrGroupNameRegex();
}
