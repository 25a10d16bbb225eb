using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Finds the characters that wikis and word processors substitute for spaces, quotes and hyphens.</summary>
internal static class TypographyDetector
{
    /// <summary>Describes the first such character outside of comment lines, or returns null.</summary>
    public static string? FindCharacter(string script)
    {
        if (CharacterRegex.Matches(script).FirstOrDefault(m => m.Groups["character"].Success) is not { } match)
            return null;
        var character = match.Value[0];
        var name = char.GetUnicodeCategory(character) switch
        {
            UnicodeCategory.SpaceSeparator => character is '\u00A0' or '\u2007' or '\u202F' ? "a no-break space" : "a typographic space",
            UnicodeCategory.Format => "an invisible character",
            UnicodeCategory.DashPunctuation or UnicodeCategory.MathSymbol => "a typographic dash",
            _ => "a curly quote",
        };
        return string.Create(CultureInfo.InvariantCulture, $"{name} (U+{(int)character:X4})");
    }

    // An apostrophe inside a word and a dash between words are ordinary text.
    private static BoundedRegex CharacterRegex => field ??= new(
        @"^[ \t]*#.*|(?<character>[\u00A0\u2000-\u200B\u202F\u2060\u3000\uFEFF\u00AD\u2018\u201A\u201C-\u201E\u2010\u2011]|(?<!\w)\u2019|\u2019(?!\w)"
            + @"|(?<=\s)[\u2012-\u2014\u2212](?=[\w-]))", RegexOptions.ExplicitCapture | RegexOptions.Multiline);
}
