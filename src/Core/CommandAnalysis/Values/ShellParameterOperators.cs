using System.IO.Enumeration;
using static Cavra.Actors.CommandAnalysis.Values.ShellValueResolver;

namespace Cavra.Actors.CommandAnalysis.Values;

/// <summary>Applies the operator of a parameter expansion, such as <c>${name:-default}</c> or <c>${name%/}</c>, to known values.</summary>
internal static class ShellParameterOperators
{
    /// <param name="value">The selected elements. Empty if the variable is unset.</param>
    /// <param name="isList">Whether the expansion selects all elements.</param>
    public static string[] Apply(ShellExpansion expansion, string[] value, bool isList, Func<string> getOperand, ShellValueEvaluation evaluation)
    {
        var operation = expansion.Operator;
        if (operation.Length == 0)
            return value;
        if (operation[^1] is '-' or '=' or '+' or '?')
        {
            // An empty default, as in `${name:-}`, only keeps `set -u` from stopping the script.
            var hasDefault = operation[^1] == '+' || (operation[^1] != '?' && expansion.Operand is not { Text: "", Source.Expansions: [] });
            var isMissing = value.Length == 0 || (operation[0] == ':' && value is [""])
                || (value is [[UnknownPart]] && hasDefault && evaluation.ChooseMissing(yieldsWordIfSet: operation[^1] == '+'));
            return operation[^1] switch
            {
                '+' => isMissing ? [] : [getOperand()],
                '?' => isMissing ? UnknownValue : value,
                _ => isMissing ? [getOperand()] : value,
            };
        }

        var operand = getOperand();
        if (operand.Contains(UnknownPart, StringComparison.Ordinal) || operand.Contains('[', StringComparison.Ordinal))
            return UnknownValue;
        if (operation == ":" && isList)
            return ParseRange(operand, value.Length, skipped: expansion.Subscript is null ? 1 : 0) is { } range && value is not [[UnknownPart]]
                ? value[range]
                : UnknownValue;
        return Array.ConvertAll(value, text => text.Contains(UnknownPart, StringComparison.Ordinal)
            ? UnknownValue[0]
            : Transform(text, operation, operand, evaluation) ?? UnknownValue[0]);
    }

    private static string? Transform(string text, string operation, string operand, ShellValueEvaluation evaluation) => operation switch
    {
        "#" or "##" or "%" or "%%" => Trim(text, operation, operand, evaluation),
        "/" or "//" => Replace(text, operand.Split('/', 2), isGlobal: operation == "//", evaluation),
        ",," when operand.Length == 0 => text.ToLowerInvariant(),
        "^^" when operand.Length == 0 => text.ToUpperInvariant(),
        ":" when ParseRange(operand, text.Length, skipped: 0) is { } range => text[range],
        _ => null,
    };

    private static string Trim(string text, string operation, string pattern, ShellValueEvaluation evaluation)
    {
        for (var i = 0; i <= text.Length; i++)
        {
            var length = operation.Length == 1 ? i : text.Length - i;
            evaluation.Spend(1 + (length * (pattern.Length / 8 + 1) / 8));
            var part = operation[0] == '#' ? text.AsSpan(0, length) : text.AsSpan(text.Length - length);
            if (part.IsEmpty ? !pattern.AsSpan().ContainsAnyExcept('*') : FileSystemName.MatchesSimpleExpression(pattern, part, ignoreCase: false))
                return operation[0] == '#' ? text[length..] : text[..^length];
        }

        return text;
    }

    private static string? Replace(string text, string[] parts, bool isGlobal, ShellValueEvaluation evaluation)
    {
        var (search, replacement) = (parts[0], parts.ElementAtOrDefault(1) ?? "");
        if (search is "" or ['#' or '%', ..] || search.AsSpan().ContainsAny('*', '?'))
            return null;
        var pieces = text.Split(search, isGlobal ? int.MaxValue : 2);
        evaluation.Spend((int)Math.Min(int.MaxValue, (long)pieces.Length * replacement.Length));
        return string.Join(replacement, pieces);
    }

    /// <summary>Parses <c>offset</c> or <c>offset:length</c>. Returns null for arithmetic and negative numbers.</summary>
    /// <param name="skipped">The offset of the first element, which is 1 for positional parameters.</param>
    private static Range? ParseRange(string operand, int count, int skipped)
    {
        var numbers = Array.ConvertAll(operand.Split(':', 2),
            part => int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1);
        if (numbers[0] < skipped || numbers[^1] < 0)
            return null;
        var start = Math.Min(numbers[0] - skipped, count);
        return start..(numbers.Length == 1 ? count : start + Math.Min(numbers[1], count - start));
    }
}
