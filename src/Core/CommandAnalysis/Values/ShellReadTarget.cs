namespace Cavra.Actors.CommandAnalysis.Values;

/// <summary>A variable that <c>read</c> or <c>mapfile</c> sets, and the part of the input that it receives.</summary>
/// <param name="Index">The position among the variables that share one line, or null for an array.</param>
/// <param name="Count">The number of variables that share the line.</param>
internal sealed record ShellReadTarget(string Name, int? Index, int Count)
{
    /// <summary>Whether each line becomes one element, as with <c>mapfile</c>.</summary>
    public bool TakesLines { get; init; }

    /// <summary>Whether an option selects other text than the first line of standard input.</summary>
    public bool HasOtherSource { get; init; }

    /// <summary>Returns the variables that a call sets.</summary>
    public static List<ShellReadTarget> ParseCall(IReadOnlyList<ShellWord> words)
    {
        var isRead = words[0].Text == "read";
        var optionsWithValue = isRead ? "adinNptu" : "dnOsuCc";
        var values = new Dictionary<char, string>();
        var next = 1;
        while (next < words.Count && words[next].Text is ['-', _, ..] option)
        {
            next++;
            if (option.AsSpan().IndexOfAny(optionsWithValue) is var at and >= 0)
                values[option[at]] = at + 1 < option.Length ? option[(at + 1)..] : words.ElementAtOrDefault(next++).Text ?? "";
        }

        var names = words.Skip(next).Select(word => word.Dynamic ? "" : word.Text).ToList();
        // With an empty delimiter, `read` takes the whole input.
        var isOther = values.Any(pair => pair.Key is 'n' or 'N' or 'u' or 'O' or 's' || pair is { Key: 'd', Value.Length: > 0 });
        List<ShellReadTarget> targets = !isRead ? [new(names.FirstOrDefault("MAPFILE"), null, 1) { TakesLines = true }]
            : values.TryGetValue('a', out var array) ? [new(array, null, 1)]
            : [.. names.DefaultIfEmpty("REPLY").Select((name, index) => new ShellReadTarget(name, index, Math.Max(1, names.Count)))];
        return [.. targets.Where(target => target.Name.Length > 0).Select(target => target with { HasOtherSource = isOther })];
    }

    /// <summary>Returns the variable's elements.</summary>
    /// <param name="separators">The value of <c>IFS</c>.</param>
    public string[] SelectFrom(string input, string separators, ShellValueEvaluation evaluation)
    {
        var lines = input.Split('\n');
        if (TakesLines)
            return lines;
        // Depending on the delimiter, the record is the first line or the whole input.
        var record = evaluation.Choose(Math.Min(lines.Length, 2)) == 0 ? input : lines[0];
        if (separators.Length == 0)
            return Index is null or 0 ? [record] : ShellValueResolver.UnknownValue;
        char[] blanks = [.. separators.Where(c => c is ' ' or '\t' or '\n')];
        var fields = (blanks.Length == 0 ? record : record.Trim(blanks)).Split(
            separators.ToCharArray(), Index is null ? int.MaxValue : Count, blanks.Length > 0 ? StringSplitOptions.RemoveEmptyEntries : default);
        return Index is not { } index ? fields : index < fields.Length ? [fields[index]] : Count == 1 ? [""] : ShellValueResolver.UnknownValue;
    }
}
