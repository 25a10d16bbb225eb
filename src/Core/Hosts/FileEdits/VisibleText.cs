using System.Text.RegularExpressions;

namespace Cavra.Actors.Hosts.FileEdits;

/// <summary>Spells out the characters that an approver could not see, and the braces that a plan would take for one of its templates.</summary>
internal static partial class VisibleText
{
    private const char ReturnSymbol = '\u240D';

    public static string Escape(string text) => SpecialRegex
        .Replace(text, match => FormattableString.Invariant($"<U+{(int)match.Value[0]:X4}>"))
        .Replace('\r', ReturnSymbol);

    public static string Unescape(string text) => EscapeRegex().Replace(
        text.Replace(ReturnSymbol, '\r'), match => char.ConvertFromUtf32(Convert.ToInt32(match.Groups["code"].Value, 16)));

    private static BoundedRegex SpecialRegex => field ??= new(
        @"[\p{Cc}\p{Cf}\p{Z}\u240D-[\t\n\r ]]|<(?=U\+)|(?<=\{)\{(?= *(inputs|values|steps|host)\.)", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"<U\+(?<code>[0-9A-CEF][0-9A-F]{3})>", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex EscapeRegex();
}
