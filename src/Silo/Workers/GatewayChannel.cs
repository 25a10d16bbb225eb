using System.Buffers;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Silo.Workers;

/// <summary>
/// Carries an <see cref="AgentLink"/> over grain calls. The worker keeps one call waiting for frames, so the silo never calls the worker. A worker
/// abandons the channel when any call fails, so frames need no sequence numbers.
/// </summary>
internal sealed class GatewayChannel(AgentClient client, AgentLink link, TimeSpan pingInterval, TimeProvider time, CancellationToken siloStopping)
{
    /// <summary>The refusal for a channel ID that does not belong to this connection.</summary>
    public static readonly Refusal Unknown = DescribeEnd(ChannelEnds.Unknown);

    private const int MaxMissedPings = 4;
    private readonly FrameLines _lines = new(link, isBatched: true);
    private long _heardAt = time.GetTimestamp();
    private long _idleReplyAt;
    private int _roundTripMs;
    private int _isTaking;
    private int _isAccepting;

    public string Id => link.ChannelId;

    /// <summary>Completes when the channel has closed and the worker's grain has been notified.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    /// <summary>Opens the channel at the worker's grain. Returns the refusal, or null.</summary>
    public async Task<Refusal?> OpenAsync(CancellationToken connectionClosed)
    {
        var reference = client.Refer(link);
        var isOpen = false;
        try
        {
            var refusal = (await client.Port.OpenChannel(Id, reference, TransportChannel.Grain)).Refusal;
            isOpen = refusal is null;
            return refusal;
        }
        finally
        {
            if (!isOpen) await link.Close("not opened");
            Completion = WatchAsync(reference, connectionClosed);
        }
    }

    public Task CloseAsync(string reason) => link.Close(reason);

    /// <summary>Validates the worker's frames and queues them for their runs.</summary>
    public Task<EndpointReply<bool>> AcceptFramesAsync(byte[]? message) =>
        Interlocked.Exchange(ref _isAccepting, 1) == 0 ? AcceptAloneAsync(message) : RejectOverlapAsync<bool>();

    /// <summary>Returns the next frames for the worker, or an empty message after one ping interval at the latest.</summary>
    public Task<EndpointReply<byte[]>> TakeFramesAsync(TimeSpan wait) =>
        Interlocked.Exchange(ref _isTaking, 1) == 0 ? TakeAloneAsync(wait) : RejectOverlapAsync<byte[]>();

    private static Refusal DescribeEnd(string reason) => Refusal.Of(ApiError.ChannelClosed, $"The channel is closed: {reason}.");

    private async Task<EndpointReply<bool>> AcceptAloneAsync(byte[]? message)
    {
        try
        {
            if (message is not { Length: <= FrameLines.MaxMessageBytes }) await link.Close(ChannelEnds.TooLarge);
            if (!link.Closed.IsCancellationRequested) await link.Accept(_lines.ReadMessage(message));
            if (link.HasTooManyFaults) await link.Close(ChannelEnds.TooManyFaults);
        }
        catch (OperationCanceledException)
        {
            // The channel has ended. The worker sends the frames again on its next channel.
        }
        finally
        {
            Volatile.Write(ref _isAccepting, 0);
        }

        return link.Closed.IsCancellationRequested ? new(false, DescribeEnd(link.CloseReason)) : new(true);
    }

    private async Task<EndpointReply<byte[]>> TakeAloneAsync(TimeSpan wait)
    {
        // A worker polls again immediately after an empty reply, so the time between the reply and this call is the round-trip time.
        if (_idleReplyAt != 0) _roundTripMs = (int)time.GetElapsedTime(_idleReplyAt).TotalMilliseconds;
        Volatile.Write(ref _heardAt, time.GetTimestamp());
        try
        {
            await WaitForFrameAsync(wait > TimeSpan.Zero && wait < pingInterval ? wait : pingInterval);
            if (link.Closed.IsCancellationRequested) return new(null, DescribeEnd(link.CloseReason));
            var buffer = new ArrayBufferWriter<byte>();
            _idleReplyAt = _lines.TryWriteMessage(buffer) ? 0 : time.GetTimestamp();
            return new(buffer.WrittenSpan.ToArray());
        }
        finally
        {
            Volatile.Write(ref _isTaking, 0);
        }
    }

    private async Task WaitForFrameAsync(TimeSpan wait)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(link.Closed);
        timeout.CancelAfter(wait);
        try
        {
            await link.WaitToSend(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            // No frame arrived in time, or the channel has ended.
        }
    }

    // Close the channel, because overlapping calls could reorder frames.
    private async Task<EndpointReply<T>> RejectOverlapAsync<T>()
    {
        await link.Close("the worker made overlapping calls on the channel");
        return new(default, DescribeEnd(link.CloseReason));
    }

    private async Task WatchAsync(IAgentChannel reference, CancellationToken connectionClosed)
    {
        try
        {
            await PingAsync(connectionClosed);
            // Do not report the close while this silo is stopping, because the healthy worker just moves to another silo. A report would
            // start the short failover grace period, and a slow reconnect would then fail the worker's runs. If the worker does not return,
            // its grain detects the missing pings.
            if (!siloStopping.IsCancellationRequested) await client.Port.CloseChannel(Id, link.CloseReason);
        }
        catch (Exception e) when (Outage.Is(e))
        {
            // The close could not be reported. The worker's grain will detect the missing pings instead.
        }
        finally
        {
            client.Release(reference);
            link.Dispose();
        }
    }

    private async Task PingAsync(CancellationToken connectionClosed)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(link.Closed, connectionClosed);
        using var timer = new PeriodicTimer(pingInterval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(ended.Token))
            {
                var silence = time.GetElapsedTime(Volatile.Read(ref _heardAt));
                if (silence > pingInterval * MaxMissedPings) await link.Close(ChannelEnds.Lost);
                else if (silence <= pingInterval * 1.5) await link.ReportAliveAsync(_roundTripMs).WaitAsync(ended.Token);
            }
        }
        catch (OperationCanceledException)
        {
            await link.Close("connection lost");
        }
    }
}
