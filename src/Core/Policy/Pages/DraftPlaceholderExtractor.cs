using System.Text.RegularExpressions;
using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Places;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Policy.Pages;

/// <summary>
/// Replaces incident-specific values in an investigation's commands with placeholders. A value is incident-specific if it came from the
/// alert, appeared in command output before anyone typed it, or was entered for a placeholder in the Markdown runbook.
/// </summary>
/// <param name="alertValues">The alert's values, by name.</param>
internal sealed class DraftPlaceholderExtractor(IReadOnlyDictionary<string, string> alertValues)
{
    private const int MaxPrintedWords = 20_000;

    // The regex engine rejects a pattern that is much longer.
    private const int MaxTemplateLength = 1500;

    private readonly Dictionary<string, string> _namesByValue = alertValues.Where(a => a.Value.Length > 2)
        .GroupBy(a => a.Value, StringComparer.Ordinal)
        .ToDictionary(a => a.Key, a => a.First().Key, StringComparer.Ordinal);
    private readonly HashSet<string> _typedWords = new(StringComparer.Ordinal);
    private readonly HashSet<string> _printedWords = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _namesByProcessId = new(StringComparer.Ordinal);

    /// <summary>The placeholders that are part of code, where only an integer input is safe.</summary>
    public SortedSet<string> IntegerInputs { get; } = new(StringComparer.Ordinal);

    /// <summary>Replaces process IDs wherever they came from, because on another day they belong to other processes.</summary>
    public string ReplaceProcessIds(string text, string shell)
    {
        var names = new List<string>();
        var replaced = ProcessIdFinder.ReplaceIds(text, id =>
        {
            if (!_namesByProcessId.TryGetValue(id, out var name))
                _namesByProcessId[id] = name = _namesByValue.GetValueOrDefault(id) ?? CreateUniqueName("pid");
            names.Add(name);
            return $"<{name}>";
        });
        if (names.Count > 0 && (shell == CommandBlock.SqlShell || !ArePlaceholdersSafe(replaced, shell)))
            IntegerInputs.UnionWith(names);
        return replaced;
    }

    /// <summary>Records the words in a command's text and output.</summary>
    public void RecordCommand(DraftCommand command)
    {
        _typedWords.UnionWith(WordRegex.Matches(command.Text ?? "").Select(m => m.Value));
        foreach (var word in WordRegex.Matches(command.Output).Select(m => m.Value))
        {
            if (_printedWords.Count < MaxPrintedWords && !_typedWords.Contains(word))
                _printedWords.Add(word);
        }
    }

    /// <summary>
    /// Replaces the values in a command with placeholders. Returns the command unchanged if a value could be interpreted as code, such as
    /// in a <c>sed</c> pattern.
    /// </summary>
    public string ParameterizeCommand(string text, string shell)
    {
        var savedNames = new Dictionary<string, string>(_namesByValue, StringComparer.Ordinal);
        var parameterized = InsertPlaceholders(text);
        if (parameterized == text || ArePlaceholdersSafe(parameterized, shell))
            return parameterized;
        _namesByValue.Clear();
        foreach (var (value, name) in savedNames)
            _namesByValue[value] = name;
        // Mark the words as typed so that the command's rollback, which is processed next, also keeps them literal.
        _typedWords.UnionWith(WordRegex.Matches(text).Select(m => m.Value));
        return text;
    }

    private static bool ArePlaceholdersSafe(string parameterized, string shell)
    {
        var text = MarkdownPlaceholderParser.Replace(parameterized, name => $"{{{{inputs.{name}}}}}");
        var command = MarkdownTerminalTracker.CreateCommand(text, shell == "bash" ? shell : "sh");
        return command.Shell
            ? ShellInputBinder.ValidateTemplates(command.Argv[0]) is null
            : TemplateQuotingAnalyzer.AnalyzeArguments(command.Argv, _ => false).TrueForAll(p => p.Problem is null);
    }

    private string InsertPlaceholders(string text)
    {
        var isFirst = true;
        return WordRegex.Replace(text, word =>
        {
            // Never replace the program name or quoted text.
            var isProgram = isFirst || IsAfterCommandSeparator(text, word.Index);
            isFirst = false;
            if (isProgram || IsQuoted(text, word.Index))
                return word.Value;
            var isProcessId = word.Length > 2 && _namesByProcessId.ContainsKey(word.Value);
            if (!_namesByValue.TryGetValue(word.Value, out var name) && (isProcessId || IsIncidentSpecificValue(word.Value)))
                _namesByValue[word.Value] = name = CreatePlaceholderName(word.Value);
            return name is null ? word.Value : $"<{name}>";
        });
    }

    /// <summary>Returns whether a typed command equals a runbook command with its placeholders filled in.</summary>
    public static bool MatchesTemplate(string template, string? typed) => ExtractPlaceholderValues(template, typed ?? "") is not null;

    /// <summary>
    /// Records the placeholder name for each value in the typed command, so that later commands reuse the names. Returns the template.
    /// </summary>
    public string ApplyTemplate(string template, string typed)
    {
        foreach (var (name, value) in ExtractPlaceholderValues(template, typed) ?? [])
            _namesByValue[value] = name;
        return template;
    }

    /// <summary>Returns the value entered for each placeholder, or null if the typed command does not match the template.</summary>
    private static Dictionary<string, string>? ExtractPlaceholderValues(string template, string typed)
    {
        if (template.Length > MaxTemplateLength)
            return template.Trim() == typed.Trim() ? [] : null;
        var (pattern, placeholders, position) = (new StringBuilder(@"\A"), MarkdownPlaceholderParser.FindBracketed(template).ToList(), 0);
        foreach (var (_, index, text) in placeholders)
        {
            pattern.Append(Regex.Escape(template[position..index])).Append(@"(\S+)");
            position = index + text.Length;
        }

        pattern.Append(Regex.Escape(template[position..].TrimEnd())).Append(@"\z");
        var match = Regex.Match(typed.Trim(), pattern.ToString(), RegexOptions.NonBacktracking);
        if (!match.Success)
            return null;
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (group, (name, _, _)) in match.Groups.Values.Skip(1).Zip(placeholders))
        {
            if (!values.TryAdd(name, group.Value) && values[name] != group.Value)
                return null;
        }

        return values;
    }

    // Skip ordinary words and short numbers, which often appear in output by chance.
    private bool IsIncidentSpecificValue(string word) =>
        word.Length > 2 && word[0] != '-' && _printedWords.Contains(word) && !_typedWords.Contains(word)
        && word.Any(c => char.IsAsciiDigit(c) || c is '/' or '-' or '.');

    private string CreatePlaceholderName(string value)
    {
        var name = value.All(char.IsAsciiDigit) ? "number" : value.Contains('/', StringComparison.Ordinal) ? "path" : "name";
        return _namesByProcessId.GetValueOrDefault(value) ?? CreateUniqueName(name);
    }

    private string CreateUniqueName(string name)
    {
        for (var number = 2; _namesByValue.ContainsValue(name) || _namesByProcessId.ContainsValue(name); number++)
            name = name.TrimEnd("0123456789".ToCharArray()) + number.ToString(CultureInfo.InvariantCulture);
        return name;
    }

    private static bool IsAfterCommandSeparator(string text, int index) =>
        text[..index].TrimEnd(' ', '\t') is { Length: > 0 } before && before[^1] is '|' or ';' or '&' or '(' or '\n';

    private static bool IsQuoted(string text, int index) =>
        text[..index].Count(c => c == '\'') % 2 == 1 || text[..index].Count(c => c == '"') % 2 == 1;

    private static BoundedRegex WordRegex => field ??= new(@"(?<![\w./:@%+=-])[\w./:@%+-]+(?![\w./:@%+=-])");
}
