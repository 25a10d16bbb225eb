using System.Buffers;

namespace Cavra.Actors.Redaction.Rules;

/// <summary>Tells tokens from the names that can be in the same place: after a well-known prefix, and before the <c>@</c> of a URL.</summary>
internal static class TokenRules
{
    private const int MinLength = 16;
    private const int MinHexLength = 20;
    private const int MinRunOfAnyShape = 32;

    private static readonly string[] PrefixedRuleIds =
        ["aws_access_key", "github_token", "gitlab_token", "slack_token", "google_key", "stripe_key", "api_token"];

    // In these URLs, the user part cannot authenticate.
    private static readonly string[] SchemesWithoutTokens = ["ssh://", "sftp://", "scp://", "abfs://", "abfss://", "wasb://", "wasbs://"];

    private static readonly SearchValues<byte> HexBytes = SearchValues.Create("0123456789abcdefABCDEF-"u8);

    private static readonly SearchValues<byte> TokenBytes =
        SearchValues.Create("0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_.~+=%"u8);

    /// <summary>Creates the rule for <c>https://TOKEN@host</c> and <c>https://TOKEN:x-oauth-basic@host</c>.</summary>
    internal static RedactionRule CreateUrlRule() => RedactionPatternParser.Parse("url_token", @"(?:://)([^\s/@""'<>?#,\\]+)") with
    {
        CheckContext = before => !EndsWithAny(before, SchemesWithoutTokens),
        CheckValue = IsUrlToken,
    };

    /// <summary>Splits a rule for a prefix in two. Inside a word, as in <c>disk_test_...</c>, the match must also look generated.</summary>
    internal static IEnumerable<RedactionRule> RestrictInsideWords(RedactionRule rule)
    {
        if (!PrefixedRuleIds.Contains(rule.Id) || rule.Parts.Length != 1 || !char.IsAsciiLetter((char)rule.Anchors[0][0]))
            return [rule];
        return
        [
            rule with { CheckContext = before => !IsInsideWord(rule, before) },
            rule with { CheckContext = before => IsInsideWord(rule, before), CheckValue = (value, _) => HasGeneratedBody(rule, value) },
        ];
    }

    private static bool IsUrlToken(ReadOnlySpan<byte> login, byte next)
    {
        var colon = login.IndexOf((byte)':');
        var user = colon < 0 ? login : login[..colon];

        // A long token is judged before its end arrives. No label of a host's name is that long.
        var isLogin = next == '@' || (login.Length >= RedactionRule.MaxCheckedValueLength && login.Count((byte)'.') <= 2);
        return isLogin && !user.ContainsAnyExcept(TokenBytes) && user.IndexOf("%40"u8) < 0 && LooksGenerated(user);
    }

    private static bool HasGeneratedBody(RedactionRule rule, ReadOnlySpan<byte> match)
    {
        foreach (var anchor in rule.Anchors)
            if (match.StartsWith(anchor))
                return match.Length - anchor.Length >= rule.Parts[0].Min && LooksGenerated(match[anchor.Length..]);
        return false;
    }

    private static bool IsInsideWord(RedactionRule rule, ReadOnlySpan<byte> text)
    {
        foreach (var anchor in rule.Anchors)
            if (text.EndsWith(anchor))
                return EndsWithWord(text[..^anchor.Length]);
        return false;
    }

    /// <summary>An escape such as <c>\n</c>, <c>%3D</c> or a color code is no word, and neither is an option such as <c>-p</c>.</summary>
    private static bool EndsWithWord(ReadOnlySpan<byte> text) => text switch
    {
        [.., (byte)'\\', _] or [.., (byte)'%', _, _] or [.., (byte)'\\', (byte)'u', _, _, _, _] or [.., (byte)' ', (byte)'-', _] => false,
        [.., (byte)'[' or (>= (byte)'0' and <= (byte)'9'), (byte)'m'] => false,
        [.., var letter, (byte)'-' or (byte)'_'] => char.IsAsciiLetter((char)letter),
        [.., var letter] => char.IsAsciiLetter((char)letter),
        _ => false,
    };

    /// <summary>A name consists of words and numbers, and generated text of much shorter pieces.</summary>
    private static bool LooksGenerated(ReadOnlySpan<byte> text)
    {
        if (text.Length < MinLength)
            return false;
        var pieces = CountPieces(text);
        var hasDigit = text.ContainsAnyInRange((byte)'0', (byte)'9');
        var hasMixedCase = text.ContainsAnyInRange((byte)'a', (byte)'z') && text.ContainsAnyInRange((byte)'A', (byte)'Z');
        if (hasDigit && text.Length >= MinHexLength && !text.ContainsAnyExcept(HexBytes))
            return true;
        if (hasDigit && RandomTextDetector.HasAlphanumericRun(text, MinRunOfAnyShape))
            return true;
        var hasLongRun = RandomTextDetector.HasAlphanumericRun(text, MinLength);
        if (!hasMixedCase)
            return hasLongRun && pieces * 5 > text.Length;
        var weight = hasLongRun ? 6 : 5;
        return pieces * weight > text.Length * 2;
    }

    /// <summary>Counts the numbers and the words. A word is in one case, or starts with a capital.</summary>
    private static int CountPieces(ReadOnlySpan<byte> text)
    {
        var count = 0;
        var previous = ' ';
        foreach (char current in text)
        {
            var continues = (char.IsAsciiDigit(current) && char.IsAsciiDigit(previous))
                || (char.IsAsciiLetterLower(current) && char.IsAsciiLetter(previous))
                || (char.IsAsciiLetterUpper(current) && char.IsAsciiLetterUpper(previous));
            if (char.IsAsciiLetterOrDigit(current) && !continues)
                count++;
            previous = current;
        }

        return count;
    }

    private static bool EndsWithAny(ReadOnlySpan<byte> text, string[] endings)
    {
        foreach (var ending in endings)
            if (text.Length >= ending.Length && Ascii.EqualsIgnoreCase(text[^ending.Length..], ending))
                return true;
        return false;
    }
}
