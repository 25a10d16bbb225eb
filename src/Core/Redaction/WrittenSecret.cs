using System.Buffers;
using Cavra.Actors.Redaction.Rules;

namespace Cavra.Actors.Redaction;

/// <summary>
/// A secret that somebody wrote into a text which others will read, and which is kept. Only what is hardly anything else counts: private keys,
/// tokens of a known shape, passwords in addresses and among the arguments and variables of commands.
/// </summary>
/// <param name="Line">From 1.</param>
/// <param name="Column">From 1.</param>
/// <param name="Kind">What it is, for people: <c>a private key</c>.</param>
public sealed record WrittenSecret(int Line, int Column, string Kind)
{
    // Words before names: a password behind a keyword is as often a placeholder, a name or a path.
    private static readonly string[] Doubtful = ["keyword", "authorization", "cookie", "jwt", "password_hash", "pgpass"];

    private static readonly RedactionRules Rules = RedactionRules.BuiltIn.With(WrittenRules.All(), Doubtful);

    // What gitleaks and detect-secrets take for the same word: whoever uses one of them has marked such lines already.
    private static readonly string[] Allowing = ["gitleaks:allow", "pragma: allowlist secret"];

    private static readonly SearchValues<char> Filled = SearchValues.Create("{}<>$*`");
    private static readonly string[] Placeholders = ["example", "xxxx", "changeme", "your", "0123456789", "1234567890"];
    private static readonly string[] NoPasswords = ["password", "passwd", "pass", "secret", "token", "pw", "none", "null", "true", "false", "%s"];

    /// <summary>What to do about it.</summary>
    public const string Advice = "Save it as a credential, list it under 'credentials', and rotate it, because anyone who can read this text has "
        + "seen it. If it is not a secret, add 'gitleaks:allow' at the end of the line or on the line above";

    /// <summary>Finds those of a text, one a line.</summary>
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

    /// <summary>What stands there, and what to do about it.</summary>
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
        // A call, or a path.
        if (end < text.Length && text[end] is '(' or '[' || text[start] is '/') return true;
        // What closes a list or a sentence behind it is none of it.
        var value = text[start..end].TrimEnd([.. "]}),.;"]);
        return value.Length < Redactor.ShortestSecret
            || !value.Any(char.IsLetterOrDigit)
            // As in a program's usage: --token VARIABLE.
            || value.All(c => char.IsAsciiLetterUpper(c) || c == '_')
            || value.AsSpan().ContainsAny(Filled)
            || NoPasswords.Contains(value, StringComparer.OrdinalIgnoreCase)
            || Placeholders.Any(p => value.Contains(p, StringComparison.OrdinalIgnoreCase))
            || IsHeadingAlone(text, start);
    }

    /// <summary>What somebody searches for, in quotes.</summary>
    internal static bool IsHeadingAlone(string text, int start)
    {
        const string Dashes = "-----";
        if (!text.AsSpan(start).StartsWith(Dashes)) return false;
        var end = text.IndexOf(Dashes, start + Dashes.Length, StringComparison.Ordinal) + Dashes.Length;
        return end < text.Length && text[end] is '"' or '\'';
    }
}
