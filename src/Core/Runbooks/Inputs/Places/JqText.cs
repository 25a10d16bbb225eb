namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>Finds the strings of a jq program.</summary>
internal static class JqText
{
    /// <summary>Whether the position lies in a string and outside its interpolations.</summary>
    public static bool IsInString(string text, int position)
    {
        var inside = false;
        for (var i = 0; i < position; i++)
        {
            if (inside && text[i] == '\\')
            {
                // What \( interpolates is a program again; nobody needs a template in it.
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
