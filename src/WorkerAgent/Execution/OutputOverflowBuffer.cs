namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Retains the tail of a stream's output after the output limit is reached, and counts the bytes and lines that are dropped.</summary>
/// <param name="limitBytes">The maximum size of the tail.</param>
internal sealed class OutputOverflowBuffer(int limitBytes)
{
    private readonly TextTailBuffer _tail = new(limitBytes);
    private long _totalBytes;
    private long _totalLines;

    /// <summary>Whether any output has been dropped.</summary>
    internal bool IsTruncated => _totalBytes > limitBytes;

    internal void Append(string text)
    {
        _totalBytes += Encoding.UTF8.GetByteCount(text);
        _totalLines += text.AsSpan().Count('\n');
        _tail.Append(text);
    }

    /// <summary>
    /// Returns the retained tail. If output was dropped, the tail starts at a line boundary and is preceded by a line that states how much
    /// was omitted.
    /// </summary>
    internal string ReadTail()
    {
        var tail = _tail.ReadTail(limitBytes);
        if (!IsTruncated)
            return tail;
        // Trim further, because non-ASCII characters take more than one byte.
        while (Encoding.UTF8.GetByteCount(tail) is var bytes && bytes > limitBytes)
            tail = tail[Math.Max(1, (bytes - limitBytes) / 3)..];
        if (tail.IndexOf('\n', StringComparison.Ordinal) is var newlineIndex and >= 0 && newlineIndex < tail.Length - 1)
            tail = tail[(newlineIndex + 1)..];
        if (tail.Length > 0 && char.IsLowSurrogate(tail[0]))
            tail = tail[1..];
        var omittedBytes = _totalBytes - Encoding.UTF8.GetByteCount(tail);
        var omittedLines = _totalLines - tail.AsSpan().Count('\n');
        return string.Create(CultureInfo.InvariantCulture, $"\n[... {omittedBytes:N0} bytes ({omittedLines:N0} lines) omitted ...]\n{tail}");
    }
}
