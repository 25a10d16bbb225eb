namespace Cavra.Actors.Redaction.Settings;

/// <summary>
/// Inspects the line around each anchor in a stream. It sees the same bounded text however the stream is split into chunks, so the time is
/// linear and lines without an anchor cost nothing. Methods take the buffered text and its stream position.
/// </summary>
/// <param name="mask">Receives the start and end of each secret.</param>
internal abstract class LineScanner(Action<long, long> mask)
{
    internal const int MaxLookBehind = 384;
    private const int MaxLookahead = 768;
    private const long None = long.MaxValue;

    private readonly Queue<long> _anchors = new();
    private long _lineBreakSearchStart = None;
    private long _sectionLineStart = None;
    private long _maskedTo;
    private byte? _longValueTerminator;

    /// <summary>The position from which text is still undecided, or <see cref="long.MaxValue"/>.</summary>
    internal long PendingPosition => Math.Min(_sectionLineStart, _anchors.TryPeek(out var anchor) ? anchor : None);

    internal bool IsPending => PendingPosition != None || _lineBreakSearchStart != None || _longValueTerminator is not null;

    internal void AddAnchor(long end) => _anchors.Enqueue(end);

    /// <summary>Masks the secrets in all lines that have arrived.</summary>
    internal void Scan(ReadOnlySpan<byte> text, long offset, bool isComplete)
    {
        while (IsPending)
        {
            ContinueLongValue(text, offset);
            FindSectionLine(text, offset);
            var position = PendingPosition;
            if (position == None) return;
            var ahead = text[(int)(position - offset)..];
            if (!isComplete && ahead.Length < MaxLookahead && !ahead.ContainsAny("\r\n"u8)) return;
            if (position == _sectionLineStart) _sectionLineStart = None;
            else _anchors.Dequeue();
            var value = InspectAt(text, offset, position, isPartial: false);
            if (!value.Exists || !value.IsSecret) continue;
            _maskedTo = position + value.End;
            mask(position + value.Start, _maskedTo);
            if (value.End == MaxLookahead) _longValueTerminator = (byte)value.Terminator;
        }
    }

    /// <summary>Returns where a possible secret starts in the unfinished last line, or <see cref="long.MaxValue"/>.</summary>
    /// <param name="shouldMask">Whether to mask the line as if it ended here.</param>
    internal long InspectPartialLine(ReadOnlySpan<byte> text, long offset, bool shouldMask)
    {
        var first = None;
        if (!IsPending) return first;
        foreach (var position in _anchors.Append(_sectionLineStart).Where(position => position != None))
        {
            var value = InspectAt(text, offset, position, isPartial: true);
            if (!value.Exists) continue;
            first = Math.Min(first, position + value.Start);
            if (shouldMask && value.IsSecret) mask(position + value.Start, position + value.End);
        }

        return first;
    }

    protected abstract LineValue Inspect(ScannedLine line);

    /// <summary>Requests an inspection of the next line, even if it has no anchor.</summary>
    protected void ContinueSection(ScannedLine line)
    {
        if (!line.IsPartial) _lineBreakSearchStart = line.Position + line.Text.Length;
    }

    /// <summary>Returns a value whose indexes are relative to the position.</summary>
    private LineValue InspectAt(ReadOnlySpan<byte> text, long offset, long position, bool isPartial)
    {
        if (position <= _maskedTo) return default;
        var index = (int)(position - offset);
        var start = Math.Max(0, index - MaxLookBehind);
        start += text[start..index].LastIndexOfAny("\r\n"u8) + 1;
        var end = Math.Min(text.Length, index + MaxLookahead);
        if (text[index..end].IndexOfAny("\r\n"u8) is var lineBreak and >= 0) end = index + lineBreak;

        // The line can contain a credential, so it is never copied to the heap.
        Span<char> line = stackalloc char[end - start];
        Encoding.Latin1.GetChars(text[start..end], line);
        var anchorEnd = index - start;
        var value = Inspect(new() { Text = line, Position = offset + start, AnchorEnd = anchorEnd, IsPartial = isPartial });
        line.Clear();
        return value with { Start = Math.Max(0, value.Start - anchorEnd), End = value.End - anchorEnd };
    }

    private void ContinueLongValue(ReadOnlySpan<byte> text, long offset)
    {
        if (_longValueTerminator is not { } terminator) return;
        var start = _maskedTo;
        var rest = text[(int)(start - offset)..];
        var length = rest.IndexOfAny(terminator, (byte)'\r', (byte)'\n');
        _maskedTo += length < 0 ? rest.Length : length;
        mask(start, _maskedTo);
        if (length >= 0) _longValueTerminator = null;
    }

    private void FindSectionLine(ReadOnlySpan<byte> text, long offset)
    {
        if (_lineBreakSearchStart == None) return;
        var distance = text[(int)(_lineBreakSearchStart - offset)..].IndexOf((byte)'\n');
        if (distance >= 0) _sectionLineStart = _lineBreakSearchStart + distance + 1;
        _lineBreakSearchStart = distance < 0 ? offset + text.Length : None;
    }
}
