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
    internal const int Piece = 48;

    private const int TableCells = 1 << 19;
    private const int Thought = int.MinValue;
    private readonly NodeList _nodes;
    private readonly byte[] _classes = Pinned.Make<byte>(256);
    private readonly int[] _table;
    private readonly int[] _row;
    private readonly int[] _nodeOf;
    private readonly int[] _fail;
    private readonly int[] _output;
    private readonly int _width;

    private SecretAutomaton(NodeList nodes)
    {
        _nodes = nodes;
        _width = AssignClasses();
        var order = nodes.BreadthFirst();
        var rows = Math.Max(1, Math.Min(order.Length, TableCells / _width));
        (_table, _row, _nodeOf) = (Pinned.Make<int>(rows * _width), Pinned.Make<int>(order.Length), Pinned.Make<int>(rows));
        (_fail, _output) = (Pinned.Make<int>(order.Length), Pinned.Make<int>(order.Length));
        Array.Fill(_row, -1);
        for (var i = 0; i < rows; i++)
            (_row[order[i]], _nodeOf[i]) = (i * _width, order[i]);
        foreach (var node in order)
            Link(node);
        for (var i = 0; i < rows; i++)
            FillRow(order[i]);
        Array.Clear(order);
    }

    internal byte[] Classes => _classes;

    /// <summary>Whether no secret is registered.</summary>
    internal bool IsEmpty => _nodes.Count == 1;

    /// <summary>
    /// The transition table, indexed by row plus column. Each entry is the next row, or negative if the slow path is needed: for a match, a
    /// state without a row, a line break or a percent sign.
    /// </summary>
    internal int[] Table => _table;

    /// <summary>Builds the automaton for the registered secrets. Matches identify a secret by its index in the list.</summary>
    internal static SecretAutomaton Of(IReadOnlyList<PinnedBytes> values)
    {
        var nodes = new NodeList();
        var owner = 0;
        using var forms = new SecretForms(form => AddPieces(nodes, form, owner));
        for (; owner < values.Count; owner++)
            CredentialFields.SelectSecrets(values[owner].Span, forms.Each);
        return new SecretAutomaton(nodes);
    }

    /// <summary>Returns the state's row in the transition table, or -1 if it has none.</summary>
    internal int Row(int node) => _row[node];

    internal int Node(int row) => _nodeOf[row / _width];

    internal int Depth(int node) => _nodes[node].Depth;

    /// <summary>Returns the node of the longest pattern that ends in this state, or 0 if none does.</summary>
    internal int Output(int node) => _output[node];

    internal int Owner(int node) => _nodes[node].Owner;

    /// <summary>
    /// Returns the next state. If <paramref name="isWrapped"/> is true, a line break that is not part of the pattern is skipped.
    /// </summary>
    internal int Step(int node, byte b, bool isWrapped)
    {
        if (b is (byte)'\n' or (byte)'\r')
        {
            if (_nodes.Child(node, b) is var own and > 0)
                return own;
            return isWrapped ? node : Follow(_fail[node], b);
        }

        if (_row[node] < 0 || b == '%')
            return Follow(node, b);
        var entry = _table[_row[node] + _classes[b]];
        return entry >= 0 ? Node(entry) : ~entry;
    }

    /// <summary>Returns the index at which the text that led to a state starts.</summary>
    /// <param name="end">The index just after the last matched byte.</param>
    internal int Start(int node, ReadOnlySpan<byte> text, int end)
    {
        var at = end;
        while (node != 0)
        {
            var b = text[--at];
            if (b == _nodes[node].Byte)
                node = _nodes[node].Parent;
        }

        return at;
    }

    /// <summary>Computes the stream position of each byte of the text that led to a state.</summary>
    /// <param name="origin">The position of the text in the stream.</param>
    /// <param name="places">Receives the positions, in order.</param>
    internal void Places(int node, ReadOnlySpan<byte> text, int end, long origin, Span<long> places)
    {
        for (var at = end; node != 0;)
        {
            if (text[--at] != _nodes[node].Byte)
                continue;
            places[_nodes[node].Depth - 1] = origin + at;
            node = _nodes[node].Parent;
        }
    }

    public void Dispose()
    {
        _nodes.Dispose();
        Array.Clear(_classes);
        Array.Clear(_table);
        Array.Clear(_row);
        Array.Clear(_nodeOf);
        Array.Clear(_fail);
        Array.Clear(_output);
    }

    private static void AddPieces(NodeList nodes, ReadOnlySpan<byte> form, int owner)
    {
        if (form.Length <= Piece + (Piece / 2))
        {
            nodes.Add(form, owner);
            return;
        }

        for (var at = 0; at < form.Length; at += Piece)
            nodes.Add(form.Slice(Math.Min(at, form.Length - Piece), Piece), owner);
    }

    private int AssignClasses()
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

    private void Link(int node)
    {
        for (var child = _nodes[node].First; child != 0; child = _nodes[child].Next)
        {
            _fail[child] = node == 0 ? 0 : Follow(_fail[node], _nodes[child].Byte);
            _output[child] = _nodes[child].IsEnd ? child : _output[_fail[child]];
        }
    }

    private void FillRow(int node)
    {
        var row = _table.AsSpan(_row[node], _width);
        // The failure state is shallower, so its row exists and is already filled.
        if (node != 0)
            _table.AsSpan(_row[_fail[node]], _width).CopyTo(row);
        for (var child = _nodes[node].First; child != 0; child = _nodes[child].Next)
            row[_classes[_nodes[child].Byte]] = _output[child] == 0 && _row[child] >= 0 ? _row[child] : ~child;
        if (node != 0)
            (row[_classes['\n']], row[_classes['\r']]) = (Thought, Thought);
        if (!IsEmpty)
            row[_classes['%']] = Thought;
    }

    private int Follow(int node, byte b)
    {
        while (true)
        {
            if (_nodes.Child(node, b) is var child and > 0)
                return child;
            if (node == 0)
                return 0;
            node = _fail[node];
        }
    }
}
