using System.Runtime.InteropServices;

namespace Cavra.Actors.Redaction.Secrets;

/// <summary>
/// Matches registered secrets in percent-encoded text. Libraries differ in which bytes they encode, so each byte may appear literally or as
/// <c>%XX</c>, and the text may be encoded twice. The matcher activates at a percent sign and deactivates once it adds nothing to
/// plain-text matching.
/// </summary>
internal sealed class DecodedView
{
    /// <summary>The maximum number of nested percent-encodings.</summary>
    internal const int Levels = 2;

    /// <summary>The size of the ring buffer of byte positions. It is a power of two larger than the longest search pattern.</summary>
    private const int Kept = 128;

    private readonly long[] _starts = Pinned.Make<long>(Kept);
    private readonly Escape[] _escapes = new Escape[Levels];
    private SecretAutomaton? _secrets;
    private int _node;
    private long _count;

    // The number of decoded bytes up to and including the last one that was percent-encoded.
    private long _encoded;

    /// <summary>Receives a match: the automaton node, the position of its first byte, and the position after its last byte.</summary>
    internal delegate void Sink(int found, long start, long end);

    internal bool IsOpen => _secrets is not null;

    /// <summary>The number of bytes of a secret matched so far.</summary>
    internal int Depth => _secrets?.Depth(_node) ?? 0;

    /// <summary>
    /// Returns the position at which the partial match or an incomplete escape starts, or <paramref name="end"/> if there is neither.
    /// </summary>
    /// <param name="end">The end of the text.</param>
    /// <param name="isPatient">Whether to include a lone percent sign, which reveals nothing about a secret.</param>
    internal long Start(long end, bool isPatient)
    {
        if (_secrets is null)
            return end;
        var start = _node == 0 ? end : _starts[(_count - Depth) & (Kept - 1)];
        foreach (var escape in _escapes)
            if (escape.Length > (isPatient || _node != 0 ? 0 : 1))
                start = Math.Min(start, escape.Start);
        return start;
    }

    /// <summary>Starts matching from the state that the plain-text automaton has reached.</summary>
    /// <param name="node">The plain-text automaton's current state.</param>
    /// <param name="text">The text that led to that state.</param>
    /// <param name="end">The end index in that text.</param>
    /// <param name="origin">The position of the text in the stream.</param>
    internal void Open(SecretAutomaton secrets, int node, ReadOnlySpan<byte> text, int end, long origin)
    {
        (_secrets, _node, _count, _encoded) = (secrets, node, secrets.Depth(node), 0);
        secrets.Places(node, text, end, origin, _starts);
    }

    /// <summary>Processes the next byte of the text.</summary>
    /// <param name="at">The byte's position in the stream.</param>
    /// <param name="isWrapped">Whether the byte may be a line break that wrapping inserted into a secret.</param>
    /// <param name="plain">The plain-text automaton's state after this byte.</param>
    internal void Follow(byte b, long at, bool isWrapped, int plain, Sink found)
    {
        Read(0, b, at, at + 1, isWrapped, found);
        var isPlain = _node == 0 || (_node == plain && _count - Depth >= _encoded);
        if (isPlain && Array.TrueForAll(_escapes, e => e.Length == 0))
            Close();
    }

    /// <summary>Returns the byte that two hex digits encode.</summary>
    internal static byte Byte(byte high, byte low) => (byte)((Digit(high) << 4) | Digit(low));

    internal void Close()
    {
        Array.Clear(_starts);
        Array.Clear(_escapes);
        (_secrets, _node, _count, _encoded) = (null, 0, 0, 0);
    }

    private void Read(int level, byte b, long start, long end, bool isWrapped, Sink found)
    {
        if (level == Levels)
        {
            Step(b, start, end, isWrapped, found);
            return;
        }

        var escape = _escapes[level];
        if (escape.Length == 0 && b != '%')
        {
            Read(level + 1, b, start, end, isWrapped, found);
        }
        else if (escape.Length == 0)
        {
            _escapes[level] = new Escape { Length = 1, Start = start, Second = end };
        }
        else if (!char.IsAsciiHexDigit((char)b))
        {
            // This is not an escape after all. Pass its characters through literally and reprocess this byte, which may start a new escape.
            _escapes[level] = default;
            Read(level + 1, (byte)'%', escape.Start, escape.Second, isWrapped, found);
            if (escape.Length == 2)
                Read(level + 1, escape.High, escape.Second, start, isWrapped, found);
            Read(level, b, start, end, isWrapped, found);
        }
        else if (escape.Length == 1)
        {
            _escapes[level] = escape with { Length = 2, High = b };
        }
        else
        {
            _escapes[level] = default;
            Read(level + 1, Byte(escape.High, b), escape.Start, end, isWrapped: false, found);
        }
    }

    private void Step(byte b, long start, long end, bool isWrapped, Sink found)
    {
        var next = _secrets!.Step(_node, b, isWrapped);
        if (isWrapped && next == _node)
            return;
        _node = next;
        _starts[_count++ & (Kept - 1)] = start;
        if (end - start > 1)
            _encoded = _count;
        if (_secrets.Output(next) is > 0 and var output)
            found(output, _starts[(_count - _secrets.Depth(output)) & (Kept - 1)], end);
    }

    private static int Digit(byte b) => b <= '9' ? b - '0' : (b | 0x20) - 'a' + 10;

    /// <summary>A partially read <c>%XX</c> escape.</summary>
    [StructLayout(LayoutKind.Auto)]
    private record struct Escape
    {
        /// <summary>The number of characters read: 1 after the percent sign and 2 after the first digit.</summary>
        internal int Length;
        internal long Start;

        /// <summary>The position of the first hex digit.</summary>
        internal long Second;
        internal byte High;
    }
}
