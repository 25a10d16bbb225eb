using System.Text.RegularExpressions;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Keeps the unredacted tail of a stream, only for matching the runbook's expected pattern. Redaction must not affect whether a step
/// succeeds. The bytes may contain secrets, so the buffers are pinned and cleared after use.
/// </summary>
internal sealed class UnredactedTailBuffer(int limit) : IDisposable
{
    private byte[] _bytes = GC.AllocateUninitializedArray<byte>(4096, pinned: true);
    private int _length;

    internal void Append(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > limit)
            bytes = bytes[^limit..];
        if (_length + bytes.Length > 2 * limit)
        {
            // Let the buffer grow to twice the limit, so that bytes are shifted occasionally instead of on every write.
            var kept = limit - bytes.Length;
            _bytes.AsSpan(_length - kept, kept).CopyTo(_bytes);
            _length = kept;
        }

        if (_length + bytes.Length > _bytes.Length)
            GrowBuffer(_length + bytes.Length);
        bytes.CopyTo(_bytes.AsSpan(_length));
        _length += bytes.Length;
    }

    /// <summary>Returns whether the tail matches a regular expression.</summary>
    /// <exception cref="RegexMatchTimeoutException">The search exceeded its limit.</exception>
    internal bool IsMatch(BoundedRegex pattern)
    {
        var start = Math.Max(0, _length - limit);
        var text = GC.AllocateUninitializedArray<char>(Encoding.UTF8.GetMaxCharCount(_length - start), pinned: true);
        try
        {
            var length = Encoding.UTF8.GetChars(_bytes.AsSpan(start, _length - start), text);
            return pattern.IsMatch(text.AsSpan(0, length));
        }
        finally
        {
            Array.Clear(text);
        }
    }

    public void Dispose() => Array.Clear(_bytes);

    private void GrowBuffer(int minCapacity)
    {
        var larger = GC.AllocateUninitializedArray<byte>(
            Math.Min(Math.Max(minCapacity, 2 * _bytes.Length), Math.Max(minCapacity, 2 * limit)), pinned: true);
        _bytes.AsSpan(0, _length).CopyTo(larger);
        Array.Clear(_bytes);
        _bytes = larger;
    }
}
