namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>What a stream says after its beginning took all the room there is: the end of it is kept, and how much was between is counted.</summary>
/// <param name="limitBytes">Most bytes of the end.</param>
internal sealed class OutputRest(int limitBytes)
{
    private readonly TextTail _end = new(limitBytes);
    private long _bytes;
    private long _lines;

    /// <summary>Whether something of it is lost.</summary>
    internal bool IsCut => _bytes > limitBytes;

    internal void Append(string text)
    {
        _bytes += Encoding.UTF8.GetByteCount(text);
        _lines += text.AsSpan().Count('\n');
        _end.Append(text);
    }

    /// <summary>The end; when something is missing before it, with a line that says how much, and from the begin of a line.</summary>
    internal string Read()
    {
        var end = _end.Read(limitBytes);
        if (!IsCut)
            return end;
        // Characters beyond ASCII take more than a byte.
        while (Encoding.UTF8.GetByteCount(end) is var bytes && bytes > limitBytes)
            end = end[Math.Max(1, (bytes - limitBytes) / 3)..];
        if (end.IndexOf('\n', StringComparison.Ordinal) is var line and >= 0 && line < end.Length - 1)
            end = end[(line + 1)..];
        if (end.Length > 0 && char.IsLowSurrogate(end[0]))
            end = end[1..];
        var missing = _bytes - Encoding.UTF8.GetByteCount(end);
        var lines = _lines - end.AsSpan().Count('\n');
        return string.Create(CultureInfo.InvariantCulture, $"\n[... {missing:N0} bytes ({lines:N0} lines) omitted ...]\n{end}");
    }
}
