using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Reads standard output and standard error of a step's commands and delivers them as ordered chunks of at most 32 KiB, each buffered for
/// at most 100 ms. Reading pauses until the receiver accepts a chunk. If the output exceeds the limit, only the beginning and the tail of
/// each stream are kept.
/// </summary>
internal sealed class OutputPump : IAsyncDisposable
{
    internal const int ChunkBytes = 32 * 1024;
    internal const long DefaultLimitBytes = 64L * 1024 * 1024;
    internal const string Status = "status";

    /// <summary>The tails of all streams together get one sixteenth of the output limit.</summary>
    private const int PartOfEnds = 16;

    private const int LongestEnd = 1024 * 1024;
    private static readonly TimeSpan LongestHold = TimeSpan.FromMilliseconds(80);
    private readonly Func<OutputChunk, CancellationToken, ValueTask> _receive;
    private readonly TimeProvider _time;
    private readonly long _limitBytes;
    private readonly int _endBytes;
    private readonly long _beginBytes;
    private readonly CancellationToken _stop;
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly StringBuilder _pending = new();
    private readonly ITimer _timer;
    private readonly List<OutputStream> _streams = [];
    private (string Type, string? Host) _pendingOf = ("", null);
    private long _lastSent;
    private long _taken;

    /// <summary>Creates a pump for one step execution.</summary>
    /// <param name="cancellationToken">Stops waiting for the receiver. Remaining output is still read, but discarded.</param>
    /// <param name="commands">The number of commands that produce output, one per host.</param>
    internal OutputPump(
        Func<OutputChunk, CancellationToken, ValueTask> receive,
        TimeProvider time,
        long limitBytes,
        CancellationToken cancellationToken,
        int commands = 1
    )
    {
        (_receive, _time, _limitBytes, _stop) = (receive, time, limitBytes, cancellationToken);
        var streams = 2 * Math.Max(1, commands);
        _endBytes = (int)Math.Min(LongestEnd, limitBytes / PartOfEnds / streams);
        _beginBytes = limitBytes - ((long)streams * _endBytes);
        _lastSent = time.GetTimestamp();
        _timer = time.CreateTimer(_ => _ = FlushLate(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    internal long LastSeq { get; private set; }

    internal bool Truncated { get; private set; }

    /// <summary>Writes a status message from the worker as a separate chunk.</summary>
    internal Task Say(string text) => Locked(() => Deliver((Status, null), text));

    /// <summary>Reports per-host progress, in order with the output.</summary>
    internal Task Tell(ImmutableArray<HostProgress> hosts) => Locked(async () =>
    {
        await Send();
        await Deliver(("hosts", null), "", hosts);
    });

    /// <summary>Reads one stream to the end and forwards its content.</summary>
    internal async Task Pump(Stream source, OutputStream stream)
    {
        Open(stream);
        // The buffer holds unredacted output, so pin it to prevent the GC from copying it.
        var buffer = GC.AllocateUninitializedArray<byte>(ChunkBytes, pinned: true);
        while (await source.ReadAsync(buffer) is var read and > 0)
            await Take(stream, buffer.AsMemory(0, read));
        Array.Clear(buffer);
        await Close(stream);
    }

    /// <summary>Registers a stream whose bytes the caller reads and passes to <see cref="Take"/>.</summary>
    internal void Open(OutputStream stream)
    {
        lock (_streams)
            _streams.Add(stream);
    }

    /// <summary>Flushes the remaining text of a stream that has ended, and unregisters it.</summary>
    internal async Task Close(OutputStream stream)
    {
        await Locked(async () =>
        {
            await Append(stream, stream.End());
            if (stream.Rest is { } rest)
                await Put(stream, rest.Read());
            await Send();
        });
        lock (_streams)
            _streams.Remove(stream);
    }

    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        _turn.Dispose();
    }

    /// <summary>Writes bytes that were read from a registered stream.</summary>
    internal Task Take(OutputStream stream, ReadOnlyMemory<byte> bytes) => Locked(async () =>
    {
        var room = (int)Math.Min(bytes.Length, _beginBytes - _taken);
        _taken += room;
        if (room > 0)
            await Append(stream, stream.Push(bytes.Span[..room]));
        if (room < bytes.Length)
        {
            // The head of the output is full. Any text that the redactor is holding back at this point goes to the overflow buffer too.
            stream.Rest ??= new OutputRest(_endBytes);
            await Append(stream, stream.Push(bytes.Span[room..]));
        }

        if (stream.IsHolding)
            _timer.Change(LongestHold, Timeout.InfiniteTimeSpan);
    });

    private async ValueTask Append(OutputStream stream, string text)
    {
        if (stream.Rest is not { } rest)
        {
            await Put(stream, text);
            return;
        }

        rest.Append(text);
        if (Truncated || !rest.IsCut)
            return;
        Truncated = true;
        await Send();
        var limit = string.Create(CultureInfo.InvariantCulture, $"output limit of {_limitBytes} bytes reached");
        await Deliver((Status, null),
            $"{limit}. The step is still running. Only the last part of any further output is kept; it will be shown when the command finishes\n");
    }

    private async ValueTask Put(OutputStream stream, string text)
    {
        if (text.Length == 0)
            return;
        if (_pendingOf != (stream.Type, stream.Host))
        {
            await Send();
            _pendingOf = (stream.Type, stream.Host);
        }

        var wasEmpty = _pending.Length == 0;
        _pending.Append(text);
        // Send the first output after an idle period immediately, and batch only bursts.
        if (_pending.Length >= ChunkBytes || _time.GetElapsedTime(_lastSent) >= LongestHold)
            await Send();
        else if (wasEmpty)
            _timer.Change(LongestHold, Timeout.InfiniteTimeSpan);
    }

    private async Task FlushLate()
    {
        try
        {
            await Locked(async () =>
            {
                OutputStream[] streams;
                lock (_streams)
                    streams = [.. _streams];
                foreach (var stream in streams)
                    await Append(stream, stream.Idle());
                await Send();
            });
        }
        catch (Exception error) when (error is ObjectDisposedException or OperationCanceledException)
        {
            // The step finished while the timer was firing, so all output has already been sent.
        }
    }

    private async ValueTask Send()
    {
        if (_pending.Length == 0)
            return;
        var text = _pending.ToString();
        _pending.Clear();
        foreach (var piece in Pieces(text))
            await Deliver(_pendingOf, piece);
        _lastSent = _time.GetTimestamp();
    }

    private ValueTask Deliver((string Type, string? Host) of, string data, ImmutableArray<HostProgress> hosts = default) =>
        _stop.IsCancellationRequested
            ? ValueTask.CompletedTask
            : _receive(new OutputChunk(++LastSeq, of.Type, data) { Host = of.Host, Hosts = hosts }, _stop);

    private static IEnumerable<string> Pieces(string text)
    {
        // A UTF-16 code unit encodes to at most 3 UTF-8 bytes, so short text needs no measuring.
        if (text.Length <= ChunkBytes / 3)
        {
            yield return text;
            yield break;
        }

        var encoder = Encoding.UTF8.GetEncoder();
        var bytes = new byte[ChunkBytes];
        for (var start = 0; start < text.Length;)
        {
            encoder.Reset();
            encoder.Convert(text.AsSpan(start), bytes, flush: true, out var used, out _, out _);
            yield return text.Substring(start, used);
            start += used;
        }
    }

    private async Task Locked(Func<ValueTask> action)
    {
        await _turn.WaitAsync(CancellationToken.None);
        try
        {
            await action();
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // Canceled while waiting for the receiver. Keep draining the pipes and discard their content.
        }
        finally
        {
            _turn.Release();
        }
    }
}
