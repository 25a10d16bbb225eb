namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Retains the tail of a stream's output after the output limit is reached, and counts the bytes and lines that are dropped.</summary>
/// <param name="limitBytes">The maximum size of the tail.</param>
internal sealed class OutputRest(int limitBytes)
{
    private readonly TextTail _end = new(limitBytes);
    private long _bytes;
    private long _lines;

    /// <summary>Whether any output has been dropped.</summary>
    internal bool IsCut => _bytes > limitBytes;

    internal void Append(string text)
    {
        _bytes += Encoding.UTF8.GetByteCount(text);
        _lines += text.AsSpan().Count('\n');
        _end.Append(text);
    }

    /// <summary>
    /// Returns the retained tail. If output was dropped, the tail starts at a line boundary and is preceded by a line that states how much
    /// was omitted.
    /// </summary>
    internal string Read()
    {
        var end = _end.Read(limitBytes);
        if (!IsCut)
            return end;
        // Trim further, because non-ASCII characters take more than one byte.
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
