using System.Buffers;
using Cavra.Actors.Runbooks.Terminals;

namespace Cavra.Actors.WorkerAgent.Execution.Terminals;

/// <summary>Removes the snapshots of <see cref="ShellCaptureScript"/> from a command's standard output, and keeps the first and the last.</summary>
internal sealed class ShellSnapshotStream(Stream source, string nonce) : AsyncReadOnlyStream
{
    private const int MaxSnapshotBytes = 1024 * 1024;

    private readonly byte[] _beginMarker = ShellCaptureScript.GetBeginMarker(nonce);
    private readonly byte[] _endMarker = ShellCaptureScript.GetEndMarker(nonce);

    // These buffers hold unredacted output, so the first is pinned and both are cleared.
    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(StepOutputPump.ChunkBytes, pinned: true);
    private readonly ArrayBufferWriter<byte> _snapshot = new();
    private int _start;
    private int _end;
    private int _snapshotCount;
    private bool _isInSnapshot;
    private bool _isSourceEnded;

    /// <summary>The snapshot from before the script, or null if there is none.</summary>
    internal byte[]? Before { get; private set; }

    /// <summary>The snapshot from the end of the script, or null if it is missing, incomplete or too large.</summary>
    internal byte[]? After { get; private set; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            if (TakeOutput(buffer.Span) is var count && (count > 0 || _isSourceEnded))
                return count;
            _buffer.AsSpan(_start.._end).CopyTo(_buffer);
            (_start, _end) = (0, _end - _start);
            var read = await source.ReadAsync(_buffer.AsMemory(_end), cancellationToken);
            (_end, _isSourceEnded) = (_end + read, read == 0);
        }
    }

    protected override void Dispose(bool disposing)
    {
        _snapshot.Clear();
        foreach (var bytes in new[] { _buffer, Before, After })
            bytes.AsSpan().Clear();
        base.Dispose(disposing);
    }

    /// <summary>Copies the next ordinary output, and consumes any snapshots before it. Returns 0 if more input is needed.</summary>
    private int TakeOutput(Span<byte> target)
    {
        while (true)
        {
            var pending = _buffer.AsSpan(_start.._end);
            var marker = _isInSnapshot ? _endMarker : _beginMarker;
            var index = pending.IndexOf(marker);
            var length = index >= 0 ? index : pending.Length - (_isSourceEnded ? 0 : GetPartialMarkerLength(pending, marker));
            if (!_isInSnapshot && length > 0)
            {
                length = Math.Min(length, target.Length);
                pending[..length].CopyTo(target);
                _start += length;
                return length;
            }

            if (_snapshot.WrittenCount <= MaxSnapshotBytes)
                _snapshot.Write(pending[..length]);
            _start += length;
            if (index < 0)
                return 0;
            _start += marker.Length;
            if (_isInSnapshot)
                CompleteSnapshot();
            _isInSnapshot = !_isInSnapshot;
        }
    }

    private void CompleteSnapshot()
    {
        var snapshot = _snapshot.WrittenCount <= MaxSnapshotBytes ? _snapshot.WrittenSpan.ToArray() : null;
        _snapshot.Clear();
        After.AsSpan().Clear();
        (Before, After) = _snapshotCount++ == 0 ? (snapshot, null) : (Before, snapshot);
    }

    private static int GetPartialMarkerLength(ReadOnlySpan<byte> bytes, byte[] marker)
    {
        for (var length = Math.Min(bytes.Length, marker.Length - 1); length > 0; length--)
            if (marker.AsSpan().StartsWith(bytes[^length..]))
                return length;
        return 0;
    }
}
