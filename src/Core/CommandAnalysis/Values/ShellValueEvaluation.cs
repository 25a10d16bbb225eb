using static Cavra.Actors.CommandAnalysis.Values.ShellValueResolver;

namespace Cavra.Actors.CommandAnalysis.Values;

/// <summary>
/// Expands words for one combination of choices, such as the branch that set a variable or the round of a loop. Each definition is
/// evaluated once, so variables that derive from the same loop variable stay consistent.
/// </summary>
/// <param name="choices">The choices to repeat. Further choices take the first alternative and are appended.</param>
internal sealed class ShellValueEvaluation(ShellValueResolver resolver, List<(int Taken, int Count)> choices)
{
    private const int MaxDepth = 200;
    private const int WorkPerWord = 16;
    private const int MaxIndependentDefaults = 3;

    private readonly Dictionary<ShellDefinition, string[]> _results = [];
    private readonly HashSet<ShellDefinition> _inProgress = [];
    private readonly Dictionary<(string Name, ShellDefinition? Previous, int Count), int> _picks = [];
    private readonly Dictionary<string, int> _referencePicks = new(StringComparer.Ordinal);
    private readonly HashSet<string> _followedReferences = new(StringComparer.Ordinal);

    // The keys under which each value of an array was stored. A computed key is empty.
    private readonly Dictionary<(string Name, string Value), HashSet<string>> _keys = [];
    private int _nextChoice;
    private int _depth;
    private int _defaults;
    private int? _sharedDefaultChoice;

    public int Choose(int count)
    {
        if (count <= 1)
            return 0;
        if (_nextChoice == choices.Count)
            choices.Add((0, count));
        return choices[_nextChoice++].Taken;
    }

    /// <summary>
    /// Chooses whether an unknown variable in <c>${name:-word}</c> or <c>${name:+word}</c> is missing. After the first few, one choice covers
    /// the rest: all are set, all are missing, or all yield their word. Other mixtures only replace known text with unknown text.
    /// </summary>
    public bool ChooseMissing(bool yieldsWordIfSet) => ++_defaults <= MaxIndependentDefaults
        ? Choose(2) == 1
        : (_sharedDefaultChoice ??= Choose(3)) switch { 0 => false, 1 => true, _ => !yieldsWordIfSet };

    /// <summary>Expands words into arguments. A word about which nothing more is known is returned unchanged.</summary>
    public List<ShellWord> ExpandWords(IEnumerable<ShellWord> words, ShellSite site)
    {
        var expanded = new List<ShellWord>();
        foreach (var word in words)
        {
            var fields = word.Source is { Expansions.Count: > 0 } ? ExpandFields(word, site) : [word];
            expanded.AddRange(fields is [{ Dynamic: true } only] && only.Text == word.Text ? [word] : fields);
            resolver.Budget.Spend(WorkPerWord + word.Text.Length);
        }

        return expanded;
    }

    /// <summary>Returns the elements of a variable: one for a plain value, and none if it is unset.</summary>
    public string[] GetValue(string name, ShellSite site)
    {
        var reference = ShellDefinition.ReferencePrefix + name;
        var writers = resolver.Definitions.ListReferencesTo(name);
        var count = 1 + writers.Count + (resolver.Definitions.ListAll(reference).Any() ? 1 : 0);
        if (count == 1)
            return GetAssignedValue(name, site);
        if (!_referencePicks.TryGetValue(name, out var pick))
            _referencePicks[name] = pick = Choose(count);
        if (pick <= writers.Count || !_followedReferences.Add(name))
            return GetAssignedValue(pick > 0 && pick <= writers.Count ? writers[pick - 1] : name, site);
        var value = GetAssignedValue(reference, site) is [{ Length: > 0 } target] ? GetValue(target, site) : UnknownValue;
        _followedReferences.Remove(name);
        return value;
    }

    /// <summary>Returns a value that was assigned under this very name, without following references.</summary>
    private string[] GetAssignedValue(string name, ShellSite site)
    {
        var reaching = resolver.Definitions.Find(name, site);
        resolver.Budget.Spend(WorkPerWord + reaching.Items.Count);
        // A value that grows in each round of a loop has no end, so each of its assignments is applied at most once, in written order.
        var isGrowing = _inProgress.Any(d => d.Name == name);
        var candidates = reaching.Items
            .Where(d => !_inProgress.Contains(d) && !(isGrowing && d.Site.Position > site.Position && d.IsSelfReferential)).ToList();
        var inherited = reaching.MayBeInherited ? resolver.GetInheritedValues(name) : candidates.Count == 0 ? [UnknownValue] : [];
        // References with no assignment between them see the same value.
        var key = (name, candidates.FindLast(d => d.Site.Position < site.Position), candidates.Count + inherited.Count);
        if (!_picks.TryGetValue(key, out var pick))
            _picks[key] = pick = Choose(candidates.Count + inherited.Count);
        var value = pick < candidates.Count ? Evaluate(candidates[pick]) : inherited[pick - candidates.Count];
        // An empty value that the script goes on to replace only declares the variable, so it counts as unset.
        return value is [] or [""] && pick < candidates.Count - 1 && !isGrowing ? UnknownValue : value;
    }

    public string[] Evaluate(ShellDefinition definition)
    {
        if (_results.TryGetValue(definition, out var known))
            return known;
        if (++_depth > MaxDepth)
            throw new TooManyShellValuesException();
        _inProgress.Add(definition);
        var value = definition.Kind switch
        {
            ShellDefinitionKind.Scalar => [ExpandText(definition.Words[0], definition.Site).Split('=', 2)[^1]],
            ShellDefinitionKind.List => ExpandElements(definition),
            ShellDefinitionKind.Loop => ExpandElements(definition) is { Length: > 0 } items ? [items[Choose(items.Length)]] : UnknownValue,
            ShellDefinitionKind.Shift => ShiftParameters(definition),
            ShellDefinitionKind.Read =>
                definition.ReadTarget!.SelectFrom(ExpandText(definition.Words[0], definition.Site), GetSeparators(definition.Site), this),
            _ => UnknownValue,
        };
        if (definition is { Kind: ShellDefinitionKind.Scalar, HasSubscript: true })
            RecordKey(definition.Name, definition.Words[0], value[0]);
        if (definition.Appends)
        {
            var previous = GetValue(definition.Name, definition.Site);
            value = definition is { Kind: ShellDefinitionKind.Scalar, HasSubscript: false }
                ? [previous.FirstOrDefault() + value[0], .. previous.Skip(1)]
                : [.. previous, .. value];
        }

        _inProgress.Remove(definition);
        _depth--;
        resolver.Budget.Spend(value.Sum(element => element.Length + 1));
        // Rules see only the known text of a word, which would make "$(date)-old" look like an option.
        return _results[definition] = Array.ConvertAll(value, element => element is [UnknownPart, ..]
            && element.TrimStart(UnknownPart).StartsWith('-') ? UnknownValue[0] : element);
    }

    private string[] ExpandElements(ShellDefinition definition) =>
    [
        .. definition.Words.SelectMany(written => ExpandWords([written], definition.Site).Select(word =>
            definition.HasSubscript && word.Text.Split("]=", 2) is [_, var value] ? RecordKey(definition.Name, written, value) : ToValue(word))),
    ];

    /// <summary>Records the key of a word such as <c>[key]=value</c>, and returns the value.</summary>
    private string RecordKey(string name, ShellWord written, string value)
    {
        var (start, end) = (written.Text.IndexOf('[', StringComparison.Ordinal) + 1, written.Text.IndexOf("]=", StringComparison.Ordinal));
        var isLiteral = end >= start && written.Source?.Expansions.Any(e => e.Offset <= end) != true;
        _keys.TryAdd((name, value), new(StringComparer.Ordinal));
        _keys[(name, value)].Add(isLiteral ? written.Text[start..end] : "");
        return value;
    }

    private string GetSeparators(ShellSite site) =>
        GetValue("IFS", site) is [var separators] && !separators.Contains(UnknownPart, StringComparison.Ordinal) ? separators : " \t\n";

    private string[] ShiftParameters(ShellDefinition shift)
    {
        var parameters = GetValue(shift.Name, shift.Site);
        var isInLoop = false;
        for (var block = shift.Site.Block; block is not null; block = block.Parent)
            isInLoop |= block.IsLoop;
        var count = !isInLoop && int.TryParse(shift.Words is [var word] ? word.Text : "1", NumberStyles.None, CultureInfo.InvariantCulture, out var n)
            ? n
            : Choose(parameters.Length);
        return count > parameters.Length || parameters is [[UnknownPart]] ? parameters : parameters[count..];
    }

    /// <summary>Expands a word without field splitting, as in an assignment.</summary>
    private string ExpandText(ShellWord word, ShellSite site)
    {
        var text = new StringBuilder();
        var copied = 0;
        foreach (var expansion in word.Source?.Expansions ?? [])
        {
            text.Append(word.Text, copied, expansion.Offset - copied).AppendJoin(' ', Expand(expansion, site));
            copied = expansion.Offset;
        }

        return text.Append(word.Text, copied, word.Text.Length - copied).ToString();
    }

    private List<ShellWord> ExpandFields(ShellWord word, ShellSite site)
    {
        var fields = new ShellFieldBuilder(word);
        var copied = 0;
        foreach (var expansion in word.Source!.Expansions)
        {
            fields.AppendLiteral(word.Text[copied..expansion.Offset]);
            copied = expansion.Offset;
            var elements = Expand(expansion, site);
            fields.AppendElements(elements, expansion.IsQuoted ? null : GetSeparators(site));
        }

        fields.AppendLiteral(word.Text[copied..]);
        return fields.Build();
    }

    /// <summary>Returns the result of an expansion: one element, or any number for <c>$@</c> and <c>${name[@]}</c>.</summary>
    private string[] Expand(ShellExpansion expansion, ShellSite site)
    {
        if (expansion.PrintedWords is { } printed)
            return [string.Join(' ', ExpandWords(printed, site).Select(ToValue))];
        if (expansion.Name is not { } name)
            return UnknownValue;
        if (++_depth > MaxDepth)
            throw new TooManyShellValuesException();
        var selected = SelectElements(name, expansion.HasComputedSubscript ? "" : expansion.Subscript, site);
        if (expansion.IsIndirect)
            selected = selected is [{ Length: > 0 } target] && expansion.Subscript is null ? SelectElements(target, null, site) : UnknownValue;
        var isList = name is "@" or "*" || expansion.Subscript is "@" or "*";
        var result = ShellParameterOperators.Apply(expansion, selected, isList, () => ExpandText(expansion.Operand, site), this);
        _depth--;
        resolver.Budget.Spend(result.Sum(element => element.Length + 1));
        return name == "@" || expansion.Subscript == "@" ? result : [string.Join(' ', result)];
    }

    private string[] SelectElements(string name, string? subscript, ShellSite site)
    {
        var isPositional = name is "@" or "*" || char.IsAsciiDigit(name[0]);
        var elements = GetValue(isPositional ? ShellDefinition.Positional : name, site);
        if (name is "@" or "*" || subscript is "@" or "*" || elements.Length == 0)
            return elements;
        if (subscript is { Length: > 0 } && resolver.IsAssociativeArray(name))
        {
            var matches = Array.FindAll(elements, e => !_keys.TryGetValue((name, e), out var keys) || keys.Contains(subscript) || keys.Contains(""));
            return matches.Length == 0 ? UnknownValue : [matches[Choose(matches.Length)]];
        }

        if (!int.TryParse(isPositional ? name : subscript ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            || (elements.Length > 1 && resolver.Definitions.ListAll(name).Any(d => d.HasSubscript)))
            return [elements[Choose(elements.Length)]];
        index -= isPositional ? 1 : 0;
        return index >= 0 && index < elements.Length ? [elements[index]] : UnknownValue;
    }

    /// <summary>Charges work that an operator does.</summary>
    public void Spend(int work) => resolver.Budget.Spend(work);
}
