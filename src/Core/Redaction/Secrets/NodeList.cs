using System.Runtime.InteropServices;

namespace Cavra.Actors.Redaction.Secrets;

/// <summary>A trie of all encoded forms of the registered secrets, stored in pinned memory. Node 0 is the root.</summary>
internal sealed class NodeList : IDisposable
{
    private TrieNode[] _nodes = Pinned.Make<TrieNode>(1024);

    internal int Count { get; private set; } = 1;

    internal ref readonly TrieNode this[int node] => ref _nodes[node];

    internal void Add(ReadOnlySpan<byte> form, int owner)
    {
        var node = 0;
        foreach (var b in form)
            node = Child(node, b) is var child and > 0 ? child : Append(node, b);
        _nodes[node].IsEnd = true;
        _nodes[node].Owner = owner;
    }

    /// <summary>Returns the child of a node for the given byte, or 0 if there is none.</summary>
    internal int Child(int node, byte b)
    {
        var child = _nodes[node].First;
        while (child != 0 && _nodes[child].Byte != b)
            child = _nodes[child].Next;
        return child;
    }

    internal int[] BreadthFirst()
    {
        var order = Pinned.Make<int>(Count);
        var count = 1;
        for (var i = 0; i < count; i++)
            for (var child = _nodes[order[i]].First; child != 0; child = _nodes[child].Next)
                order[count++] = child;
        return order;
    }

    public void Dispose() => Array.Clear(_nodes);

    private int Append(int parent, byte b)
    {
        if (Count == _nodes.Length)
            _nodes = Pinned.Grow(_nodes, Count * 2);
        _nodes[Count] = new TrieNode { Parent = parent, Byte = b, Depth = _nodes[parent].Depth + 1, Next = _nodes[parent].First };
        _nodes[parent].First = Count;
        return Count++;
    }
}

/// <summary>A trie node, which represents a prefix of an encoded form of a secret.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct TrieNode
{
    internal int Parent;
    internal int First;
    internal int Next;
    internal int Depth;
    internal int Owner;
    internal byte Byte;
    internal bool IsEnd;
}
