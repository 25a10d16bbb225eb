using System.Runtime.InteropServices;

namespace Cavra.Actors.Redaction.Secrets;

/// <summary>A trie of all encoded forms of the registered secrets, stored in pinned memory. Node 0 is the root.</summary>
internal sealed class SecretTrie : IDisposable
{
    // Most failure links pass through the root, which has the longest list of children.
    private readonly int[] _rootChildren = PinnedArrayAllocator.Allocate<int>(256);
    private SecretTrieNode[] _nodes = PinnedArrayAllocator.Allocate<SecretTrieNode>(1024);

    internal int Count { get; private set; } = 1;

    internal ref readonly SecretTrieNode this[int node] => ref _nodes[node];

    internal void AddPattern(ReadOnlySpan<byte> form, int secretIndex)
    {
        var node = 0;
        foreach (var b in form)
            node = FindChild(node, b) is var child and > 0 ? child : AppendChild(node, b);
        _nodes[node].IsEnd = true;
        _nodes[node].SecretIndex = secretIndex;
    }

    /// <summary>Returns the child of a node for the given byte, or 0 if there is none.</summary>
    internal int FindChild(int node, byte b)
    {
        if (node == 0)
            return _rootChildren[b];
        var child = _nodes[node].FirstChild;
        while (child != 0 && _nodes[child].Byte != b)
            child = _nodes[child].NextSibling;
        return child;
    }

    internal int[] GetBreadthFirstOrder()
    {
        var order = PinnedArrayAllocator.Allocate<int>(Count);
        var count = 1;
        for (var i = 0; i < count; i++)
            for (var child = _nodes[order[i]].FirstChild; child != 0; child = _nodes[child].NextSibling)
                order[count++] = child;
        return order;
    }

    public void Dispose()
    {
        Array.Clear(_nodes);
        Array.Clear(_rootChildren);
    }

    private int AppendChild(int parent, byte b)
    {
        if (Count == _nodes.Length)
            _nodes = PinnedArrayAllocator.Resize(_nodes, Count * 2);
        _nodes[Count] = new SecretTrieNode { Parent = parent, Byte = b, Depth = _nodes[parent].Depth + 1, NextSibling = _nodes[parent].FirstChild };
        _nodes[parent].FirstChild = Count;
        if (parent == 0)
            _rootChildren[b] = Count;
        return Count++;
    }
}

/// <summary>A trie node, which represents a prefix of an encoded form of a secret.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct SecretTrieNode
{
    internal int Parent;
    internal int FirstChild;
    internal int NextSibling;
    internal int Depth;
    internal int SecretIndex;
    internal byte Byte;
    internal bool IsEnd;
}
