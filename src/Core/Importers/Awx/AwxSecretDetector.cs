using System.Text.RegularExpressions;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// Detects secrets in an AWX export. AWX masks credentials and some survey answers, but not secrets in variables, URLs or descriptions.
/// </summary>
internal static class AwxSecretDetector
{
    private const string EncryptedMarker = "$encrypted$";

    /// <summary>Returns whether a variable's name or value suggests that it holds a secret.</summary>
    internal static bool IsLikelySecret(string name, string value) =>
        SecretFieldDetector.IsLikelySecret(name, value) || value.Contains(EncryptedMarker, StringComparison.Ordinal)
            || EmbeddedSecretRegex.IsMatch(value);

    /// <summary>Returns whether a value or any value nested in it may hold a secret.</summary>
    internal static bool IsLikelySecret(string name, RawNode value) => value switch
    {
        // Booleans and null are never secrets, as in `use_token: true`.
        RawScalar { IsPlain: true } text when AwxVariableParser.ToJson(text) is "true" or "false" or "null" => false,
        RawScalar text => IsLikelySecret(name, text.Text) || text.Tag.Contains("vault", StringComparison.Ordinal),
        RawList list => list.Items.Any(i => IsLikelySecret(name, i)),
        RawMap map => SecretFieldDetector.IsLikelySecret(name, "") || map.Fields.Any(f => IsLikelySecret(f.Name, f.Value)),
        _ => false,
    };

    /// <summary>Returns the free text unchanged, or null if it may contain a secret.</summary>
    internal static string? OmitIfSecret(string? text) =>
        text is null || text.Contains(EncryptedMarker, StringComparison.Ordinal) || SecretFieldDetector.IsLikelySecret("", text)
            || EmbeddedSecretRegex.IsMatch(text) ? null : text;

    /// <summary>Removes any password or token from a repository URL. An SSH username is not secret and is kept.</summary>
    internal static string RemoveUrlCredentials(string url)
    {
        url = url.Split('?', '#')[0];
        var start = url.IndexOf("://", StringComparison.Ordinal) is >= 0 and var scheme ? scheme + 3 : 0;
        var end = url.IndexOf('/', start);
        var atSignIndex = url.LastIndexOf('@', end < 0 ? url.Length - 1 : end);
        if (atSignIndex < start) return url;
        var isPlainUsername = !url.StartsWith("http", StringComparison.OrdinalIgnoreCase)
            && !url[start..atSignIndex].Contains(':', StringComparison.Ordinal);
        return isPlainUsername ? url : url[..start] + url[(atSignIndex + 1)..];
    }

    private static BoundedRegex EmbeddedSecretRegex => field ??= new(
        """
        ://[^/\s@]*:[^/\s@]+@                                                                  # a password in an address
        | (pass(word|wd|phrase)?|pwd|secret|token|api[_-]?key)["']?\s*(=|:)\s*\S               # what somebody wrote down
        | -----BEGIN | \$ANSIBLE_VAULT
        | \b(gh[pousr]_|github_pat_|glpat-|xox[abpr]-|sk-|AKIA|eyJ)[A-Za-z0-9_-]{12,}           # tokens by their form
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace, limitMs: 30_000);
}
