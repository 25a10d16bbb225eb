using System.Text.RegularExpressions;

namespace Cavra.Actors.Policy.Pages;

/// <summary>Formats text from users for a runbook draft, so that it cannot change the draft's structure.</summary>
internal static class DraftText
{
    /// <summary>Formats a YAML string on one line. It is valid in a block and in a flow collection.</summary>
    public static string FormatYaml(string value) =>
        PlainYamlRegex.IsMatch(value) ? value : $"'{value.ReplaceLineEndings(" ").Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>Formats a block quote, in which nothing becomes a step.</summary>
    public static string FormatQuote(string text) => $"\n> {text.Trim().ReplaceLineEndings("\n> ")}\n";

    public static string ToSingleLine(string text) =>
        string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).TrimStart('#', ' ');

    private static BoundedRegex PlainYamlRegex => field ??= new(
        @"\A(?!(true|false|null|yes|no|on|off|y|n)\z)[a-z_][a-z0-9_./=-]*\z", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);
}
