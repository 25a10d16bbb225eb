using System.Runtime.InteropServices;

namespace Cavra.Actors.Redaction.Secrets;

/// <summary>
/// Follows the registered values through percent-encoding. Libraries do not agree about the bytes that they encode, so each may stand as itself or as
/// <c>%XX</c>, and the whole may be encoded once more. Opened by a percent sign, closed as soon as it sees no more than the plain text shows.
/// </summary>
internal sealed class DecodedView
{
    /// <summary>How often a text may be encoded.</summary>
    internal const int Levels = 2;

    /// <summary>Places of the last bytes, a power of two above the longest form.</summary>
    private const int Kept = 128;

    private readonly long[] _starts = Pinned.Make<long>(Kept);
    private readonly Escape[] _escapes = new Escape[Levels];
    private SecretAutomaton? _secrets;
    private int _node;
    private long _count;

    // Bytes up to the last that was encoded.
    private long _encoded;

    /// <summary>Takes where a value was found: its state, its first byte, and the place behind its last.</summary>
    internal delegate void Sink(int found, long start, long end);

    internal bool IsOpen => _secrets is not null;

    /// <summary>How many bytes of a form were seen.</summary>
    internal int Depth => _secrets?.Depth(_node) ?? 0;

    /// <summary>Where that form begins, or an escape that has not ended; the end of the text when there is neither.</summary>
    /// <param name="end">The end of the text.</param>
    /// <param name="isPatient">Whether a percent sign alone counts, which tells nothing of a value.</param>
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

    /// <summary>Goes on from a state that the plain text has reached.</summary>
    /// <param name="secrets">The registered values.</param>
    /// <param name="node">Their state.</param>
    /// <param name="text">The text that led to it.</param>
    /// <param name="end">Its end there.</param>
    /// <param name="origin">Where the text begins in the stream.</param>
    internal void Open(SecretAutomaton secrets, int node, ReadOnlySpan<byte> text, int end, long origin)
    {
        (_secrets, _node, _count, _encoded) = (secrets, node, secrets.Depth(node), 0);
        secrets.Places(node, text, end, origin, _starts);
    }

    /// <summary>Takes the next byte of the text.</summary>
    /// <param name="b">The byte.</param>
    /// <param name="at">Its place.</param>
    /// <param name="isWrapped">Whether a line break may have been put into a value here.</param>
    /// <param name="plain">The state of the plain text behind it.</param>
    /// <param name="found">Takes what is found.</param>
    internal void Follow(byte b, long at, bool isWrapped, int plain, Sink found)
    {
        Read(0, b, at, at + 1, isWrapped, found);
        var isPlain = _node == 0 || (_node == plain && _count - Depth >= _encoded);
        if (isPlain && Array.TrueForAll(_escapes, e => e.Length == 0))
            Close();
    }

    /// <summary>The byte that two hex digits stand for.</summary>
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
            // None after all: its characters stand for themselves, and this one may begin another.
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

    /// <summary>An escape that has begun.</summary>
    [StructLayout(LayoutKind.Auto)]
    private record struct Escape
    {
        /// <summary>Characters seen: the percent sign, and one digit.</summary>
        internal int Length;
        internal long Start;

        /// <summary>Where the digit begins.</summary>
        internal long Second;
        internal byte High;
    }
}
