namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>Reassembles a step's output chunks, which can be split at any position, into lines.</summary>
internal sealed class OutputLineAssembler
{
    // Longer lines are emitted in pieces to bound memory use.
    internal const int MaxLineLength = 16 << 10;
    private readonly Dictionary<(int Step, string Stream, string Host), StringBuilder> _partialLines = [];

    /// <summary>
    /// Appends a chunk and returns the lines that it completes. A line that is repeatedly overwritten with carriage returns, such as a
    /// progress bar, is returned once per chunk.
    /// </summary>
    internal IEnumerable<string> AppendChunk(int step, string stream, string data, string host = "")
    {
        if (!_partialLines.TryGetValue((step, stream, host), out var line)) _partialLines[(step, stream, host)] = line = new StringBuilder();
        string? overwritten = null;
        foreach (var character in data)
        {
            if (character != '\n' && line.Length > 0 && line[^1] == '\r')
            {
                overwritten = line.ToString(0, line.Length - 1);
                line.Clear();
            }
            if (character == '\n' || line.Length >= MaxLineLength)
            {
                if (line.Length > 0 && line[^1] == '\r') line.Length--;
                yield return line.ToString();
                line.Clear();
                overwritten = null;
            }
            if (character != '\n') line.Append(character);
        }
        if (overwritten is { Length: > 0 }) yield return overwritten;
    }

    /// <summary>Returns and clears the unterminated lines of a step that has ended.</summary>
    internal IEnumerable<(string Stream, string Line, string Host)> Flush(int step)
    {
        foreach (var key in _partialLines.Keys.Where(k => k.Step == step).ToList())
        {
            if (_partialLines.Remove(key, out var line) && line.Length > 0)
                yield return (key.Stream, line.ToString(), key.Host);
        }
    }
}
