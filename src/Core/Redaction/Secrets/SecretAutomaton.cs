namespace Cavra.Actors.Redaction.Secrets;

/// <summary>
/// Finds every form of every registered value in one pass (Aho-Corasick). Shallow states have their transitions in a table, the deep ones of
/// long values are linked lists with failure links: time stays linear, memory in proportion to the values. Its arrays hold the values and are zeroed.
/// </summary>
internal sealed class SecretAutomaton : IDisposable
{
    /// <summary>Longer forms are looked for in pieces of this length, which bounds what is held back and masks also what was cut.</summary>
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

    /// <summary>Whether no value is registered.</summary>
    internal bool IsEmpty => _nodes.Count == 1;

    /// <summary>
    /// By row and column: the next row; negative when that state is not plain (it is a match, or has no row, or a line break or a percent sign needs
    /// thought).
    /// </summary>
    internal int[] Table => _table;

    /// <summary>The automaton of registered values, by index of their owner.</summary>
    internal static SecretAutomaton Of(IReadOnlyList<PinnedBytes> values)
    {
        var nodes = new NodeList();
        var owner = 0;
        using var forms = new SecretForms(form => AddPieces(nodes, form, owner));
        for (; owner < values.Count; owner++)
            CredentialFields.SelectSecrets(values[owner].Span, forms.Each);
        return new SecretAutomaton(nodes);
    }

    /// <summary>The state's row in the table; -1 when it has none.</summary>
    internal int Row(int node) => _row[node];

    internal int Node(int row) => _nodeOf[row / _width];

    internal int Depth(int node) => _nodes[node].Depth;

    /// <summary>The longest form that ends in this state; 0 when none does.</summary>
    internal int Output(int node) => _output[node];

    internal int Owner(int node) => _nodes[node].Owner;

    /// <summary>The next state. A line break that the form itself does not have is passed over when <paramref name="isWrapped"/> says so.</summary>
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

    /// <summary>Where the text that led to a state begins.</summary>
    /// <param name="end">Just behind its last byte.</param>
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

    /// <summary>Where each byte of the text that led to a state stands in the stream.</summary>
    /// <param name="origin">Where the text begins there.</param>
    /// <param name="places">Takes them, from the first on.</param>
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
        // What needs thought has a column of its own, used or not.
        (_classes['\n'], _classes['\r'], _classes['%']) = (1, 2, 3);
        var width = 4;
        for (var b = 0; b < 256; b++)
            if (isUsed[b] && b is not ('\n' or '\r' or '%'))
                // Column 0 is for bytes of no form. With all 256 in use there are none, and it is the last one's.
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
        // The failure state is shallower: it has a row, and it is filled.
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
