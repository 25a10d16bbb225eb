namespace Cavra.Actors.Redaction.Secrets;

/// <summary>
/// An Aho-Corasick automaton that finds every encoded form of every registered secret in one pass. Shallow states use a transition table
/// and deep states use linked lists with failure links, so time stays linear and memory is proportional to the secrets. The arrays contain
/// secret data and are zeroed on disposal.
/// </summary>
internal sealed class SecretAutomaton : IDisposable
{
    /// <summary>
    /// Long patterns are split into fragments of this length. This limits how much output is held back and also masks truncated secrets.
    /// </summary>
    internal const int FragmentLength = 48;

    private const int MaxTableCells = 1 << 19;
    private const int MinTableRows = 1024;

    // Ordinary text rarely matches more than the first bytes of a fragment, and every step that has a key builds a new table.
    private const int TableDepth = 4;
    private const int SlowPathMarker = int.MinValue;
    private readonly SecretTrie _nodes;
    private readonly byte[] _classes = PinnedArrayAllocator.Allocate<byte>(256);
    private readonly int[] _table;
    private readonly int[] _row;
    private readonly int[] _nodeByRow;
    private readonly int[] _fail;
    private readonly int[] _output;
    private readonly int _width;

    private SecretAutomaton(SecretTrie nodes)
    {
        _nodes = nodes;
        _width = AssignByteClasses();
        var order = nodes.GetBreadthFirstOrder();
        var shallowCount = 0;
        while (shallowCount < order.Length && (shallowCount < MinTableRows || nodes[order[shallowCount]].Depth <= TableDepth))
            shallowCount++;
        var rows = Math.Min(shallowCount, MaxTableCells / _width);
        (_table, _row, _nodeByRow) = (PinnedArrayAllocator.Allocate<int>(rows * _width), PinnedArrayAllocator.Allocate<int>(order.Length),
            PinnedArrayAllocator.Allocate<int>(rows));
        (_fail, _output) = (PinnedArrayAllocator.Allocate<int>(order.Length), PinnedArrayAllocator.Allocate<int>(order.Length));
        Array.Fill(_row, -1);
        for (var i = 0; i < rows; i++)
            (_row[order[i]], _nodeByRow[i]) = (i * _width, order[i]);
        foreach (var node in order)
            ComputeFailureLinks(node);
        for (var i = 0; i < rows; i++)
            FillTransitionRow(order[i]);
        Array.Clear(order);
    }

    internal byte[] ByteClasses => _classes;

    /// <summary>Whether no secret is registered.</summary>
    internal bool IsEmpty => _nodes.Count == 1;

    /// <summary>
    /// The transition table, indexed by row plus column. Each entry is the next row, or negative if the slow path is needed: for a match, a
    /// state without a row, a line break or a percent sign.
    /// </summary>
    internal int[] Transitions => _table;

    /// <summary>Builds the automaton for the registered secrets. Matches identify a secret by its index in the list.</summary>
    /// <param name="observed">Further patterns, which all have the index after the list's last one.</param>
    internal static SecretAutomaton FromSecrets(IReadOnlyList<PinnedByteBuffer> values, ObservedSecretSet? observed = null)
    {
        var nodes = new SecretTrie();
        // Add these first, so that a registered secret keeps its own index if it was also observed.
        observed?.EmitPatterns(pattern => AddPatternFragments(nodes, pattern, values.Count));
        var secretIndex = 0;
        using var forms = new SecretFormGenerator(form => AddPatternFragments(nodes, form, secretIndex));
        for (; secretIndex < values.Count; secretIndex++)
            CredentialFieldSelector.SelectSecrets(values[secretIndex].Span, forms.EmitAllForms);
        return new SecretAutomaton(nodes);
    }

    /// <summary>Returns the state's row in the transition table, or -1 if it has none.</summary>
    internal int GetTableRow(int node) => _row[node];

    internal int GetNodeForRow(int row) => _nodeByRow[row / _width];

    internal int GetNodeDepth(int node) => _nodes[node].Depth;

    /// <summary>Returns the node of the longest pattern that ends in this state, or 0 if none does.</summary>
    internal int GetLongestMatchNode(int node) => _output[node];

    internal int GetSecretIndex(int node) => _nodes[node].SecretIndex;

    /// <summary>
    /// Returns the next state. If <paramref name="isWrapped"/> is true, a line break that is not part of the pattern is skipped.
    /// </summary>
    internal int GetNextState(int node, byte b, bool isWrapped)
    {
        if (b is (byte)'\n' or (byte)'\r')
        {
            if (_nodes.FindChild(node, b) is var child and > 0)
                return child;
            return isWrapped ? node : AdvanceViaFailureLinks(_fail[node], b);
        }

        if (_row[node] < 0 || b == '%')
            return AdvanceViaFailureLinks(node, b);
        var entry = _table[_row[node] + _classes[b]];
        return entry >= 0 ? GetNodeForRow(entry) : ~entry;
    }

    /// <summary>Returns the index at which the text that led to a state starts.</summary>
    /// <param name="end">The index just after the last matched byte.</param>
    internal int FindMatchStart(int node, ReadOnlySpan<byte> text, int end)
    {
        var index = end;
        while (node != 0)
        {
            var b = text[--index];
            if (b == _nodes[node].Byte)
                node = _nodes[node].Parent;
        }

        return index;
    }

    /// <summary>Computes the stream position of each byte of the text that led to a state.</summary>
    /// <param name="origin">The position of the text in the stream.</param>
    /// <param name="positions">Receives the positions, in order.</param>
    internal void GetMatchPositions(int node, ReadOnlySpan<byte> text, int end, long origin, Span<long> positions)
    {
        for (var index = end; node != 0;)
        {
            if (text[--index] != _nodes[node].Byte)
                continue;
            positions[_nodes[node].Depth - 1] = origin + index;
            node = _nodes[node].Parent;
        }
    }

    public void Dispose()
    {
        _nodes.Dispose();
        Array.Clear(_classes);
        Array.Clear(_table);
        Array.Clear(_row);
        Array.Clear(_nodeByRow);
        Array.Clear(_fail);
        Array.Clear(_output);
    }

    private static void AddPatternFragments(SecretTrie nodes, ReadOnlySpan<byte> form, int secretIndex)
    {
        if (form.Length <= FragmentLength + (FragmentLength / 2))
        {
            nodes.AddPattern(form, secretIndex);
            return;
        }

        for (var offset = 0; offset < form.Length; offset += FragmentLength)
            nodes.AddPattern(form.Slice(Math.Min(offset, form.Length - FragmentLength), FragmentLength), secretIndex);
    }

    private int AssignByteClasses()
    {
        var isUsed = new bool[256];
        for (var i = 1; i < _nodes.Count; i++)
            isUsed[_nodes[i].Byte] = true;
        // Line breaks and the percent sign take the slow path, so they always get dedicated columns.
        (_classes['\n'], _classes['\r'], _classes['%']) = (1, 2, 3);
        var width = 4;
        for (var b = 0; b < 256; b++)
            if (isUsed[b] && b is not ('\n' or '\r' or '%'))
                // Column 0 is for bytes that occur in no pattern. If all 256 byte values occur, the last one takes column 0.
                _classes[b] = width == 256 ? (byte)0 : (byte)width++;
        return width;
    }

    private void ComputeFailureLinks(int node)
    {
        for (var child = _nodes[node].FirstChild; child != 0; child = _nodes[child].NextSibling)
        {
            _fail[child] = node == 0 ? 0 : AdvanceViaFailureLinks(_fail[node], _nodes[child].Byte);
            _output[child] = _nodes[child].IsEnd ? child : _output[_fail[child]];
        }
    }

    private void FillTransitionRow(int node)
    {
        var row = _table.AsSpan(_row[node], _width);
        // The failure state is shallower, so its row exists and is already filled.
        if (node != 0)
            _table.AsSpan(_row[_fail[node]], _width).CopyTo(row);
        for (var child = _nodes[node].FirstChild; child != 0; child = _nodes[child].NextSibling)
            row[_classes[_nodes[child].Byte]] = _output[child] == 0 && _row[child] >= 0 ? _row[child] : ~child;
        if (node != 0)
            (row[_classes['\n']], row[_classes['\r']]) = (SlowPathMarker, SlowPathMarker);
        if (!IsEmpty)
            row[_classes['%']] = SlowPathMarker;
    }

    private int AdvanceViaFailureLinks(int node, byte b)
    {
        while (true)
        {
            if (_nodes.FindChild(node, b) is var child and > 0)
                return child;
            if (node == 0)
                return 0;
            node = _fail[node];
        }
    }
}
