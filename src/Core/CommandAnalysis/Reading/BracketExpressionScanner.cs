namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>
/// Skips a <c>[...]</c> bracket expression in a regex, and rejects forms for which awk and sed implementations disagree on where it ends.
/// The pattern delimiter is allowed inside: an implementation that ends the pattern there sees an unclosed bracket and runs nothing.
/// </summary>
internal static class BracketExpressionScanner
{
    /// <summary>
    /// Advances the position from the opening bracket to the closing bracket. Returns false if the expression is unclosed or ambiguous.
    /// </summary>
    public static bool TrySkipExpression(string text, ref int position)
    {
        var i = position + 1;
        if (i < text.Length && text[i] == '^')
            i++;
        if (i < text.Length && text[i] == ']')
            return false;
        for (; i < text.Length && text[i] != '\n'; i++)
        {
            if (text[i] == ']')
            {
                position = i;
                return true;
            }

            var next = i + 1 < text.Length ? text[i + 1] : '\0';
            if (text[i] == '\\' && next is ']' or '[' or '\\' or '\0')
                return false;
            if (text[i] == '\\')
                i++;
            else if (text[i] == '[' && next is ':' or '.' or '=')
                i = text.IndexOf(next + "]", i + 2, StringComparison.Ordinal) is var end and >= 0 ? end + 1 : text.Length;
        }

        return false;
    }
}
