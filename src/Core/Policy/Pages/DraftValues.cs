using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Places;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Policy.Pages;

/// <summary>
/// Replaces incident-specific values in an investigation's commands with placeholders. A value is incident-specific if it came from the
/// alert, appeared in command output before anyone typed it, or was entered for a placeholder in the Markdown runbook.
/// </summary>
/// <param name="alert">The alert's values, by name.</param>
internal sealed partial class DraftValues(IReadOnlyDictionary<string, string> alert)
{
    private const int MostWords = 20_000;

    private readonly Dictionary<string, string> _names = alert.Where(a => a.Value.Length > 2)
        .GroupBy(a => a.Value, StringComparer.Ordinal)
        .ToDictionary(a => a.Key, a => a.First().Key, StringComparer.Ordinal);
    private readonly HashSet<string> _typed = new(StringComparer.Ordinal);
    private readonly HashSet<string> _printed = new(StringComparer.Ordinal);

    /// <summary>Records the words in a command's text and output.</summary>
    public void Saw(DoneCommand command)
    {
        _typed.UnionWith(Word().Matches(command.Text ?? "").Select(m => m.Value));
        foreach (var word in Word().Matches(command.Output).Select(m => m.Value))
        {
            if (_printed.Count < MostWords && !_typed.Contains(word))
                _printed.Add(word);
        }
    }

    /// <summary>
    /// Replaces the values in a command with placeholders. Returns the command unchanged if a value could be interpreted as code, such as
    /// in a <c>sed</c> pattern.
    /// </summary>
    public string Fill(string text)
    {
        var known = new Dictionary<string, string>(_names, StringComparer.Ordinal);
        var filled = WithGaps(text);
        if (filled == text || TakesValues(filled))
            return filled;
        _names.Clear();
        foreach (var (value, name) in known)
            _names[value] = name;
        // Mark the words as typed so that the command's rollback, which is processed next, also keeps them literal.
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
            // Never replace the program name or quoted text.
            var isProgram = isFirst || IsBehindPipe(text, word.Index);
            isFirst = false;
            if (isProgram || IsQuoted(text, word.Index))
                return word.Value;
            if (!_names.TryGetValue(word.Value, out var name) && IsValue(word.Value))
                _names[word.Value] = name = NewName(word.Value);
            return name is null ? word.Value : $"<{name}>";
        });
    }

    /// <summary>Returns whether a typed command equals a runbook command with its placeholders filled in.</summary>
    public static bool Fits(string written, string? typed) => Filled(written, typed ?? "") is not null;

    /// <summary>
    /// Records the placeholder name for each value in the typed command, so that later commands reuse the names. Returns the template.
    /// </summary>
    public string Take(string written, string typed)
    {
        foreach (var (name, value) in Filled(written, typed) ?? [])
            _names[value] = name;
        return written;
    }

    /// <summary>Returns the value entered for each placeholder, or null if the typed command does not match the template.</summary>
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

    // Skip ordinary words and short numbers, which often appear in output by chance.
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
