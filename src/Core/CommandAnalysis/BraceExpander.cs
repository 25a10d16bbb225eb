using System.Text.RegularExpressions;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Expands braces in a word's source text, as bash does before any other expansion.</summary>
internal static class BraceExpander
{
    private const int MaxWords = 64;
    private const int MaxLength = 1024;

    /// <summary>Returns the resulting words with their quotes, or null if there are too many or the word has an unusual form.</summary>
    public static List<string>? Expand(string word)
    {
        if (word.Length > MaxLength)
            return null;
        var tokens = new Queue<string>(TokenRegex.Matches(word).Select(match => match.Value));
        if (tokens.Sum(token => token.Length) != word.Length)
            return null;
        return ExpandSequence(tokens, isInBraces: false);
    }

    private static List<string>? ExpandSequence(Queue<string> tokens, bool isInBraces)
    {
        List<string> words = [""];
        while (tokens.TryPeek(out var token) && !(isInBraces && token is "," or "}"))
        {
            var endings = tokens.Dequeue() switch
            {
                "{" => ExpandAlternatives(tokens),
                "}" => null,
                ['{', ..] => ExpandRange(token[1..^1].Split("..")),
                _ => [token],
            };
            if (endings is null || words.Count * endings.Count > MaxWords)
                return null;
            words = [.. words.SelectMany(start => endings.Select(ending => start + ending))];
        }

        return words;
    }

    private static List<string>? ExpandAlternatives(Queue<string> tokens)
    {
        var words = new List<string>();
        var hasComma = false;
        while (ExpandSequence(tokens, isInBraces: true) is { } alternative && tokens.TryDequeue(out var separator))
        {
            words.AddRange(alternative);
            if (separator == "}")
                return hasComma ? words : null;
            hasComma = true;
        }

        return null;
    }

    private static List<string> ExpandRange(string[] bounds)
    {
        if (char.IsAsciiLetter(bounds[0][0]))
            return [.. ListValues(bounds[0][0], bounds[1][0]).Select(letter => $"{(char)letter}")];
        var isPadded = bounds.Any(bound => bound is ['0', _, ..]);
        var width = isPadded ? bounds.Max(bound => bound.Length) : 0;
        var numbers = ListValues(int.Parse(bounds[0], CultureInfo.InvariantCulture), int.Parse(bounds[1], CultureInfo.InvariantCulture));
        return [.. numbers.Select(number => number.ToString(CultureInfo.InvariantCulture).PadLeft(width, '0'))];
    }

    // One value beyond the limit is enough for the caller to give up.
    private static IEnumerable<int> ListValues(int first, int last) =>
        Enumerable.Range(0, Math.Min(Math.Abs(last - first), MaxWords) + 1).Select(index => first + (index * Math.Sign(last - first)));

    // Joining these tokens in any order cannot start a comment, a quote or a substitution.
    private static BoundedRegex TokenRegex => field ??= new(
        """
        \G( \{([0-9]{1,9}\.\.[0-9]{1,9} | [a-z]\.\.[a-z] | [A-Z]\.\.[A-Z])\}
          | [{},] | [A-Za-z0-9_./:@%+=*?-]+ | \A~/ | \$[A-Za-z_] | \$\{\w+\} | '[^']*' | "([^"\\`$] | \$[A-Za-z_] | \$\{\w+\})*" )
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace, limitMs: 5000);
}
