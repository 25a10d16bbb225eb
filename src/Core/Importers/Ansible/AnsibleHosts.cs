using System.Text.RegularExpressions;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>
/// Converts Ansible host patterns to Cavra selectors. Inventory groups map to the <c>group</c> label. A pattern does not distinguish hosts
/// from groups, so a word is assumed to be a host if it contains a dot or ends in a digit or <c>*</c>.
/// </summary>
internal static partial class AnsibleHosts
{
    /// <summary>Converts a host pattern to a selector. Returns null if there is no equivalent selector.</summary>
    /// <param name="isKnownHost">
    /// Distinguishes hosts from groups when the inventory is known. Returns null for a name that is not in the inventory.
    /// </param>
    internal static string? Selector(string pattern, Func<string, bool?>? isKnownHost = null)
    {
        bool IsHost(string word) => isKnownHost?.Invoke(word) ?? LooksLikeHost(word);
        var parts = pattern.Split([',', ':'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var wanted = parts.Where(p => p[0] is not ('&' or '!')).ToList();
        var narrowing = parts.Where(p => p[0] is '&' or '!').ToList();
        if (wanted.Count == 0 || !wanted.Concat(narrowing.Select(n => n[1..])).All(p => Word().IsMatch(p))) return null;
        var names = wanted.Where(IsHost).ToList();
        var groups = wanted.Where(p => !IsHost(p)).ToList();
        if (wanted.Exists(p => p is "all" or "*")) (names, groups) = ([], []);
        else if (names.Count > 0 && groups.Count > 0) return null;
        if (names.Count > 0 && narrowing.Count == 0) return string.Join(", ", names);
        var terms = new List<string>();
        if (names.Count > 0) terms.Add($"name={string.Join('|', names)}");
        if (groups.Count > 0) terms.Add($"group={string.Join('|', groups)}");
        terms.AddRange(narrowing.Select(n => $"{(IsHost(n[1..]) ? "name" : "group")}{(n[0] == '!' ? "!=" : "=")}{n[1..]}"));
        return terms.Count == 0 ? "all" : string.Join(", ", terms);
    }

    /// <summary>Returns whether the pattern refers to the machine that runs Ansible.</summary>
    internal static bool IsLocal(string pattern) => pattern.Trim() is "localhost" or "127.0.0.1" or "::1";

    /// <summary>Returns the <c>hosts</c> value for a play or command, and records in the draft any pattern that cannot be converted.</summary>
    internal static string? Read(string pattern, int line, AnsibleVariables variables, RunbookDraft draft)
    {
        if (IsLocal(pattern))
        {
            draft.Miss(line, $"hosts: {pattern}",
                "the steps run in a sandbox on a worker; set 'connector: host' to run them on the worker's own machine");
            return null;
        }

        if (AnsibleVariables.Simple().Match(pattern.Trim()) is { Success: true } variable)
        {
            var given = variable.Groups["default"] is { Success: true, Value: var value } ? Selector(value) : null;
            if (variables.HostsInput(variable.Groups["name"].Value, given, line) is { } input) return $"{{{{inputs.{input.Name}}}}}";
        }

        if (Selector(pattern) is { } selector)
            return selector;
        draft.Open(
            line,
            $"hosts: {pattern}",
            "set 'hosts' to host names (web-1, web-2) or labels (group=web, site=fra); until then, the operator selects hosts for each run"
        );
        return draft.HostsInput(line);
    }

    private static bool LooksLikeHost(string word) =>
        word.Contains('.', StringComparison.Ordinal) || char.IsAsciiDigit(word[^1]) || word.EndsWith('*');

    [GeneratedRegex(@"\A([A-Za-z0-9_][A-Za-z0-9_.-]*\*?|\*)\z", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex Word();
}
