using System.Buffers;
using Cavra.Actors.Redaction.Rules;
using Cavra.Actors.Redaction.Sql;

namespace Cavra.Actors.Redaction;

/// <summary>
/// A hard-coded secret in a text that is stored and visible to others. Only high-confidence matches are reported: private keys, well-known
/// token formats, and passwords in URLs, command arguments and variables.
/// </summary>
/// <param name="Line">The one-based line number.</param>
/// <param name="Column">The one-based column number.</param>
/// <param name="Kind">A description for display, such as <c>a private key</c>.</param>
public sealed record HardcodedSecretFinding(int Line, int Column, string Kind)
{
    // These rules are disabled because their matches are as often a placeholder, a name or a path as a secret.
    private static readonly string[] NoisyRuleIds =
        ["keyword", "authorization", "cookie", "jwt", "password_hash", "pgpass", SettingRedactionRules.Id];

    private static readonly RedactionRules Rules = RedactionRules.BuiltIn.ReplaceRules(HardcodedSecretRules.CreateRules(), NoisyRuleIds);

    // Accept the suppression comments of gitleaks and detect-secrets, because users of those tools have already marked such lines.
    private static readonly string[] SuppressionMarkers = ["gitleaks:allow", "pragma: allowlist secret"];

    private static readonly SearchValues<char> TemplateCharacters = SearchValues.Create("{}<>$*`");
    private static readonly string[] Placeholders = ["example", "xxxx", "changeme", "your", "0123456789", "1234567890"];
    private static readonly string[] NonSecretValues = ["password", "passwd", "pass", "secret", "token", "pw", "none", "null", "true", "false", "%s"];

    /// <summary>The remediation advice shown with every finding.</summary>
    public const string Advice = "Save it as a credential and list it under 'credentials'. Then rotate the secret, because anyone who can "
        + "read this text can see it. If it is not a secret, add 'gitleaks:allow' at the end of the line or on the line above";

    /// <summary>Finds the secrets in a text, at most one per line.</summary>
    public static IEnumerable<HardcodedSecretFinding> FindSecrets(string text)
    {
        using var redactor = new Redactor(Rules);
        var (lineNumber, lineStart, lineEnd, reportedLine) = (1, 0, text.IndexOf('\n', StringComparison.Ordinal), 0);
        var inSql = SqlPasswordFinder.Find(text, onlyCertain: true).Select(match => (match.Start, match.End));
        foreach (var (start, end) in redactor.FindSecretRanges(text).Concat(inSql).OrderBy(range => range.Start))
        {
            while (lineEnd >= 0 && lineEnd < start) (lineNumber, lineStart, lineEnd) = (lineNumber + 1, lineEnd + 1, text.IndexOf('\n', lineEnd + 1));
            if (reportedLine == lineNumber || IsPlaceholder(text, start, end)
                || HasSuppressionMarker(text, lineStart, lineEnd < 0 ? text.Length : lineEnd)) continue;
            reportedLine = lineNumber;
            yield return new(lineNumber, start - lineStart + 1, text.AsSpan(start).StartsWith("-----")
                ? "a private key"
                : "a token, key or password");
        }
    }

    /// <summary>A description of the finding and how to fix it.</summary>
    public string Message => $"Found {Kind}. {Advice}.";

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"line {Line}, column {Column}: {Message}");

    internal static bool HasSuppressionMarker(string text, int lineStart, int lineEnd)
    {
        var previousStart = lineStart == 0 ? 0 : text.LastIndexOf('\n', Math.Max(0, lineStart - 2)) + 1;
        return SuppressionMarkers.Any(word => text.AsSpan(previousStart..lineEnd).Contains(word, StringComparison.OrdinalIgnoreCase));
    }

    private static bool IsPlaceholder(string text, int start, int end)
    {
        // Ignore function calls, index expressions and paths.
        if (end < text.Length && text[end] is '(' or '[' || text[start] is '/') return true;
        // Trailing brackets and punctuation are not part of the value.
        var value = text[start..end].TrimEnd([.. "]}),.;"]);
        return value.Length < Redactor.MinSecretLength
            || !value.Any(char.IsLetterOrDigit)
            // Ignore uppercase placeholders in usage text, such as `--token VARIABLE`.
            || value.All(c => char.IsAsciiLetterUpper(c) || c == '_')
            || value.AsSpan().ContainsAny(TemplateCharacters)
            || NonSecretValues.Contains(value, StringComparer.OrdinalIgnoreCase)
            || Placeholders.Any(p => value.Contains(p, StringComparison.OrdinalIgnoreCase))
            || IsQuotedPemHeaderOnly(text, start);
    }

    /// <summary>Returns whether the match is only a quoted PEM header without a key, as in a search pattern.</summary>
    internal static bool IsQuotedPemHeaderOnly(string text, int start)
    {
        const string Dashes = "-----";
        if (!text.AsSpan(start).StartsWith(Dashes)) return false;
        var end = text.IndexOf(Dashes, start + Dashes.Length, StringComparison.Ordinal) + Dashes.Length;
        return end < text.Length && text[end] is '"' or '\'';
    }
}
