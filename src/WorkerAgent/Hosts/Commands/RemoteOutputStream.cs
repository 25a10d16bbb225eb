using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Hosts.Commands;

/// <summary>
/// Extracts a remote command's output from the connector process's output, using begin and end marks. It excludes banners and shell profile
/// output before the begin mark, and the exit code after the end mark.
/// </summary>
/// <param name="sibling">The command's other stream, if the text before its begin mark should be included in this stream's preamble.</param>
internal sealed class RemoteOutputStream(Stream source, CommandOutputMarkers marks, RemoteOutputStream? sibling = null) : AsyncReadOnlyStream
{
    private const int MaxCapturedBytes = 8 * 1024;
    private const int MaxExitCodeDigits = 16;
    private readonly byte[] _beginMark = Encoding.ASCII.GetBytes(marks.Begin);
    private readonly byte[] _endMark = Encoding.ASCII.GetBytes(marks.End);
    private readonly byte[] _readBuffer = new byte[StepOutputPump.ChunkBytes];
    private readonly TaskCompletionSource _exitReceived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _outputRead = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<byte> _preamble = [];
    private readonly List<byte> _exitCodeDigits = [];
    private readonly List<byte> _trailer = [];
    private byte[] _partialMark = [];
    private ReadOnlyMemory<byte> _pendingOutput;

    /// <summary>Whether the begin mark has been read.</summary>
    internal bool HasStarted { get; private set; }

    /// <summary>The exit code that follows the end mark, or null if it has not been read.</summary>
    internal int? ExitCode { get; private set; }

    /// <summary>A status above 255 that the connector's script sent in place of an exit code.</summary>
    internal int? ScriptStatus { get; private set; }

    /// <summary>Completes when the exit code has been read or the stream ends.</summary>
    internal Task ExitReceived => _exitReceived.Task;

    /// <summary>Completes when all of the command's output has been read, at the end mark or the end of the stream.</summary>
    internal Task OutputRead => _outputRead.Task;

    /// <summary>The text that preceded the begin mark.</summary>
    internal string Preamble => string.Concat(sibling?.Preamble, Encoding.UTF8.GetString([.. _preamble]));

    /// <summary>The text that followed the exit code line.</summary>
    internal string Trailer => Encoding.UTF8.GetString([.. _trailer]);

    internal bool IsPastEndMark { get; private set; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_pendingOutput.IsEmpty)
        {
            var read = await source.ReadAsync(_readBuffer, cancellationToken);
            if (read == 0)
            {
                // The stream ended, so the bytes held back as a possible end mark are ordinary output.
                (_pendingOutput, _partialMark) = (HasStarted && !IsPastEndMark ? _partialMark : [], []);
                _exitReceived.TrySetResult();
                _outputRead.TrySetResult();
                if (_pendingOutput.IsEmpty)
                    return 0;
                break;
            }

            ProcessBytes([.. _partialMark, .. _readBuffer.AsSpan(0, read)]);
        }

        var count = Math.Min(buffer.Length, _pendingOutput.Length);
        _pendingOutput[..count].CopyTo(buffer);
        _pendingOutput = _pendingOutput[count..];
        return count;
    }

    private void ProcessBytes(byte[] bytes)
    {
        var offset = 0;
        if (!HasStarted)
        {
            var beginIndex = bytes.AsSpan().IndexOf(_beginMark);
            if (beginIndex < 0)
            {
                BufferPreamble(bytes, _beginMark);
                return;
            }

            AppendPreamble(bytes.AsSpan(0, beginIndex));
            (HasStarted, offset) = (true, beginIndex + _beginMark.Length);
        }

        if (IsPastEndMark)
        {
            _partialMark = [];
            ParseExitCodeAndTrailer(bytes.AsSpan(offset));
            return;
        }

        var endIndex = bytes.AsSpan(offset).IndexOf(_endMark);
        if (endIndex < 0)
        {
            var partialLength = GetPartialMarkLength(bytes.AsSpan(offset), _endMark);
            _partialMark = bytes[^partialLength..];
            _pendingOutput = bytes.AsMemory(offset, bytes.Length - offset - partialLength);
            return;
        }

        IsPastEndMark = true;
        _outputRead.TrySetResult();
        _partialMark = [];
        _pendingOutput = bytes.AsMemory(offset, endIndex);
        ParseExitCodeAndTrailer(bytes.AsSpan(offset + endIndex + _endMark.Length));
    }

    private void BufferPreamble(byte[] bytes, byte[] mark)
    {
        var partialLength = GetPartialMarkLength(bytes, mark);
        AppendPreamble(bytes.AsSpan(0, bytes.Length - partialLength));
        _partialMark = bytes[^partialLength..];
    }

    private void AppendPreamble(ReadOnlySpan<byte> bytes) => _preamble.AddRange(bytes[..Math.Min(bytes.Length, MaxCapturedBytes - _preamble.Count)]);

    private void ParseExitCodeAndTrailer(ReadOnlySpan<byte> bytes)
    {
        foreach (var value in bytes)
        {
            if (_exitCodeDigits.Count == MaxExitCodeDigits || _trailer.Count == MaxCapturedBytes)
                return;
            if (ExitCode is not null || ScriptStatus is not null)
            {
                _trailer.Add(value);
                continue;
            }

            if (value != (byte)'\n')
            {
                _exitCodeDigits.Add(value);
                continue;
            }

            if (int.TryParse(Encoding.ASCII.GetString([.. _exitCodeDigits]), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            {
                if (number <= 255)
                    ExitCode = number;
                else
                    ScriptStatus = number;
            }

            _exitReceived.TrySetResult();
        }
    }

    /// <summary>Returns the number of trailing bytes that could be the start of the mark.</summary>
    private static int GetPartialMarkLength(ReadOnlySpan<byte> bytes, byte[] mark)
    {
        for (var length = Math.Min(bytes.Length, mark.Length - 1); length > 0; length--)
            if (mark.AsSpan().StartsWith(bytes[^length..]))
                return length;
        return 0;
    }
}
