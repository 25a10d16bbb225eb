using Cavra.Actors.CommandAnalysis.Proof;

namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>The rules of <c>read-only-programs.txt</c>, by program name.</summary>
internal sealed class ReadOnlyProgramTable(Dictionary<string, List<ReadOnlyProgramRule>> rules)
{
    public static ReadOnlyProgramTable Current { get; } = Load();

    /// <summary>The names of the programs. An entry whose name has a slash is used only by other code.</summary>
    public IEnumerable<string> Programs => rules.Keys.Where(name => !name.Contains('/', StringComparison.Ordinal));

    public IReadOnlyList<ReadOnlyProgramRule> GetRules(string program) => rules.GetValueOrDefault(program) ?? [];

    /// <summary>Returns the result of the first rule that matches, or else of the program's first rule. Null if the program has none.</summary>
    public ReadOnlyMatchResult? MatchArguments(string program, IReadOnlyList<ShellWord> arguments, out ParsedCommandArguments? parsed)
    {
        ReadOnlyMatchResult? first = null;
        parsed = null;
        foreach (var rule in GetRules(program))
        {
            var result = rule.MatchArguments(arguments, out var candidate);
            if (first is null || result == ReadOnlyMatchResult.ReadOnly)
                (first, parsed) = (result, candidate);
            if (result == ReadOnlyMatchResult.ReadOnly)
                break;
        }

        return first;
    }

    /// <inheritdoc cref="ReadOnlyProgramRule.IsReadOnlyCall"/>
    public bool IsReadOnlyCall(string program, IReadOnlyList<ShellWord> arguments, bool hasInput, out IReadOnlyList<ShellWord> inner)
    {
        inner = [];
        foreach (var rule in GetRules(program))
        {
            if (rule.IsReadOnlyCall(arguments, hasInput, out inner))
                return true;
        }

        return false;
    }

    private static ReadOnlyProgramTable Load()
    {
        using var reader = new StreamReader(typeof(ReadOnlyProgramTable).Assembly.GetManifestResourceStream("read-only-programs.txt")!);
        return ReadOnlyProgramTableParser.Parse(reader.ReadToEnd());
    }
}
