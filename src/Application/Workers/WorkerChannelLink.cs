using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using Cavra.Actors.Application.Workers.Frames;
using Cavra.Actors.Credentials;
using Cavra.Actors.Identity;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Workers;

/// <summary>
/// The transport-independent part of a worker's channel. It reports incoming frames to their sessions (in order per session, in parallel
/// across sessions), batches acknowledgements, and queues outgoing frames. The transport is either a WebSocket or the in-process engine.
/// </summary>
public sealed partial class WorkerChannelLink : IAgentChannel, IDisposable
{
    /// <summary>
    /// The maximum number of queued outgoing frames. Exceeding it closes the channel, and both sides resend after the worker reconnects.
    /// </summary>
    public const int MaxOutboundFrames = 4096;

    /// <summary>
    /// The maximum number of incoming frames that are waiting to be reported. At the limit, reading from the transport pauses.
    /// </summary>
    public const int MaxInboundFrames = 512;

    private static readonly TimeSpan CloseDelay = TimeSpan.FromMilliseconds(500);

    private const int MaxBatchSize = 256;
    private const int MaxMalformedFrames = 100;

    /// <summary>The maximum number of acknowledgements that are held to be sent with the next frame, and how long they are held.</summary>
    private const int MaxPendingAcks = 64;
    private static readonly TimeSpan AckDelay = TimeSpan.FromMilliseconds(25);

    private readonly WorkerGrainClient _client;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Channel<AgentFrame> _outbound = Channel.CreateBounded<AgentFrame>(
        new BoundedChannelOptions(MaxOutboundFrames) { SingleReader = true, FullMode = BoundedChannelFullMode.Wait }
    );
    private readonly SemaphoreSlim _inboundSlots = new(MaxInboundFrames, MaxInboundFrames);
    private readonly CancellationTokenSource _closed = new();
    private readonly Lock _lock = new();
    private readonly Dictionary<SessionId, Queue<SessionFrame>> _queues = [];
    private readonly Queue<AgentFrame> _acks = new();
    private readonly Timer _ackTimer;
    private bool _isAckTimerSet;
    private readonly FrameRedactor _redaction;
    private int _disposed;
    private int _malformedCount;

    public WorkerChannelLink(WorkerGrainClient client, string channelId, TimeProvider time, RedactionRules redaction, ILogger logger)
    {
        (_client, ChannelId, _time, _logger, ClosedToken) = (client, channelId, time, logger, _closed.Token);
        _redaction = new FrameRedactor(redaction);
        // Transport delays use real time, regardless of the server's time provider.
        _ackTimer = new Timer(static link => ((WorkerChannelLink)link!).FlushAcks(), this, Timeout.Infinite, Timeout.Infinite);
    }

    /// <summary>The worker that the certificate identifies.</summary>
    public WorkerId Worker => _client.Worker;

    /// <summary>The ID of this channel. Each connection of a worker has a different ID.</summary>
    public string ChannelId { get; }

    /// <summary>Waits until an outgoing frame is available. Returns false if the link has ended.</summary>
    public ValueTask<bool> WaitForOutboundFrameAsync(CancellationToken cancellationToken) => _outbound.Reader.WaitToReadAsync(cancellationToken);

    /// <summary>Dequeues the next outgoing frame in order. Held acknowledgements are returned after all other frames.</summary>
    public bool TryDequeueOutbound([MaybeNullWhen(false)] out AgentFrame frame)
    {
        if (_outbound.Reader.TryRead(out frame)) return true;
        lock (_lock) return _acks.TryDequeue(out frame);
    }

    /// <summary>Cancelled when the link must close. <see cref="CloseReason"/> then contains the reason.</summary>
    public CancellationToken ClosedToken { get; }

    /// <summary>The reason that the link was closed.</summary>
    public string CloseReason { get; private set; } = "closed";

    /// <inheritdoc/>
    public Task Send(SessionFrame frame)
    {
        if (frame is CancelFrame) EndRead(frame.SessionId);
        EnqueueOutbound(frame);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Closes the link after a short delay. The delay lets a more specific reason take precedence, such as the channel having been
    /// replaced.
    /// </summary>
    public async Task CloseAfterDelayAsync(string reason)
    {
        try
        {
            await Task.Delay(CloseDelay, _time, ClosedToken);
            await Close(reason);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The link was already closed with another reason.
        }
    }

    /// <inheritdoc/>
    public Task Close(string reason)
    {
        if (ClosedToken.IsCancellationRequested) return Task.CompletedTask;
        CloseReason = reason;
        return Volatile.Read(ref _disposed) == 1 ? Task.CompletedTask : _closed.CancelAsync();
    }

    /// <summary>Whether the worker has sent so many malformed frames that the channel must close.</summary>
    public bool HasTooManyMalformedFrames => Volatile.Read(ref _malformedCount) > MaxMalformedFrames;

    /// <summary>Queues incoming frames for reporting. Waits while too many frames are unreported.</summary>
    public async ValueTask AcceptInboundFramesAsync(IReadOnlyList<SessionFrame> frames)
    {
        // Split the frames into chunks within the limit. A larger batch would deadlock waiting for slots that it holds itself.
        foreach (var chunk in frames.Chunk(MaxInboundFrames)) await EnqueueInboundAsync(chunk);
    }

    private async ValueTask EnqueueInboundAsync(SessionFrame[] frames)
    {
        foreach (var frame in frames) await _inboundSlots.WaitAsync(ClosedToken);
        var redacted = new List<SessionFrame>(frames.Length);
        lock (_redaction)
            foreach (var frame in frames) redacted.Add(_redaction.RedactFrame(frame));
        List<SessionId>? newSessions = null;
        lock (_lock)
        {
            foreach (var frame in redacted)
            {
                if (!_queues.TryGetValue(frame.SessionId, out var queue))
                {
                    _queues[frame.SessionId] = queue = new Queue<SessionFrame>();
                    (newSessions ??= []).Add(frame.SessionId);
                }

                queue.Enqueue(frame);
                EndDelayIfUrgent(frame, queue);
                if (!CanWaitForResult(frame) || !HasRoomToDelay(queue)) EndRead(frame.SessionId);
            }
        }

        foreach (var session in newSessions ?? []) _ = DrainSessionQueueAsync(session);
    }

    /// <summary>Sends a <c>malformed_frame</c> acknowledgement for a frame that could not be read.</summary>
    public void RejectMalformedFrame(string? messageId, FrameValidationError fault)
    {
        Interlocked.Increment(ref _malformedCount);
        LogFrameRejected(Worker.Value, fault.ToString());
        EnqueueOutbound(new AckFrame { MessageId = messageId, Code = ApiError.MalformedFrame, Path = fault.Path, Expected = fault.Expected });
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 1) return;
        _ackTimer.Dispose();
        lock (_redaction) _redaction.Dispose();
        _closed.Cancel();
        _closed.Dispose();
    }

    private async Task DrainSessionQueueAsync(SessionId session)
    {
        await WaitForReadResultAsync(session);
        while (DequeueBatch(session) is { } batch)
        {
            try
            {
                var receipts = await ReportWithRetryAsync(session, batch);
                if (receipts.IsDefault) return;
                AcknowledgeBatch(session, batch, receipts);
            }
            catch (OperationCanceledException) when (ClosedToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                // This includes cancelled calls. If this loop exited while the channel is open, the session's frames would never be
                // reported.
                LogReportFailed(e, Worker.Value, session.Value);
                foreach (var frame in batch.Where(frame => frame is not LeaseFrame))
                    EnqueueOutbound(new AckFrame { MessageId = frame.MessageId, Code = ApiError.InternalError });
            }
            finally
            {
                ReleaseInboundSlots(batch);
            }

            await WaitForHostFramesAsync(session, batch);
            await WaitForReadResultAsync(session);
        }
    }

    // A session's queue stays in the dictionary while it is being drained, so that new frames join it instead of starting a second loop.
    private ImmutableArray<SessionFrame>? DequeueBatch(SessionId session)
    {
        lock (_lock)
        {
            var queue = _queues[session];
            if (queue.Count == 0)
            {
                _queues.Remove(session);
                return null;
            }

            var batch = ImmutableArray.CreateBuilder<SessionFrame>(Math.Min(queue.Count, MaxBatchSize));
            while (batch.Count < batch.Capacity) batch.Add(queue.Dequeue());
            return batch.MoveToImmutable();
        }
    }

    private void AcknowledgeBatch(SessionId session, ImmutableArray<SessionFrame> batch, ImmutableArray<FrameReceipt> receipts)
    {
        Dictionary<(int Step, int Attempt, bool IsRollback), long>? outputs = null;
        for (var i = 0; i < batch.Length; i++)
        {
            if (batch[i] is LeaseFrame) continue;
            if (batch[i] is StepOutputFrame output && (receipts[i].Accepted || receipts[i].AckedStreamSeq > 0))
            {
                outputs ??= [];
                var attemptKey = (output.StepNumber, output.Attempt, output.IsRollback);
                outputs[attemptKey] = Math.Max(outputs.GetValueOrDefault(attemptKey), receipts[i].AckedStreamSeq);
            }
            else if (receipts[i].Accepted)
            {
                EnqueueDelayedAck(new AckFrame { MessageId = batch[i].MessageId });
            }
            else
            {
                EnqueueOutbound(new AckFrame { MessageId = batch[i].MessageId, Code = receipts[i].Code ?? ApiError.StaleAssignment });
            }
        }

        foreach (var (attemptKey, sequence) in outputs ?? [])
            EnqueueOutbound(
                new OutputAckFrame
                {
                    SessionId = session,
                    StepNumber = attemptKey.Step,
                    StreamSeq = sequence,
                    Attempt = attemptKey.Attempt,
                    IsRollback = attemptKey.IsRollback,
                }
            );
    }

    /// <summary>
    /// Holds a success acknowledgement, which the worker does not wait for. It is sent with the next frame, usually the next command, or
    /// after a short delay.
    /// </summary>
    private void EnqueueDelayedAck(AckFrame ack)
    {
        bool isFull;
        lock (_lock)
        {
            _acks.Enqueue(ack);
            if (!_isAckTimerSet) SetAckTimer();
            isFull = _acks.Count >= MaxPendingAcks;
        }

        if (isFull) FlushAcks();
    }

    // One acknowledgement in the outbound channel is enough to wake the transport, which then dequeues the others.
    private void FlushAcks()
    {
        lock (_lock)
        {
            _isAckTimerSet = false;
            if (!_acks.TryDequeue(out var ack))
                return;
            EnqueueOutbound(ack);
            if (_acks.Count > 0) SetAckTimer();
        }
    }

    private void SetAckTimer() => _isAckTimerSet = Volatile.Read(ref _disposed) == 0 && _ackTimer.Change(AckDelay, Timeout.InfiniteTimeSpan);

    private void EnqueueOutbound(AgentFrame frame)
    {
        if (!_outbound.Writer.TryWrite(frame)) _ = Close(ChannelCloseReasons.SendQueueFull);
    }
}
