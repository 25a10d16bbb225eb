namespace Cavra.Actors.WorkerAgent.Sandbox.Egress;

/// <summary>
/// Captures the first bytes from a server that should send a protocol greeting. An overloaded server sends a plain-text error instead,
/// which its client does not report.
/// </summary>
/// <param name="expected">The prefix of a line in a valid greeting.</param>
internal sealed class Greeting(string expected)
{
    private const int MostBytes = 512;
    private readonly byte[] _first = new byte[MostBytes];
    private int _length;

    /// <summary>The text that the server sent instead of the greeting, on one line. Null if it sent the greeting or nothing.</summary>
    internal string? Refusal
    {
        get
        {
            var text = Encoding.UTF8.GetString(_first, 0, _length).ReplaceLineEndings(" ").Trim();
            return text.Length == 0 || text.Contains(expected, StringComparison.Ordinal) ? null : text;
        }
    }

    internal void Add(ReadOnlySpan<byte> bytes)
    {
        var taken = Math.Min(bytes.Length, MostBytes - _length);
        bytes[..taken].CopyTo(_first.AsSpan(_length));
        _length += taken;
    }
}
