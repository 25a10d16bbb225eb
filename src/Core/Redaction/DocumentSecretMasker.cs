using Cavra.Actors.Redaction.Rules;

namespace Cavra.Actors.Redaction;

/// <summary>
/// Masks the literal secrets in a document that contains shell commands. Variables, substitutions and placeholders are left unchanged,
/// because masking <c>--password "$PASSWORD"</c> would hide nothing and break the command.
/// </summary>
public static class DocumentSecretMasker
{
    private const int MaxElementLength = 4096;

    private static readonly string[] ElementNames = ["password", "passwd", "secret"];

    public static string MaskSecrets(string document, RedactionRules rules)
    {
        var bytes = Encoding.UTF8.GetBytes(document);
        // Decode as Latin-1, one character per byte, so that the byte offsets of the matches are valid string indexes.
        var text = Encoding.Latin1.GetString(bytes);
        using var redactor = new Redactor(rules);
        using var stream = redactor.OpenDetectionStream();
        var (masked, position) = (new StringBuilder(), 0);
        foreach (var match in stream.FindRuleMatches(bytes).Where(m => IsLiteralSecret(text, m)).OrderBy(m => m.Start))
        {
            if (match.Start >= position)
                masked.Append(text, position, match.Start - position).Append("***");
            position = Math.Max(position, match.End);
        }

        return position == 0 ? document : Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(masked.Append(text.AsSpan(position)).ToString()));
    }

    private static bool IsLiteralSecret(string text, RedactionRuleMatch match)
    {
        var value = text.AsSpan(match.Start, Math.Min(text.Length - match.Start, 120));
        value = value.StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase) ? value["Bearer ".Length..] : value;
        var isPlaceholder = value is ['<', var first, .. var rest] && char.IsAsciiLetter(first) && rest.IndexOfAny('>', '\n') is >= 0 and var end
            && rest[end] == '>';
        return !isPlaceholder && !FollowsPlaceholder(text, match) && !SecretFalsePositiveFilter.IsFalsePositive(text, match);
    }

    // The rule for XML elements also matches the rest of the line after a `<password>` placeholder, which has no closing tag.
    private static bool FollowsPlaceholder(string text, RedactionRuleMatch match) =>
        Array.Find(ElementNames, n => text.AsSpan(0, match.Start).EndsWith($"<{n}>", StringComparison.OrdinalIgnoreCase)) is { } name
        && !char.IsAsciiLetterOrDigit(text[match.Start])
        && !text.AsSpan(match.Start..Math.Min(text.Length, match.End + MaxElementLength)).Contains($"</{name}", StringComparison.OrdinalIgnoreCase);
}
