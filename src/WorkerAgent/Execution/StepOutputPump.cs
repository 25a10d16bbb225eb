using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Reads standard output and standard error of a step's commands and delivers them as ordered chunks of at most 32 KiB, each buffered for
/// at most 100 ms. Reading pauses until the receiver accepts a chunk. If the output exceeds the limit, only the beginning and the tail of
/// each stream are kept.
/// </summary>
internal sealed class StepOutputPump : IAsyncDisposable
{
    internal const int ChunkBytes = 32 * 1024;
    internal const long DefaultLimitBytes = 64L * 1024 * 1024;
    internal const string StatusChunkType = "status";

    /// <summary>The tails of all streams together get one sixteenth of the output limit.</summary>
    private const int TailBudgetDivisor = 16;

    private const int MaxTailBytes = 1024 * 1024;
    private static readonly TimeSpan MaxBufferDelay = TimeSpan.FromMilliseconds(80);
    private readonly Func<OutputChunk, CancellationToken, ValueTask> _receive;
    private readonly TimeProvider _time;
    private readonly long _limitBytes;
    private readonly int _tailBytes;
    private readonly long _headBytes;
    private readonly CancellationToken _cancellationToken;
    private readonly SemaphoreSlim _writeLock = new(1, 1);
    private readonly StringBuilder _pending = new();
    private readonly ITimer _flushTimer;
    private readonly List<RedactingOutputDecoder> _streams = [];
    private (string Type, string? Host) _pendingSource = ("", null);
    private long? _lastSentAt;
    private long _headBytesUsed;

    /// <summary>Creates a pump for one step execution.</summary>
    /// <param name="cancellationToken">Stops waiting for the receiver. Remaining output is still read, but discarded.</param>
    /// <param name="commandCount">The number of commands that produce output, one per host.</param>
    internal StepOutputPump(
        Func<OutputChunk, CancellationToken, ValueTask> receive,
        TimeProvider time,
        long limitBytes,
        CancellationToken cancellationToken,
        int commandCount = 1
    )
    {
        (_receive, _time, _limitBytes, _cancellationToken) = (receive, time, limitBytes, cancellationToken);
        var streamCount = 2 * Math.Max(1, commandCount);
        _tailBytes = (int)Math.Min(MaxTailBytes, limitBytes / TailBudgetDivisor / streamCount);
        _headBytes = limitBytes - ((long)streamCount * _tailBytes);
        _flushTimer = time.CreateTimer(_ => _ = FlushOnTimerAsync(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    internal long LastSequenceNumber { get; private set; }

    internal bool IsTruncated { get; private set; }

    /// <summary>Writes a status message from the worker as a separate chunk.</summary>
    internal Task WriteStatusAsync(string text) => RunUnderLockAsync(() => DeliverChunkAsync((StatusChunkType, null), text));

    /// <summary>Reports per-host progress, in order with the output.</summary>
    internal Task ReportHostProgressAsync(ImmutableArray<HostProgress> hosts) => RunUnderLockAsync(async () =>
    {
        await FlushPendingAsync();
        await DeliverChunkAsync(("hosts", null), "", hosts);
    });

    /// <summary>Numbers and delivers a chunk of evidence, in order with the output. Returns false if the server may not have it.</summary>
    internal async Task<bool> ReportEvidenceAsync(OutputChunk evidence)
    {
        try
        {
            await RunUnderLockAsync(async () =>
            {
                await FlushPendingAsync();
                if (!_cancellationToken.IsCancellationRequested)
                    await _receive(evidence with { SequenceNumber = ++LastSequenceNumber }, _cancellationToken);
            });
            return !_cancellationToken.IsCancellationRequested;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Reads one stream to the end and forwards its content.</summary>
    internal async Task PumpStreamAsync(Stream source, RedactingOutputDecoder stream)
    {
        RegisterStream(stream);
        // The buffer holds unredacted output, so pin it to prevent the GC from copying it.
        var buffer = GC.AllocateUninitializedArray<byte>(ChunkBytes, pinned: true);
        while (await source.ReadAsync(buffer) is var read and > 0)
            await WriteBytesAsync(stream, buffer.AsMemory(0, read));
        Array.Clear(buffer);
        await CompleteStreamAsync(stream);
    }

    /// <summary>Registers a stream whose bytes the caller reads and passes to <see cref="WriteBytesAsync"/>.</summary>
    internal void RegisterStream(RedactingOutputDecoder stream)
    {
        lock (_streams)
            _streams.Add(stream);
    }

    /// <summary>Flushes the remaining text of a stream that has ended, and unregisters it.</summary>
    internal async Task CompleteStreamAsync(RedactingOutputDecoder stream)
    {
        await RunUnderLockAsync(async () =>
        {
            await AppendTextAsync(stream, stream.FlushFinal());
            if (stream.Overflow is { } overflow)
                await BufferTextAsync(stream, overflow.ReadTail());
            await FlushPendingAsync();
        });
        lock (_streams)
            _streams.Remove(stream);
    }

    public async ValueTask DisposeAsync()
    {
        await _flushTimer.DisposeAsync();
        _writeLock.Dispose();
    }

    /// <summary>Writes bytes that were read from a registered stream.</summary>
    internal Task WriteBytesAsync(RedactingOutputDecoder stream, ReadOnlyMemory<byte> bytes) => RunUnderLockAsync(async () =>
    {
        var headLength = (int)Math.Min(bytes.Length, _headBytes - _headBytesUsed);
        _headBytesUsed += headLength;
        if (headLength > 0)
            await AppendTextAsync(stream, stream.ProcessBytes(bytes.Span[..headLength]));
        if (headLength < bytes.Length)
        {
            // The head of the output is full. Any text that the redactor is holding back at this point goes to the overflow buffer too.
            stream.Overflow ??= new OutputOverflowBuffer(_tailBytes);
            await AppendTextAsync(stream, stream.ProcessBytes(bytes.Span[headLength..]));
        }

        if (stream.HasPendingText)
            _flushTimer.Change(MaxBufferDelay, Timeout.InfiniteTimeSpan);
    });

    private async ValueTask AppendTextAsync(RedactingOutputDecoder stream, string text)
    {
        if (stream.Overflow is not { } overflow)
        {
            await BufferTextAsync(stream, text);
            return;
        }

        overflow.Append(text);
        if (IsTruncated || !overflow.IsTruncated)
            return;
        IsTruncated = true;
        await FlushPendingAsync();
        var limitMessage = string.Create(CultureInfo.InvariantCulture, $"{PhraseFallback.OutputLimit}{_limitBytes} bytes reached");
        await DeliverChunkAsync((StatusChunkType, null),
            $"{limitMessage}. The step is still running. Only the last part of any further output is kept; it will be shown when the command finishes\n");
    }

    private async ValueTask BufferTextAsync(RedactingOutputDecoder stream, string text)
    {
        if (text.Length == 0)
            return;
        if (_pendingSource != (stream.Type, stream.Host))
        {
            await FlushPendingAsync();
            _pendingSource = (stream.Type, stream.Host);
        }

        var wasEmpty = _pending.Length == 0;
        _pending.Append(text);
        // Send the step's first output, and the first output after an idle period, immediately. Batch only bursts.
        if (_pending.Length >= ChunkBytes || _lastSentAt is not { } lastSentAt || _time.GetElapsedTime(lastSentAt) >= MaxBufferDelay)
            await FlushPendingAsync();
        else if (wasEmpty)
            _flushTimer.Change(MaxBufferDelay, Timeout.InfiniteTimeSpan);
    }

    private async Task FlushOnTimerAsync()
    {
        try
        {
            await RunUnderLockAsync(async () =>
            {
                RedactingOutputDecoder[] streams;
                lock (_streams)
                    streams = [.. _streams];
                foreach (var stream in streams)
                    await AppendTextAsync(stream, stream.FlushOnIdle());
                await FlushPendingAsync();
            });
        }
        catch (Exception error) when (error is ObjectDisposedException or OperationCanceledException)
        {
            // The step finished while the timer was firing, so all output has already been sent.
        }
    }

    private async ValueTask FlushPendingAsync()
    {
        if (_pending.Length == 0)
            return;
        var text = _pending.ToString();
        _pending.Clear();
        foreach (var piece in SplitIntoChunks(text))
            await DeliverChunkAsync(_pendingSource, piece);
        _lastSentAt = _time.GetTimestamp();
    }

    private ValueTask DeliverChunkAsync((string Type, string? Host) source, string data, ImmutableArray<HostProgress> hosts = default) =>
        _cancellationToken.IsCancellationRequested
            ? ValueTask.CompletedTask
            : _receive(new OutputChunk(++LastSequenceNumber, source.Type, data) { Host = source.Host, Hosts = hosts }, _cancellationToken);

    private static IEnumerable<string> SplitIntoChunks(string text)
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

    private async Task RunUnderLockAsync(Func<ValueTask> action)
    {
        await _writeLock.WaitAsync(CancellationToken.None);
        try
        {
            await action();
        }
        catch (OperationCanceledException) when (_cancellationToken.IsCancellationRequested)
        {
            // Canceled while waiting for the receiver. Keep draining the pipes and discard their content.
        }
        finally
        {
            _writeLock.Release();
        }
    }
}
