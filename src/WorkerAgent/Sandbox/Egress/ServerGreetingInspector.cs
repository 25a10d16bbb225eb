namespace Cavra.Actors.WorkerAgent.Sandbox.Egress;

/// <summary>
/// Captures the first bytes from a server that should send a protocol greeting. An overloaded server sends a plain-text error instead,
/// which its client does not report.
/// </summary>
/// <param name="expected">The prefix of a line in a valid greeting.</param>
internal sealed class ServerGreetingInspector(string expected)
{
    private const int MaxCapturedBytes = 512;
    private readonly byte[] _buffer = new byte[MaxCapturedBytes];
    private int _length;

    /// <summary>The text that the server sent instead of the greeting, on one line. Null if it sent the greeting or nothing.</summary>
    internal string? RejectionMessage
    {
        get
        {
            var text = Encoding.UTF8.GetString(_buffer, 0, _length).ReplaceLineEndings(" ").Trim();
            return text.Length == 0 || text.Contains(expected, StringComparison.Ordinal) ? null : text;
        }
    }

    internal void Append(ReadOnlySpan<byte> bytes)
    {
        var count = Math.Min(bytes.Length, MaxCapturedBytes - _length);
        bytes[..count].CopyTo(_buffer.AsSpan(_length));
        _length += count;
    }
}
