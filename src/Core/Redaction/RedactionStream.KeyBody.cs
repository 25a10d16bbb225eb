using System.Buffers;

namespace Cavra.Actors.Redaction;

/// <summary>
/// Masks the body of a private key whose BEGIN line is missing, as in the output of <c>tail</c>. Only the END line identifies the key, so
/// trailing base64 lines are held back. The search runs backward from the end of each chunk and has no per-byte cost.
/// </summary>
public sealed partial class RedactionStream
{
    /// <summary>Enough for an 8192-bit RSA key.</summary>
    private const int MaxKeyBody = 8 * 1024;

    private const int MinFullLine = 60;
    private const int MaxFullLine = 76;
    private const int MinEncodedLine = 8;
    private const int MaxEndLine = 32;

    /// <summary>A key can end with two short lines: the last line of data and a PGP checksum.</summary>
    private const int MaxShortLines = 2;

    private static readonly SearchValues<byte> Base64Bytes =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/="u8);

    /// <summary>Masks the base64 lines before the END line whose text starts at <paramref name="endLine"/>.</summary>
    private void MaskKeyBody(int endLine, string rule)
    {
        var lineStart = FindLineStart(endLine);
        if (lineStart <= 0 || _text.Span[lineStart..endLine].ContainsAnyExcept(" \t"u8)) return;
        var start = FindKeyBodyStart(lineStart, out _);
        if (start == lineStart) return;
        // Skip the indentation, which may already have been emitted.
        start += _text.Span[start..].IndexOfAnyExcept(" \t"u8);
        if (_isCounted) _redactor.RecordRuleMatch(rule);
        AddMaskedRange(_bufferOffset + start, _bufferOffset + lineStart - 1);
        _matches?.TryAdd((-1, _bufferOffset + start), new(rule, start, lineStart - 1));
    }

    /// <summary>Returns the position of the first byte that could still be part of a key body and must be held back.</summary>
    private long FindKeyBodyHoldPosition(bool holdWeakPrefixes)
    {
        var lineStart = FindLineStart(_text.Length);
        if (lineStart < 0) return Length;
        var line = _text.Span[lineStart..].TrimStart(" \t"u8).TrimEnd((byte)'\r');
        var marker = "-----END "u8;
        var isEndLine = !line.IsEmpty && (marker.StartsWith(line) || (line.StartsWith(marker) && line.Length <= MaxEndLine));
        if (!isEndLine && (line.Length > MaxFullLine || line.ContainsAnyExcept(Base64Bytes))) return Length;
        var start = FindKeyBodyStart(lineStart, out var hasKeyWidth);
        // When the stream is idle, hold back only lines with the width that OpenSSL or OpenSSH uses.
        return (!holdWeakPrefixes && !hasKeyWidth) || (start == lineStart && (isEndLine || line.IsEmpty)) ? Length : _bufferOffset + start;
    }

    /// <summary>
    /// Returns the start of the base64 lines before <paramref name="end"/>, or <paramref name="end"/> itself if there are none.
    /// </summary>
    private int FindKeyBodyStart(int end, out bool hasKeyWidth)
    {
        var (start, position, shortLines, hasFullLine) = (end, end, 0, false);
        hasKeyWidth = false;
        while (position > 0 && FindLineStart(position - 1) is var lineStart and >= 0 && end - lineStart <= MaxKeyBody)
        {
            var line = _text.Span[lineStart..(position - 1)].TrimStart(" \t"u8).TrimEnd((byte)'\r');
            if (line.IsEmpty || line.Length > MaxFullLine || line.ContainsAnyExcept(Base64Bytes)) break;
            var isEncoded = line.Length >= MinEncodedLine && line[1..].ContainsAnyInRange((byte)'A', (byte)'Z')
                && line.ContainsAnyInRange((byte)'a', (byte)'z');
            // Long runs of zero bytes are encoded as all `A`.
            if (line.Length >= MinFullLine && (isEncoded || line.StartsWith("AAAA"u8)))
                (start, hasFullLine, hasKeyWidth) = (lineStart, true, hasKeyWidth || line.Length is 64 or 70);
            else if (hasFullLine || ++shortLines > MaxShortLines) break;
            else if (start == position && isEncoded && line.Length % 2 == 0) start = lineStart;
            position = lineStart;
        }

        return start;
    }

    /// <summary>Returns the start of the line that ends at <paramref name="end"/>; -1 if the line is longer than the context.</summary>
    private int FindLineStart(int end)
    {
        var from = Math.Max(0, end - ContextLength);
        var lineBreak = _text.Span[from..end].LastIndexOf((byte)'\n');
        return lineBreak >= 0 ? from + lineBreak + 1 : _bufferOffset == 0 && end < ContextLength ? 0 : -1;
    }
}
