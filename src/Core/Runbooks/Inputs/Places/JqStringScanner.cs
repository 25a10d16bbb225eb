namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>Locates string literals in a jq program.</summary>
internal static class JqStringScanner
{
    /// <summary>Returns whether the position is inside a string literal and outside any interpolation.</summary>
    public static bool IsInString(string text, int position)
    {
        var inside = false;
        for (var i = 0; i < position; i++)
        {
            if (inside && text[i] == '\\')
            {
                // `\(` starts an interpolation, which is jq code. Templates are not supported from that point on.
                if (i + 1 < text.Length && text[i + 1] == '(')
                    return false;
                i++;
                if (i == position)
                    return false;
            }
            else if (text[i] == '"')
            {
                inside = !inside;
            }
            else if (!inside && text[i] == '#')
            {
                return false;
            }
        }

        return inside;
    }
}
