using System.Text.RegularExpressions;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// An export may hold secrets: AWX hides those of credentials and of some questions, but not what people wrote into variables, addresses and
/// descriptions.
/// </summary>
internal static partial class AwxSecrets
{
    private const string Hidden = "$encrypted$";

    /// <summary>Whether a variable may hold a secret, by its name or its value.</summary>
    internal static bool IsLikely(string name, string value) =>
        SecretNames.IsLikely(name, value) || value.Contains(Hidden, StringComparison.Ordinal) || InText().IsMatch(value);

    /// <summary>Whether one may stand anywhere in a value.</summary>
    internal static bool IsLikely(string name, RawNode value) => value switch
    {
        // use_token: true
        RawScalar { IsPlain: true } text when AwxVariables.Json(text) is "true" or "false" or "null" => false,
        RawScalar text => IsLikely(name, text.Text) || text.Tag.Contains("vault", StringComparison.Ordinal),
        RawList list => list.Items.Any(i => IsLikely(name, i)),
        RawMap map => SecretNames.IsLikely(name, "") || map.Fields.Any(f => IsLikely(f.Name, f.Value)),
        _ => false,
    };

    /// <summary>A text for people; null when a secret may stand in it.</summary>
    internal static string? Prose(string? text) =>
        text is null || text.Contains(Hidden, StringComparison.Ordinal) || SecretNames.IsLikely("", text) || InText().IsMatch(text) ? null : text;

    /// <summary>The address of a repository without password and token. With ssh an account is no secret.</summary>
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
