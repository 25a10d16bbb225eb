namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>
/// Skips <c>[...]</c> in a pattern, and refuses those whose end awk and sed programs do not agree about. A delimiter inside may stand: a program that
/// ends the pattern there finds an open bracket and refuses to run anything.
/// </summary>
internal static class BracketExpression
{
    /// <summary>Moves from the opening to the closing bracket.</summary>
    public static bool Skip(string text, ref int at)
    {
        var i = at + 1;
        if (i < text.Length && text[i] == '^')
            i++;
        if (i < text.Length && text[i] == ']')
            return false;
        for (; i < text.Length && text[i] != '\n'; i++)
        {
            if (text[i] == ']')
            {
                at = i;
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
