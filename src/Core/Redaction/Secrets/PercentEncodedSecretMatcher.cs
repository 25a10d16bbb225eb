using System.Runtime.InteropServices;

namespace Cavra.Actors.Redaction.Secrets;

/// <summary>
/// Matches registered secrets in percent-encoded text. Libraries differ in which bytes they encode, so each byte may appear literally or as
/// <c>%XX</c>, and the text may be encoded twice. The matcher activates at a percent sign and deactivates once it adds nothing to
/// plain-text matching.
/// </summary>
internal sealed class PercentEncodedSecretMatcher
{
    /// <summary>The maximum number of nested percent-encodings.</summary>
    internal const int MaxEncodingLevels = 2;

    /// <summary>The size of the ring buffer of byte positions. It is a power of two larger than the longest search pattern.</summary>
    private const int PositionBufferSize = 128;

    private readonly long[] _positions = PinnedArrayAllocator.Allocate<long>(PositionBufferSize);
    private readonly PendingPercentEscape[] _escapes = new PendingPercentEscape[MaxEncodingLevels];
    private SecretAutomaton? _secrets;
    private int _node;
    private long _decodedCount;

    // The number of decoded bytes up to and including the last one that was percent-encoded.
    private long _lastEncodedCount;

    /// <summary>Receives a match: the automaton node, the position of its first byte, and the position after its last byte.</summary>
    internal delegate void EncodedMatchHandler(int node, long start, long end);

    internal bool IsActive => _secrets is not null;

    /// <summary>The number of bytes of a secret matched so far.</summary>
    internal int MatchedLength => _secrets?.GetNodeDepth(_node) ?? 0;

    /// <summary>
    /// Returns the position at which the partial match or an incomplete escape starts, or <paramref name="end"/> if there is neither.
    /// </summary>
    /// <param name="end">The end of the text.</param>
    /// <param name="includeLonePercent">Whether to include a lone percent sign, which reveals nothing about a secret.</param>
    internal long GetPartialMatchStart(long end, bool includeLonePercent)
    {
        if (_secrets is null)
            return end;
        var start = _node == 0 ? end : _positions[(_decodedCount - MatchedLength) & (PositionBufferSize - 1)];
        foreach (var escape in _escapes)
            if (escape.Length > (includeLonePercent || _node != 0 ? 0 : 1))
                start = Math.Min(start, escape.Start);
        return start;
    }

    /// <summary>Starts matching from the state that the plain-text automaton has reached.</summary>
    /// <param name="node">The plain-text automaton's current state.</param>
    /// <param name="text">The text that led to that state.</param>
    /// <param name="end">The end index in that text.</param>
    /// <param name="origin">The position of the text in the stream.</param>
    internal void ActivateFromState(SecretAutomaton secrets, int node, ReadOnlySpan<byte> text, int end, long origin)
    {
        (_secrets, _node, _decodedCount, _lastEncodedCount) = (secrets, node, secrets.GetNodeDepth(node), 0);
        secrets.GetMatchPositions(node, text, end, origin, _positions);
    }

    /// <summary>Processes the next byte of the text.</summary>
    /// <param name="position">The byte's position in the stream.</param>
    /// <param name="isWrapped">Whether the byte may be a line break that wrapping inserted into a secret.</param>
    /// <param name="plainNode">The plain-text automaton's state after this byte.</param>
    internal void ProcessByte(byte b, long position, bool isWrapped, int plainNode, EncodedMatchHandler onMatch)
    {
        DecodeAtLevel(0, b, position, position + 1, isWrapped, onMatch);
        var isPlain = _node == 0 || (_node == plainNode && _decodedCount - MatchedLength >= _lastEncodedCount);
        if (isPlain && Array.TrueForAll(_escapes, e => e.Length == 0))
            Deactivate();
    }

    /// <summary>Returns the byte that two hex digits encode.</summary>
    internal static byte DecodeHexByte(byte high, byte low) => (byte)((ParseHexDigit(high) << 4) | ParseHexDigit(low));

    internal void Deactivate()
    {
        Array.Clear(_positions);
        Array.Clear(_escapes);
        (_secrets, _node, _decodedCount, _lastEncodedCount) = (null, 0, 0, 0);
    }

    private void DecodeAtLevel(int level, byte b, long start, long end, bool isWrapped, EncodedMatchHandler onMatch)
    {
        if (level == MaxEncodingLevels)
        {
            AdvanceAutomaton(b, start, end, isWrapped, onMatch);
            return;
        }

        var escape = _escapes[level];
        if (escape.Length == 0 && b != '%')
        {
            DecodeAtLevel(level + 1, b, start, end, isWrapped, onMatch);
        }
        else if (escape.Length == 0)
        {
            _escapes[level] = new PendingPercentEscape { Length = 1, Start = start, DigitStart = end };
        }
        else if (!char.IsAsciiHexDigit((char)b))
        {
            // This is not an escape after all. Pass its characters through literally and reprocess this byte, which may start a new escape.
            _escapes[level] = default;
            DecodeAtLevel(level + 1, (byte)'%', escape.Start, escape.DigitStart, isWrapped, onMatch);
            if (escape.Length == 2)
                DecodeAtLevel(level + 1, escape.High, escape.DigitStart, start, isWrapped, onMatch);
            DecodeAtLevel(level, b, start, end, isWrapped, onMatch);
        }
        else if (escape.Length == 1)
        {
            _escapes[level] = escape with { Length = 2, High = b };
        }
        else
        {
            _escapes[level] = default;
            DecodeAtLevel(level + 1, DecodeHexByte(escape.High, b), escape.Start, end, isWrapped: false, onMatch);
        }
    }

    private void AdvanceAutomaton(byte b, long start, long end, bool isWrapped, EncodedMatchHandler onMatch)
    {
        var next = _secrets!.GetNextState(_node, b, isWrapped);
        if (isWrapped && next == _node)
            return;
        _node = next;
        _positions[_decodedCount++ & (PositionBufferSize - 1)] = start;
        if (end - start > 1)
            _lastEncodedCount = _decodedCount;
        if (_secrets.GetLongestMatchNode(next) is > 0 and var output)
            onMatch(output, _positions[(_decodedCount - _secrets.GetNodeDepth(output)) & (PositionBufferSize - 1)], end);
    }

    private static int ParseHexDigit(byte b) => b <= '9' ? b - '0' : (b | 0x20) - 'a' + 10;

    /// <summary>A partially read <c>%XX</c> escape.</summary>
    [StructLayout(LayoutKind.Auto)]
    private record struct PendingPercentEscape
    {
        /// <summary>The number of characters read: 1 after the percent sign and 2 after the first digit.</summary>
        internal int Length;
        internal long Start;

        /// <summary>The position of the first hex digit.</summary>
        internal long DigitStart;
        internal byte High;
    }
}
