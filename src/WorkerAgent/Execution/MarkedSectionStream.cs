using System.Buffers;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Removes the sections between two markers from a command's output.</summary>
internal abstract class MarkedSectionStream(Stream source, byte[] beginMarker, byte[] endMarker, int maxSectionBytes) : AsyncReadOnlyStream
{
    // These buffers hold unredacted output, so the first is pinned and both are cleared.
    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(StepOutputPump.ChunkBytes, pinned: true);
    private readonly ArrayBufferWriter<byte> _section = new();
    private int _start;
    private int _end;
    private bool _isInSection;
    private bool _isSourceEnded;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            if (TakeAllOutput(buffer.Span) is var count && (count > 0 || _isSourceEnded))
                return count;
            _buffer.AsSpan(_start.._end).CopyTo(_buffer);
            (_start, _end) = (0, _end - _start);
            var read = await source.ReadAsync(_buffer.AsMemory(_end), cancellationToken);
            (_end, _isSourceEnded) = (_end + read, read == 0);
        }
    }

    /// <param name="section">The bytes between two markers, or null if there are too many.</param>
    protected abstract void AddSection(byte[]? section);

    protected override void Dispose(bool disposing)
    {
        _section.Clear();
        _buffer.AsSpan().Clear();
        base.Dispose(disposing);
    }

    /// <summary>A section can make the redactor rebuild its matcher, so one read consumes as many as possible.</summary>
    private int TakeAllOutput(Span<byte> target)
    {
        var total = 0;
        while (TakeOutput(target[total..]) is > 0 and var count)
            total += count;
        return total;
    }

    /// <summary>Copies the next ordinary output, and consumes any sections before it. Returns 0 if more input is needed.</summary>
    private int TakeOutput(Span<byte> target)
    {
        while (true)
        {
            var pending = _buffer.AsSpan(_start.._end);
            var marker = _isInSection ? endMarker : beginMarker;
            var index = pending.IndexOf(marker);
            var length = index >= 0 ? index : pending.Length - (_isSourceEnded ? 0 : GetPartialMarkerLength(pending, marker));
            if (!_isInSection && length > 0)
            {
                length = Math.Min(length, target.Length);
                pending[..length].CopyTo(target);
                _start += length;
                return length;
            }

            if (_section.WrittenCount <= maxSectionBytes)
                _section.Write(pending[..length]);
            _start += length;
            if (index < 0)
                return 0;
            _start += marker.Length;
            if (_isInSection)
                CompleteSection();
            _isInSection = !_isInSection;
        }
    }

    private void CompleteSection()
    {
        var section = _section.WrittenCount <= maxSectionBytes ? _section.WrittenSpan.ToArray() : null;
        _section.Clear();
        AddSection(section);
    }

    private static int GetPartialMarkerLength(ReadOnlySpan<byte> bytes, byte[] marker)
    {
        for (var length = Math.Min(bytes.Length, marker.Length - 1); length > 0; length--)
            if (marker.AsSpan().StartsWith(bytes[^length..]))
                return length;
        return 0;
    }
}
