using System.Text.RegularExpressions;

namespace Cavra.Actors.CommandAnalysis.Values;

/// <summary>Splits the content of <c>${...}</c> into its variable, subscript, operator and operand.</summary>
internal static class ShellParameterParser
{
    public static ShellExpansion Parse(ShellWord content, bool isQuoted)
    {
        var header = HeaderRegex.Match(content.Text);
        var operation = header.Groups["operator"].Value;
        if (!header.Success || (operation.Length == 0 && header.Length < content.Text.Length))
            return new ShellExpansion(0, isQuoted);
        var expansions = content.Source!.Expansions.Where(e => e.Offset >= header.Length).Select(e => e with { Offset = e.Offset - header.Length });
        return new ShellExpansion(0, isQuoted, header.Groups["name"].Value)
        {
            IsIndirect = content.Text[0] == '!',
            Subscript = header.Groups["subscript"] is { Success: true } subscript ? subscript.Value : null,
            HasComputedSubscript = content.Source.Expansions.Any(e => e.Offset < header.Length),
            Operator = operation,
            Operand = new ShellWord(content.Text[header.Length..]) { Source = new(0, 0) { Expansions = [.. expansions] } },
        };
    }

    private static BoundedRegex HeaderRegex => field ??= new(
        @"\A!?(?<name>[A-Za-z_][A-Za-z0-9_]*|[0-9]+|[@*])(\[(?<subscript>[^\]]*)\])?(?<operator>:?[-=+?]|##?|%%?|//?|,,|\^\^|:)?",
        RegexOptions.ExplicitCapture, limitMs: 2000);
}
