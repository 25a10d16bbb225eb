namespace Cavra.Actors.Redaction.Rules;

/// <summary>A case-insensitive Aho-Corasick automaton over the anchors of all rules, with every transition stored in a table.</summary>
internal sealed class RuleTable
{
    private readonly int[] _starts;
    private readonly ImmutableArray<(int Rule, int Length, int Within)>[] _begun;
    private readonly byte[] _held;

    internal RuleTable(ImmutableArray<RedactionRule> rules)
    {
        Rules = rules;
        var trie = new AnchorTrie();
        for (var i = 0; i < rules.Length; i++)
            foreach (var anchor in rules[i].Anchors)
                trie.Add(anchor, i, isMasked: rules[i].MaskFrom < 0);
        (Classes, Width, Next, var begun, _held) = trie.Build();
        _begun = [.. begun.Select(b => b.Select(a => (a.Rule, a.Length, rules[a.Rule].Within)).OrderBy(a => a.Within != 0).ToImmutableArray())];
        _starts = [.. Enumerable.Range(0, _begun.Length).Select(s => s * Width)];
    }

    internal ImmutableArray<RedactionRule> Rules { get; }

    /// <summary>Maps each byte to its column in the transition table.</summary>
    internal byte[] Classes { get; }

    internal int Width { get; }

    /// <summary>
    /// The transition table, indexed by row (state times width) plus column. Each entry is the next row, or its bitwise complement if an
    /// anchor ends there.
    /// </summary>
    internal int[] Next { get; }

    /// <summary>Returns the rules whose anchor ends in this state, with each anchor's length. Program-specific rules come last.</summary>
    internal ImmutableArray<(int Rule, int Length, int Within)> Begun(int row) => _begun[row / Width];

    /// <summary>Returns how many trailing bytes could be the start of an anchor that would be masked.</summary>
    internal int Held(int row) => _held[row / Width];

    internal int States => _starts.Length;
}
