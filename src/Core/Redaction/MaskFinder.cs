using System.Text.RegularExpressions;
using Cavra.Actors.Redaction.Rules;

namespace Cavra.Actors.Redaction;

/// <summary>Tells the masks in copied output from ordinary asterisks, such as those of banners, comments and cron schedules.</summary>
public static partial class MaskFinder
{
    // Long enough for every rule that recognizes a secret by its context.
    internal const string SampleSecret = "qZwkRvTbNpLmHsGdJfYcXaQeUiOzWkVr";

    private static readonly Lazy<RedactionRules> SettingRules = new(() => new([.. SettingRedactionRules.CreateRules()]));

    /// <summary>Returns whether a part of an output in which something was masked may contain a mask.</summary>
    public static bool MayContainMask(string text) => MaskRegex().IsMatch(RemoveBanners(text));

    /// <summary>Returns the one-based number of a line in which a mask stands in place of a value, or null.</summary>
    public static int? FindMaskedLine(string command, RedactionRules rules)
    {
        if (!MaskRegex().IsMatch(command))
            return null;
        var text = RemoveBanners(command);
        if (MaskedValueRegex().Match(text) is { Success: true } value)
            return GetLineNumber(text, value.Index);
        var filled = MaskRegex().Replace(text, SampleSecret);
        using var settings = new Redactor(SettingRules.Value);
        foreach (var (start, end) in CommandSecretFinding.FindSecretRanges(filled, rules).Concat(settings.FindSecretRanges(filled)))
        {
            if (filled.AsSpan(start..end).Contains(SampleSecret, StringComparison.Ordinal))
                return GetLineNumber(filled, start);
        }

        return null;
    }

    private static string RemoveBanners(string text) => BannerRegex().Replace(text, "");

    private static int GetLineNumber(string text, int index) => text.AsSpan(0, index).Count('\n') + 1;

    [GeneratedRegex(@"(?<!\*)\*{3}(?!\*)", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex MaskRegex();

    [GeneratedRegex(
        """\*{3}(?<=(^[ \t#/;-]{0,16}|['"])\*{3}) [^*=\n]{1,200} \*{3}""", RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex BannerRegex();

    // Tokens, hashes and private keys are masked for their format, so no rule matches the text that is left around them.
    [GeneratedRegex(
        """
        \*{3}(
            # The whole value of a setting, unless its name suggests decoration.
            (?<=\w["']?[ \t]{0,32}[=:][ \t]{0,32}["']?\*{3})
            (?<!(\bsep|separator|delimiter|banner|border|\bstars|rating|prefix|suffix|marker|mask|placeholder|pattern|prompt)\W{1,16})
            (?=["':,;]|\\[rn]|[ \t\r]*$)
            # A private key next to a certificate, in a YAML block, in an element, or as a whole here-document.
          | (?<=(-----|:[ ]\|-?|key>)\r?\n[ ]{0,32}\*{3})\r?$
          | (?<=^\*{3})\r?\n-----BEGIN
          | (?<=<<[ ]?['"]?(?<end>\w{1,32})['"]?\n\*{3})\n\k<end>$
        )
        """,
        RegexOptions.Multiline | RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex MaskedValueRegex();
}
