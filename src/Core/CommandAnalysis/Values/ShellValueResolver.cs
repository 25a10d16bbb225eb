namespace Cavra.Actors.CommandAnalysis.Values;

/// <summary>Returns the values that a variable can have when a script starts, each as a list of elements.</summary>
internal delegate IReadOnlyList<string[]> ShellEnvironment(string name);

/// <summary>
/// Lists the forms that a script's words can take with the values that the script assigns. Rules are matched against these in addition to
/// the words as written, so the result never makes a decision weaker and need not be a proof.
/// </summary>
internal sealed class ShellValueResolver(ParsedScript script, ShellEnvironment? environment, ShellValueBudget budget)
{
    /// <summary>Stands for text that is known only at run time. A shell variable cannot contain this character.</summary>
    public const char UnknownPart = '\0';

    public static readonly string[] UnknownValue = [$"{UnknownPart}"];

    private const int MaxCombinations = 4_096;

    public ReachingDefinitionFinder Definitions => field ??= new(script, budget);

    public ShellValueBudget Budget => budget;

    public bool IsAssociativeArray(string name) => script.Flow.AssociativeArrays.Contains(name);

    /// <summary>Converts an expanded word to a variable's value.</summary>
    public static string ToValue(ShellWord word) =>
        !word.Dynamic ? word.Text : word.Source?.Expansions is [{ Offset: 0 }, ..] ? UnknownPart + word.Text : word.Text + UnknownPart;

    public IReadOnlyList<string[]> GetInheritedValues(string name) => environment?.Invoke(name) ?? [UnknownValue];

    /// <summary>Returns each distinct form of the words that differs from how they are written.</summary>
    public List<List<ShellWord>> ListForms(IReadOnlyList<ShellWord> words, ShellSite site)
    {
        if (!words.Any(word => word.Source?.Expansions.Any(e => e.Name is not null || e.PrintedWords is not null) == true))
            return [];
        return [.. Enumerate(evaluation => evaluation.ExpandWords(words, site)).Where(form => !form.SequenceEqual(words))
            .DistinctBy(form => string.Join(UnknownPart, form.Select(word => (word.Splits ? "*" : word.Dynamic ? "?" : "=") + word.Text)))];
    }

    /// <summary>Returns every form of the words, including the written one if a variable can be unknown.</summary>
    public List<List<ShellWord>> ListAllForms(IReadOnlyList<ShellWord> words, ShellSite site) =>
        Enumerate(evaluation => evaluation.ExpandWords(words, site));

    /// <summary>Returns the environment of a script that a command starts.</summary>
    /// <param name="isDeferred">Whether the script runs later, as a trap does, and so also sees later assignments.</param>
    public ShellEnvironment CreateEnvironment(ShellSite site, bool isDeferred)
    {
        var cache = new Dictionary<string, List<string[]>>(StringComparer.Ordinal);
        return name => cache.TryGetValue(name, out var values) ? values : cache[name] = [.. Enumerate(evaluation =>
        {
            var later = isDeferred ? Definitions.ListAll(name).Where(d => d.Site.Position > site.Position && !d.IsLocal).ToList() : [];
            var choice = evaluation.Choose(later.Count + 1);
            return choice == later.Count ? evaluation.GetValue(name, site) : evaluation.Evaluate(later[choice]);
        })];
    }

    /// <summary>Runs an evaluation once for every combination of the choices that it makes.</summary>
    private List<T> Enumerate<T>(Func<ShellValueEvaluation, T> evaluate)
    {
        var results = new List<T>();
        var choices = new List<(int Taken, int Count)>();
        do
        {
            if (results.Count == MaxCombinations)
                throw new TooManyShellValuesException();
            results.Add(evaluate(new ShellValueEvaluation(this, choices)));
            while (choices.Count > 0 && choices[^1].Taken == choices[^1].Count - 1)
                choices.RemoveAt(choices.Count - 1);
            if (choices.Count > 0)
                choices[^1] = (choices[^1].Taken + 1, choices[^1].Count);
        }
        while (choices.Count > 0);
        return results;
    }
}
