namespace Cavra.Actors.Redaction.Rules;

/// <summary>A case-insensitive Aho-Corasick automaton over the anchors of all rules, with every transition stored in a table.</summary>
internal sealed class RuleAnchorAutomaton
{
    private readonly int[] _starts;
    private readonly ImmutableArray<(int Rule, int Length, int Within)>[] _startedRules;
    private readonly byte[] _holdLengths;

    internal RuleAnchorAutomaton(ImmutableArray<RedactionRule> rules)
    {
        Rules = rules;
        var builder = new AnchorAutomatonBuilder();
        for (var i = 0; i < rules.Length; i++)
            foreach (var anchor in rules[i].Anchors)
                builder.AddAnchor(anchor, i, isMasked: rules[i].MaskFrom < 0);
        (ByteClasses, Width, Transitions, var startedRules, _holdLengths) = builder.Build();
        _startedRules = [.. startedRules.Select(b =>
            b.Select(a => (a.Rule, a.Length, rules[a.Rule].RequiredProgramGroups)).OrderBy(a => a.RequiredProgramGroups != 0).ToImmutableArray())];
        _starts = [.. Enumerable.Range(0, _startedRules.Length).Select(s => s * Width)];
    }

    internal ImmutableArray<RedactionRule> Rules { get; }

    /// <summary>Maps each byte to its column in the transition table.</summary>
    internal byte[] ByteClasses { get; }

    internal int Width { get; }

    /// <summary>
    /// The transition table, indexed by row (state times width) plus column. Each entry is the next row, or its bitwise complement if an
    /// anchor ends there.
    /// </summary>
    internal int[] Transitions { get; }

    /// <summary>Returns the rules whose anchor ends in this state, with each anchor's length. Program-specific rules come last.</summary>
    internal ImmutableArray<(int Rule, int Length, int Within)> GetRulesStartingAt(int row) => _startedRules[row / Width];

    /// <summary>Returns how many trailing bytes could be the start of an anchor that would be masked.</summary>
    internal int GetHoldLength(int row) => _holdLengths[row / Width];

    internal int StateCount => _starts.Length;
}
