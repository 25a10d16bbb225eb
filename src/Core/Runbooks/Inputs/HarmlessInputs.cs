using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Inputs whose declaration allows no value that could become code anywhere: numbers, choices and patterns of letters, digits and a few signs. They
/// may stand where any other input is refused.
/// </summary>
internal static class HarmlessInputs
{
    /// <summary>What every refusal of a template in code adds.</summary>
    public const string Advice = "You can use an input here if it is restricted by a type, an enum or a pattern such as ^[A-Za-z0-9_.-]+$";

    private const string Signs = "_@%+:,./-";

    public static bool Contains(InputDeclaration input) =>
        input.Type is InputType.Integer or InputType.Number or InputType.Boolean
        || (!input.Enum.IsEmpty && input.Enum.All(v => v.All(IsHarmless)))
        || (input.Pattern is { } pattern && AllowsOnlyHarmless(pattern));

    /// <summary>The same for what a step finds: only what fits the pattern's first group, or all of it, is handed on.</summary>
    public static bool Contains(StepOutputRule output) => output.Pattern is { } pattern && AllowsOnlyHarmless(FirstGroup(pattern));

    private static string FirstGroup(string pattern)
    {
        for (var (i, inClass) = (0, false); i < pattern.Length; i++)
        {
            if (pattern[i] == '\\')
                i++;
            else if (pattern[i] is '[' or ']')
                inClass = pattern[i] == '[';
            else if (pattern[i] == '(' && !inClass && (i + 1 == pattern.Length || pattern[i + 1] != '?'))
                return pattern[(i + 1)..End(pattern, i + 1)];
        }

        return pattern;
    }

    private static int End(string pattern, int from)
    {
        for (var (i, depth, inClass) = (from, 1, false); i < pattern.Length; i++)
        {
            if (pattern[i] == '\\')
                i++;
            else if (pattern[i] is '[' or ']')
                inClass = pattern[i] == '[';
            else if (!inClass && pattern[i] is '(' or ')' && (depth += pattern[i] == '(' ? 1 : -1) == 0)
                return i;
        }

        return pattern.Length;
    }

    public static ImmutableHashSet<string> Of(IEnumerable<InputDeclaration> inputs) => [.. inputs.Where(Contains).Select(i => i.Name)];

    private static bool IsHarmless(char c) => char.IsAsciiLetterOrDigit(c) || Signs.Contains(c, StringComparison.Ordinal);

    /// <summary>Looks at every character that the expression can match; what it does not know counts as any character.</summary>
    private static bool AllowsOnlyHarmless(string pattern)
    {
        for (var i = 0; i < pattern.Length; i++)
        {
            var c = pattern[i];
            switch (c)
            {
                case '^' or '$' or '|' or ')' or '*' or '+' or '?':
                    break;
                case '(' when i + 1 < pattern.Length && pattern[i + 1] == '?':
                    if (i + 2 >= pattern.Length || pattern[i + 2] != ':')
                        return false;
                    i += 2;
                    break;
                case '(':
                    break;
                case '{' when pattern.IndexOf('}', i) is var end and > 0 && pattern[(i + 1)..end].All(d => char.IsAsciiDigit(d) || d == ','):
                    i = end;
                    break;
                case '[':
                    if (!IsHarmlessClass(pattern, ref i))
                        return false;
                    break;
                case '\\':
                    if (++i >= pattern.Length
                        || !(pattern[i] is 'd' or 'w' or 'A' or 'z' or 'Z' or 'b'
                        || (!char.IsAsciiLetterOrDigit(pattern[i]) && IsHarmless(pattern[i]))))
                        return false;
                    break;
                default:
                    if (c == '.' || !IsHarmless(c))
                        return false;
                    break;
            }
        }

        return true;
    }

    /// <summary>A class such as <c>[A-Za-z0-9_.-]</c>; every range must lie within letters or digits.</summary>
    private static bool IsHarmlessClass(string pattern, ref int index)
    {
        for (index++; index < pattern.Length && pattern[index] != ']'; index++)
        {
            var c = pattern[index];
            if (c == '\\')
            {
                if (++index >= pattern.Length
                    || !(pattern[index] is 'd' or 'w' || (!char.IsAsciiLetterOrDigit(pattern[index]) && IsHarmless(pattern[index]))))
                    return false;
            }
            else if (index + 2 < pattern.Length && pattern[index + 1] == '-' && pattern[index + 2] != ']')
            {
                if (!IsRange(c, pattern[index + 2]))
                    return false;
                index += 2;
            }
            else if (!IsHarmless(c))
            {
                return false;
            }
        }

        return true;
    }

    private static bool IsRange(char from, char to) =>
        (char.IsAsciiDigit(from) && char.IsAsciiDigit(to)) || (char.IsAsciiLetterLower(from) && char.IsAsciiLetterLower(to))
        || (char.IsAsciiLetterUpper(from) && char.IsAsciiLetterUpper(to));

    /// <summary>A number as its declaration takes it: without blanks around it, which would make words or lines of their own.</summary>
    public static bool IsNumber(string value) =>
        double.TryParse(value, NumberStyles.Float & ~NumberStyles.AllowLeadingWhite & ~NumberStyles.AllowTrailingWhite, CultureInfo.InvariantCulture,
            out var number)
        && double.IsFinite(number);
}
