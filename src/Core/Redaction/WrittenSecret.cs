using System.Buffers;
using Cavra.Actors.Redaction.Rules;

namespace Cavra.Actors.Redaction;

/// <summary>
/// A hard-coded secret in a text that is stored and visible to others. Only high-confidence matches are reported: private keys, well-known
/// token formats, and passwords in URLs, command arguments and variables.
/// </summary>
/// <param name="Line">The one-based line number.</param>
/// <param name="Column">The one-based column number.</param>
/// <param name="Kind">A description for display, such as <c>a private key</c>.</param>
public sealed record WrittenSecret(int Line, int Column, string Kind)
{
    // These rules are disabled because their matches are as often a placeholder, a name or a path as a secret.
    private static readonly string[] Doubtful = ["keyword", "authorization", "cookie", "jwt", "password_hash", "pgpass"];

    private static readonly RedactionRules Rules = RedactionRules.BuiltIn.With(WrittenRules.All(), Doubtful);

    // Accept the suppression comments of gitleaks and detect-secrets, because users of those tools have already marked such lines.
    private static readonly string[] Allowing = ["gitleaks:allow", "pragma: allowlist secret"];

    private static readonly SearchValues<char> Filled = SearchValues.Create("{}<>$*`");
    private static readonly string[] Placeholders = ["example", "xxxx", "changeme", "your", "0123456789", "1234567890"];
    private static readonly string[] NoPasswords = ["password", "passwd", "pass", "secret", "token", "pw", "none", "null", "true", "false", "%s"];

    /// <summary>The remediation advice shown with every finding.</summary>
    public const string Advice = "Save it as a credential, list it under 'credentials', and rotate it, because anyone who can read this text has "
        + "seen it. If it is not a secret, add 'gitleaks:allow' at the end of the line or on the line above";

    /// <summary>Finds the secrets in a text, at most one per line.</summary>
    public static IEnumerable<WrittenSecret> Find(string text)
    {
        using var redactor = new Redactor(Rules);
        var (number, line, next, told) = (1, 0, text.IndexOf('\n', StringComparison.Ordinal), 0);
        foreach (var (start, end) in redactor.Find(text))
        {
            while (next >= 0 && next < start) (number, line, next) = (number + 1, next + 1, text.IndexOf('\n', next + 1));
            if (told == number || IsPlaceholder(text, start, end) || IsAllowed(text, line, next < 0 ? text.Length : next)) continue;
            told = number;
            yield return new(number, start - line + 1, text.AsSpan(start).StartsWith("-----") ? "a private key" : "a token, key or password");
        }
    }

    /// <summary>A description of the finding and how to fix it.</summary>
    public string Message => $"Found {Kind}. {Advice}.";

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"line {Line}, column {Column}: {Message}");

    internal static bool IsAllowed(string text, int from, int to)
    {
        var before = from == 0 ? 0 : text.LastIndexOf('\n', Math.Max(0, from - 2)) + 1;
        return Allowing.Any(word => text.AsSpan(before..to).Contains(word, StringComparison.OrdinalIgnoreCase));
    }

    private static bool IsPlaceholder(string text, int start, int end)
    {
        // Ignore function calls, index expressions and paths.
        if (end < text.Length && text[end] is '(' or '[' || text[start] is '/') return true;
        // Trailing brackets and punctuation are not part of the value.
        var value = text[start..end].TrimEnd([.. "]}),.;"]);
        return value.Length < Redactor.ShortestSecret
            || !value.Any(char.IsLetterOrDigit)
            // Ignore uppercase placeholders in usage text, such as `--token VARIABLE`.
            || value.All(c => char.IsAsciiLetterUpper(c) || c == '_')
            || value.AsSpan().ContainsAny(Filled)
            || NoPasswords.Contains(value, StringComparer.OrdinalIgnoreCase)
            || Placeholders.Any(p => value.Contains(p, StringComparison.OrdinalIgnoreCase))
            || IsHeadingAlone(text, start);
    }

    /// <summary>Returns whether the match is only a quoted PEM header without a key, as in a search pattern.</summary>
    internal static bool IsHeadingAlone(string text, int start)
    {
        const string Dashes = "-----";
        if (!text.AsSpan(start).StartsWith(Dashes)) return false;
        var end = text.IndexOf(Dashes, start + Dashes.Length, StringComparison.Ordinal) + Dashes.Length;
        return end < text.Length && text[end] is '"' or '\'';
    }
}
