namespace Cavra.Actors.Redaction.Rules;

/// <summary>All anchors of all rules as one automaton (Aho-Corasick, every transition in a table). Letters are read without their case.</summary>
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

    /// <summary>Column of each byte.</summary>
    internal byte[] Classes { get; }

    internal int Width { get; }

    /// <summary>By row (state times width) and column: the next row; its complement where an anchor ends.</summary>
    internal int[] Next { get; }

    /// <summary>The rules whose anchor ends here, with the anchor's length; those that hold only for some programs last.</summary>
    internal ImmutableArray<(int Rule, int Length, int Within)> Begun(int row) => _begun[row / Width];

    /// <summary>How many of the last bytes may be the beginning of an anchor that would be masked.</summary>
    internal int Held(int row) => _held[row / Width];

    internal int States => _starts.Length;
}
