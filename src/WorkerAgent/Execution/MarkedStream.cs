using Cavra.Actors.Runbooks.StepConnectors;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Extracts a remote command's output from the connector process's output, using begin and end marks. It excludes banners and shell profile
/// output before the begin mark, and the exit code after the end mark.
/// </summary>
/// <param name="beside">The command's other stream, if the text before its begin mark should be included in this stream's preamble.</param>
internal sealed class MarkedStream(Stream source, OutputMarks marks, MarkedStream? beside = null) : ReadOnlyStream
{
    private const int MostSaid = 8 * 1024;
    private const int MostDigits = 16;
    private readonly byte[] _begin = Encoding.ASCII.GetBytes(marks.Begin);
    private readonly byte[] _end = Encoding.ASCII.GetBytes(marks.End);
    private readonly byte[] _raw = new byte[OutputPump.ChunkBytes];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _outputRead = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<byte> _said = [];
    private readonly List<byte> _digits = [];
    private readonly List<byte> _report = [];
    private byte[] _rest = [];
    private ReadOnlyMemory<byte> _ready;

    /// <summary>Whether the begin mark has been read.</summary>
    internal bool Began { get; private set; }

    /// <summary>The exit code that follows the end mark, or null if it has not been read.</summary>
    internal int? ExitCode { get; private set; }

    /// <summary>A status above 255 that the connector's script sent in place of an exit code.</summary>
    internal int? Note { get; private set; }

    /// <summary>Completes when the exit code has been read or the stream ends.</summary>
    internal Task Ended => _ended.Task;

    /// <summary>Completes when all of the command's output has been read, at the end mark or the end of the stream.</summary>
    internal Task OutputRead => _outputRead.Task;

    /// <summary>The text that preceded the begin mark.</summary>
    internal string Said => string.Concat(beside?.Said, Encoding.UTF8.GetString([.. _said]));

    /// <summary>The text that followed the exit code line.</summary>
    internal string Report => Encoding.UTF8.GetString([.. _report]);

    private bool IsPast { get; set; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_ready.IsEmpty)
        {
            var read = await source.ReadAsync(_raw, cancellationToken);
            if (read == 0)
            {
                // The stream ended, so the bytes held back as a possible end mark are ordinary output.
                (_ready, _rest) = (Began && !IsPast ? _rest : [], []);
                _ended.TrySetResult();
                _outputRead.TrySetResult();
                if (_ready.IsEmpty)
                    return 0;
                break;
            }

            Take([.. _rest, .. _raw.AsSpan(0, read)]);
        }

        var count = Math.Min(buffer.Length, _ready.Length);
        _ready[..count].CopyTo(buffer);
        _ready = _ready[count..];
        return count;
    }

    private void Take(byte[] bytes)
    {
        var from = 0;
        if (!Began)
        {
            var at = bytes.AsSpan().IndexOf(_begin);
            if (at < 0)
            {
                Keep(bytes, _begin);
                return;
            }

            Say(bytes.AsSpan(0, at));
            (Began, from) = (true, at + _begin.Length);
        }

        if (IsPast)
        {
            _rest = [];
            TakeExit(bytes.AsSpan(from));
            return;
        }

        var end = bytes.AsSpan(from).IndexOf(_end);
        if (end < 0)
        {
            var held = Held(bytes.AsSpan(from), _end);
            _rest = bytes[^held..];
            _ready = bytes.AsMemory(from, bytes.Length - from - held);
            return;
        }

        IsPast = true;
        _outputRead.TrySetResult();
        _rest = [];
        _ready = bytes.AsMemory(from, end);
        TakeExit(bytes.AsSpan(from + end + _end.Length));
    }

    private void Keep(byte[] bytes, byte[] mark)
    {
        var held = Held(bytes, mark);
        Say(bytes.AsSpan(0, bytes.Length - held));
        _rest = bytes[^held..];
    }

    private void Say(ReadOnlySpan<byte> bytes) => _said.AddRange(bytes[..Math.Min(bytes.Length, MostSaid - _said.Count)]);

    private void TakeExit(ReadOnlySpan<byte> bytes)
    {
        foreach (var one in bytes)
        {
            if (_digits.Count == MostDigits || _report.Count == MostSaid)
                return;
            if (ExitCode is not null || Note is not null)
            {
                _report.Add(one);
                continue;
            }

            if (one != (byte)'\n')
            {
                _digits.Add(one);
                continue;
            }

            if (int.TryParse(Encoding.ASCII.GetString([.. _digits]), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            {
                if (number <= 255)
                    ExitCode = number;
                else
                    Note = number;
            }

            _ended.TrySetResult();
        }
    }

    /// <summary>Returns the number of trailing bytes that could be the start of the mark.</summary>
    private static int Held(ReadOnlySpan<byte> bytes, byte[] mark)
    {
        for (var length = Math.Min(bytes.Length, mark.Length - 1); length > 0; length--)
            if (mark.AsSpan().StartsWith(bytes[^length..]))
                return length;
        return 0;
    }
}
