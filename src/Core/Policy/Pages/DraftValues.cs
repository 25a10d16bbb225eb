using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Places;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Policy.Pages;

/// <summary>
/// Which words of a night's commands are values of that night: what the alert brought, what an earlier command printed before anybody had typed it,
/// and what a person wrote into a gap of the page.
/// </summary>
/// <param name="alert">What the alert brought, by name.</param>
internal sealed partial class DraftValues(IReadOnlyDictionary<string, string> alert)
{
    private const int MostWords = 20_000;

    private readonly Dictionary<string, string> _names = alert.Where(a => a.Value.Length > 2)
        .GroupBy(a => a.Value, StringComparer.Ordinal)
        .ToDictionary(a => a.Key, a => a.First().Key, StringComparer.Ordinal);
    private readonly HashSet<string> _typed = new(StringComparer.Ordinal);
    private readonly HashSet<string> _printed = new(StringComparer.Ordinal);

    /// <summary>Notes what a command typed and printed.</summary>
    public void Saw(DoneCommand command)
    {
        _typed.UnionWith(Word().Matches(command.Text ?? "").Select(m => m.Value));
        foreach (var word in Word().Matches(command.Output).Select(m => m.Value))
        {
            if (_printed.Count < MostWords && !_typed.Contains(word))
                _printed.Add(word);
        }
    }

    /// <summary>A command with its values as gaps; as it was typed where one of them could become code, as in the pattern of sed.</summary>
    public string Fill(string text)
    {
        var known = new Dictionary<string, string>(_names, StringComparer.Ordinal);
        var filled = WithGaps(text);
        if (filled == text || TakesValues(filled))
            return filled;
        _names.Clear();
        foreach (var (value, name) in known)
            _names[value] = name;
        // Its rollback, which comes next, has the same words.
        _typed.UnionWith(Word().Matches(text).Select(m => m.Value));
        return text;
    }

    private static bool TakesValues(string filled)
    {
        var text = filled;
        foreach (var (index, length, name) in PageValues.GapsIn(filled).Reverse())
            text = $"{text[..index]}{{{{inputs.{name}}}}}{text[(index + length)..]}";
        var (words, script) = AdHocRunbook.Typed(text);
        return words is { } argv ? InputPlaces.OfArguments(argv, _ => false).TrueForAll(p => p.Problem is null) : ShellInputs.Problem(script) is null;
    }

    private string WithGaps(string text)
    {
        var isFirst = true;
        return Word().Replace(text, word =>
        {
            // The program itself is none, nor what stands in quotes.
            var isProgram = isFirst || IsBehindPipe(text, word.Index);
            isFirst = false;
            if (isProgram || IsQuoted(text, word.Index))
                return word.Value;
            if (!_names.TryGetValue(word.Value, out var name) && IsValue(word.Value))
                _names[word.Value] = name = NewName(word.Value);
            return name is null ? word.Value : $"<{name}>";
        });
    }

    /// <summary>Whether a command is one of the page with its gaps filled in.</summary>
    public static bool Fits(string written, string? typed) => Filled(written, typed ?? "") is not null;

    /// <summary>The command as the page has it; what stood in its gaps has their names from here on.</summary>
    public string Take(string written, string typed)
    {
        foreach (var (name, value) in Filled(written, typed) ?? [])
            _names[value] = name;
        return written;
    }

    /// <summary>What was written into the gaps; null when it is another command.</summary>
    private static Dictionary<string, string>? Filled(string written, string typed)
    {
        var (pattern, gaps, at) = (new StringBuilder(@"\A"), PageValues.GapsIn(written), 0);
        foreach (var (index, length, _) in gaps)
        {
            pattern.Append(Regex.Escape(written[at..index])).Append(@"(\S+)");
            at = index + length;
        }

        pattern.Append(Regex.Escape(written[at..].TrimEnd())).Append(@"\z");
        var match = Regex.Match(typed.Trim(), pattern.ToString(), RegexOptions.NonBacktracking);
        if (!match.Success)
            return null;
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (group, (_, _, name)) in match.Groups.Values.Skip(1).Zip(gaps))
        {
            if (!values.TryAdd(name, group.Value) && values[name] != group.Value)
                return null;
        }

        return values;
    }

    // Words of the language and numbers below ten stand in many outputs by chance.
    private bool IsValue(string word) => word.Length > 2 && word[0] != '-' && _printed.Contains(word) && !_typed.Contains(word)
        && word.Any(c => char.IsAsciiDigit(c) || c is '/' or '-' or '.');

    private string NewName(string value)
    {
        var name = value.All(char.IsAsciiDigit) ? "number" : value.Contains('/', StringComparison.Ordinal) ? "path" : "name";
        for (var number = 2; _names.ContainsValue(name); number++)
            name = name.TrimEnd("0123456789".ToCharArray()) + number.ToString(CultureInfo.InvariantCulture);
        return name;
    }

    private static bool IsBehindPipe(string text, int at) =>
        text[..at].TrimEnd(' ', '\t') is { Length: > 0 } before && before[^1] is '|' or ';' or '&' or '(' or '\n';

    private static bool IsQuoted(string text, int at) => text[..at].Count(c => c == '\'') % 2 == 1 || text[..at].Count(c => c == '"') % 2 == 1;

    [GeneratedRegex(@"(?<![\w./:@%+=-])[\w./:@%+-]+(?![\w./:@%+=-])", RegexOptions.None, 1000)]
    private static partial Regex Word();
}
