namespace Cavra.Actors.Redaction.Rules;

/// <summary>Builds the Aho-Corasick automaton that <see cref="RuleAnchorAutomaton"/> uses to find rule anchors.</summary>
internal sealed class AnchorAutomatonBuilder
{
    private readonly List<SortedDictionary<byte, int>> _children = [[]];
    private readonly List<List<(int Rule, int Length)>> _ends = [[]];
    private readonly List<bool> _leadsToMask = [false];
    private readonly List<int> _depth = [0];

    internal void AddAnchor(ReadOnlySpan<byte> anchor, int rule, bool isMasked)
    {
        var node = 0;
        foreach (var anchorByte in anchor)
        {
            var b = ToLowerAscii(anchorByte);
            if (!_children[node].TryGetValue(b, out var child))
            {
                child = _children.Count;
                _children[node][b] = child;
                _children.Add([]);
                _ends.Add([]);
                _leadsToMask.Add(item: false);
                _depth.Add(_depth[node] + 1);
            }

            node = child;
            _leadsToMask[node] |= isMasked;
        }

        _ends[node].Add((rule, anchor.Length));
    }

    internal (byte[] Classes, int Width, int[] Next, ImmutableArray<(int Rule, int Length)>[] Begun, byte[] Held) Build()
    {
        var classes = new byte[256];
        var width = 1;
        foreach (var b in _children.SelectMany(c => c.Keys).Distinct().Order())
            classes[b] = (byte)width++;
        for (var upper = 'A'; upper <= 'Z'; upper++)
            classes[upper] = classes[upper + 32];
        var count = _children.Count;
        var next = new int[count * width];
        var fail = new int[count];
        var startedRules = new List<(int Rule, int Length)>[count];
        var holdLengths = new byte[count];
        var queue = new Queue<int>([0]);
        while (queue.TryDequeue(out var node))
        {
            startedRules[node] = [.. _ends[node], .. node == 0 ? [] : startedRules[fail[node]]];
            holdLengths[node] = node == 0 ? (byte)0 : _leadsToMask[node] ? (byte)_depth[node] : holdLengths[fail[node]];
            if (node != 0)
                Array.Copy(next, fail[node] * width, next, node * width, width);
            foreach (var (b, child) in _children[node])
            {
                fail[child] = node == 0 ? 0 : next[(fail[node] * width) + classes[b]];
                next[(node * width) + classes[b]] = child;
                queue.Enqueue(child);
            }
        }

        for (var i = 0; i < next.Length; i++)
            next[i] = startedRules[next[i]].Count > 0 ? ~(next[i] * width) : next[i] * width;
        return (classes, width, next, [.. startedRules.Select(b => b.ToImmutableArray())], holdLengths);
    }

    private static byte ToLowerAscii(byte b) => b is >= (byte)'A' and <= (byte)'Z' ? (byte)(b + 32) : b;
}
