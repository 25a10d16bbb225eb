using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using Cavra.Actors.Application.Workers.Frames;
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
public sealed partial class AgentLink : IAgentChannel, IDisposable
{
    /// <summary>
    /// The maximum number of queued outgoing frames. Exceeding it closes the channel, and both sides resend after the worker reconnects.
    /// </summary>
    public const int DownLimit = 4096;

    /// <summary>
    /// The maximum number of incoming frames that are waiting to be reported. At the limit, reading from the transport pauses.
    /// </summary>
    public const int UpLimit = 512;

    private static readonly TimeSpan ReasonTime = TimeSpan.FromMilliseconds(500);

    private const int MaxBatch = 256;
    private const int MaxFaults = 100;

    /// <summary>The maximum number of acknowledgements that are held to be sent with the next frame, and how long they are held.</summary>
    private const int MaxWaitingAcks = 64;
    private static readonly TimeSpan AckDelay = TimeSpan.FromMilliseconds(5);

    private readonly AgentClient _client;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Channel<AgentFrame> _down = Channel.CreateBounded<AgentFrame>(
        new BoundedChannelOptions(DownLimit) { SingleReader = true, FullMode = BoundedChannelFullMode.Wait }
    );
    private readonly SemaphoreSlim _room = new(UpLimit, UpLimit);
    private readonly CancellationTokenSource _closed = new();
    private readonly Lock _gate = new();
    private readonly Dictionary<SessionId, Queue<SessionFrame>> _queues = [];
    private readonly Queue<AgentFrame> _acks = new();
    private readonly Timer _ackTimer;
    private bool _isAckTimerSet;
    private readonly FrameRedaction _redaction;
    private int _disposed;
    private int _faults;

    public AgentLink(AgentClient client, string channelId, TimeProvider time, RedactionRules redaction, ILogger logger)
    {
        (_client, ChannelId, _time, _logger, Closed) = (client, channelId, time, logger, _closed.Token);
        _redaction = new FrameRedaction(redaction);
        // Transport delays use real time, regardless of the server's time provider.
        _ackTimer = new Timer(static link => ((AgentLink)link!).SendAcks(), this, Timeout.Infinite, Timeout.Infinite);
    }

    /// <summary>The worker that the certificate identifies.</summary>
    public WorkerId Worker => _client.Worker;

    /// <summary>The ID of this channel. Each connection of a worker has a different ID.</summary>
    public string ChannelId { get; }

    /// <summary>Waits until an outgoing frame is available. Returns false if the link has ended.</summary>
    public ValueTask<bool> WaitToSend(CancellationToken cancellationToken) => _down.Reader.WaitToReadAsync(cancellationToken);

    /// <summary>Dequeues the next outgoing frame in order. Held acknowledgements are returned after all other frames.</summary>
    public bool TryTake([MaybeNullWhen(false)] out AgentFrame frame)
    {
        if (_down.Reader.TryRead(out frame)) return true;
        lock (_gate) return _acks.TryDequeue(out frame);
    }

    /// <summary>Cancelled when the link must close. <see cref="CloseReason"/> then contains the reason.</summary>
    public CancellationToken Closed { get; }

    /// <summary>The reason that the link was closed.</summary>
    public string CloseReason { get; private set; } = "closed";

    /// <inheritdoc/>
    public Task Send(SessionFrame frame)
    {
        Queue(frame);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Closes the link after a short delay. The delay lets a more specific reason take precedence, such as the channel having been
    /// replaced.
    /// </summary>
    public async Task CloseSoon(string reason)
    {
        try
        {
            await Task.Delay(ReasonTime, _time, Closed);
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
        if (Closed.IsCancellationRequested) return Task.CompletedTask;
        CloseReason = reason;
        return Volatile.Read(ref _disposed) == 1 ? Task.CompletedTask : _closed.CancelAsync();
    }

    /// <summary>Whether the worker has sent so many malformed frames that the channel must close.</summary>
    public bool HasTooManyFaults => Volatile.Read(ref _faults) > MaxFaults;

    /// <summary>Queues incoming frames for reporting. Waits while too many frames are unreported.</summary>
    public async ValueTask Accept(IReadOnlyList<SessionFrame> frames)
    {
        // Split the frames into chunks within the limit. A larger batch would deadlock waiting for slots that it holds itself.
        foreach (var some in frames.Chunk(UpLimit)) await Enqueue(some);
    }

    private async ValueTask Enqueue(SessionFrame[] frames)
    {
        foreach (var frame in frames) await _room.WaitAsync(Closed);
        var redacted = new List<SessionFrame>(frames.Length);
        lock (_redaction)
            foreach (var frame in frames) redacted.Add(_redaction.Pass(frame));
        List<SessionId>? idle = null;
        lock (_gate)
        {
            foreach (var frame in redacted)
            {
                if (!_queues.TryGetValue(frame.SessionId, out var queue))
                {
                    _queues[frame.SessionId] = queue = new Queue<SessionFrame>();
                    (idle ??= []).Add(frame.SessionId);
                }

                queue.Enqueue(frame);
            }
        }

        foreach (var session in idle ?? []) _ = Pump(session);
    }

    /// <summary>Sends a <c>malformed_frame</c> acknowledgement for a frame that could not be read.</summary>
    public void Refuse(string? messageId, FrameFault fault)
    {
        Interlocked.Increment(ref _faults);
        Refused(Worker.Value, fault.ToString());
        Queue(new AckFrame { MessageId = messageId, Code = ApiError.MalformedFrame, Path = fault.Path, Expected = fault.Expected });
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

    private async Task Pump(SessionId session)
    {
        while (Next(session) is { } batch)
        {
            try
            {
                var receipts = await Report(session, batch);
                if (receipts.IsDefault) return;
                Acknowledge(session, batch, receipts);
            }
            catch (OperationCanceledException) when (Closed.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                // This includes cancelled calls. If this loop exited while the channel is open, the session's frames would never be
                // reported.
                ReportFailed(e, Worker.Value, session.Value);
                foreach (var frame in batch) Queue(new AckFrame { MessageId = frame.MessageId, Code = ApiError.InternalError });
            }
            finally
            {
                _room.Release(batch.Length);
            }
        }
    }

    // A session's queue stays in the dictionary while it is being drained, so that new frames join it instead of starting a second loop.
    private ImmutableArray<SessionFrame>? Next(SessionId session)
    {
        lock (_gate)
        {
            var queue = _queues[session];
            if (queue.Count == 0)
            {
                _queues.Remove(session);
                return null;
            }

            var batch = ImmutableArray.CreateBuilder<SessionFrame>(Math.Min(queue.Count, MaxBatch));
            while (batch.Count < batch.Capacity) batch.Add(queue.Dequeue());
            return batch.MoveToImmutable();
        }
    }

    private void Acknowledge(SessionId session, ImmutableArray<SessionFrame> batch, ImmutableArray<FrameReceipt> receipts)
    {
        Dictionary<(int Step, int Attempt, bool IsRollback), long>? outputs = null;
        for (var i = 0; i < batch.Length; i++)
        {
            if (batch[i] is StepOutputFrame output && (receipts[i].Accepted || receipts[i].AckedStreamSeq > 0))
            {
                outputs ??= [];
                var run = (output.StepNumber, output.Attempt, output.IsRollback);
                outputs[run] = Math.Max(outputs.GetValueOrDefault(run), receipts[i].AckedStreamSeq);
            }
            else if (receipts[i].Accepted)
            {
                QueueAck(new AckFrame { MessageId = batch[i].MessageId });
            }
            else
            {
                Queue(new AckFrame { MessageId = batch[i].MessageId, Code = receipts[i].Code ?? ApiError.StaleAssignment });
            }
        }

        foreach (var (run, sequence) in outputs ?? [])
            Queue(
                new OutputAckFrame
                {
                    SessionId = session,
                    StepNumber = run.Step,
                    StreamSeq = sequence,
                    Attempt = run.Attempt,
                    IsRollback = run.IsRollback,
                }
            );
    }

    /// <summary>
    /// Holds a success acknowledgement, which the worker does not wait for. It is sent with the next frame, usually the next command, or
    /// after a short delay.
    /// </summary>
    private void QueueAck(AckFrame ack)
    {
        bool isFull;
        lock (_gate)
        {
            _acks.Enqueue(ack);
            if (!_isAckTimerSet) SetAckTimer();
            isFull = _acks.Count >= MaxWaitingAcks;
        }

        if (isFull) SendAcks();
    }

    // One acknowledgement in the outbound channel is enough to wake the transport, which then dequeues the others.
    private void SendAcks()
    {
        lock (_gate)
        {
            _isAckTimerSet = false;
            if (!_acks.TryDequeue(out var ack)) return;
            Queue(ack);
            if (_acks.Count > 0) SetAckTimer();
        }
    }

    private void SetAckTimer() => _isAckTimerSet = Volatile.Read(ref _disposed) == 0 && _ackTimer.Change(AckDelay, Timeout.InfiniteTimeSpan);

    private void Queue(AgentFrame frame)
    {
        if (!_down.Writer.TryWrite(frame)) _ = Close(ChannelEnds.Full);
    }
}
