using System.Text.RegularExpressions;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// Detects secrets in an AWX export. AWX masks credentials and some survey answers, but not secrets in variables, URLs or descriptions.
/// </summary>
internal static partial class AwxSecrets
{
    private const string Hidden = "$encrypted$";

    /// <summary>Returns whether a variable's name or value suggests that it holds a secret.</summary>
    internal static bool IsLikely(string name, string value) =>
        SecretNames.IsLikely(name, value) || value.Contains(Hidden, StringComparison.Ordinal) || InText().IsMatch(value);

    /// <summary>Returns whether a value or any value nested in it may hold a secret.</summary>
    internal static bool IsLikely(string name, RawNode value) => value switch
    {
        // Booleans and null are never secrets, as in `use_token: true`.
        RawScalar { IsPlain: true } text when AwxVariables.Json(text) is "true" or "false" or "null" => false,
        RawScalar text => IsLikely(name, text.Text) || text.Tag.Contains("vault", StringComparison.Ordinal),
        RawList list => list.Items.Any(i => IsLikely(name, i)),
        RawMap map => SecretNames.IsLikely(name, "") || map.Fields.Any(f => IsLikely(f.Name, f.Value)),
        _ => false,
    };

    /// <summary>Returns the free text unchanged, or null if it may contain a secret.</summary>
    internal static string? Prose(string? text) =>
        text is null || text.Contains(Hidden, StringComparison.Ordinal) || SecretNames.IsLikely("", text) || InText().IsMatch(text) ? null : text;

    /// <summary>Removes any password or token from a repository URL. An SSH username is not secret and is kept.</summary>
    internal static string Address(string address)
    {
        address = address.Split('?', '#')[0];
        var start = address.IndexOf("://", StringComparison.Ordinal) is >= 0 and var scheme ? scheme + 3 : 0;
        var end = address.IndexOf('/', start);
        var account = address.LastIndexOf('@', end < 0 ? address.Length - 1 : end);
        if (account < start) return address;
        var isPublic = !address.StartsWith("http", StringComparison.OrdinalIgnoreCase)
            && !address[start..account].Contains(':', StringComparison.Ordinal);
        return isPublic ? address : address[..start] + address[(account + 1)..];
    }

    [GeneratedRegex("""
        ://[^/\s@]*:[^/\s@]+@                                                                  # a password in an address
        | (pass(word|wd|phrase)?|pwd|secret|token|api[_-]?key)["']?\s*(=|:)\s*\S               # what somebody wrote down
        | -----BEGIN | \$ANSIBLE_VAULT
        | \b(gh[pousr]_|github_pat_|glpat-|xox[abpr]-|sk-|AKIA|eyJ)[A-Za-z0-9_-]{12,}           # tokens by their form
        """, RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex InText();
}
