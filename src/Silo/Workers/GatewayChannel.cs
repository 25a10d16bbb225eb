using System.Buffers;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Silo.Workers;

/// <summary>
/// Carries an <see cref="WorkerChannelLink"/> over grain calls. The worker keeps one call waiting for frames, so the silo never calls the
/// worker. A worker
/// abandons the channel when any call fails, so frames need no sequence numbers.
/// </summary>
internal sealed class GatewayChannel(
    WorkerGrainClient client, WorkerChannelLink link, TimeSpan pingInterval, TimeProvider time, CancellationToken siloStopping)
{
    /// <summary>The refusal for a channel ID that does not belong to this connection.</summary>
    public static readonly Refusal UnknownChannelRefusal = CreateClosedRefusal(ChannelCloseReasons.UnknownChannel);

    private const int MaxMissedPings = 4;
    private readonly FrameMessageCodec _lines = new(link, isBatched: true);
    private long _lastPollAt = time.GetTimestamp();
    private long _idleReplyAt;
    private int _roundTripMs;
    private int _isPolling;
    private int _isAccepting;

    public string Id => link.ChannelId;

    /// <summary>Completes when the channel has closed and the worker's grain has been notified.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    /// <summary>Opens the channel at the worker's grain. Returns the refusal, or null.</summary>
    public async Task<Refusal?> OpenAsync(CancellationToken connectionClosed)
    {
        var reference = client.CreateChannelReference(link);
        var isOpen = false;
        try
        {
            var (worker, refusal) = await client.WorkerGrain.OpenChannelAsync(Id, reference, TransportChannel.Grain);
            _lines.UseCapabilitiesOf(worker);
            isOpen = refusal is null;
            return refusal;
        }
        finally
        {
            if (!isOpen) await link.Close("not opened");
            Completion = MonitorUntilClosedAsync(reference, connectionClosed);
        }
    }

    public Task CloseAsync(string reason) => link.Close(reason);

    /// <summary>Validates the worker's frames and queues them for their runs.</summary>
    public Task<EndpointReply<bool>> AcceptFramesAsync(byte[]? message) =>
        Interlocked.Exchange(ref _isAccepting, 1) == 0 ? AcceptFramesCoreAsync(message) : RejectOverlapAsync<bool>();

    /// <summary>Returns the next frames for the worker, or an empty message after one ping interval at the latest.</summary>
    public Task<EndpointReply<byte[]>> PollFramesAsync(TimeSpan wait) =>
        Interlocked.Exchange(ref _isPolling, 1) == 0 ? PollFramesCoreAsync(wait) : RejectOverlapAsync<byte[]>();

    private static Refusal CreateClosedRefusal(string reason) => Refusal.Create(ApiError.ChannelClosed, $"The channel is closed: {reason}.");

    private async Task<EndpointReply<bool>> AcceptFramesCoreAsync(byte[]? message)
    {
        try
        {
            if (message is not { Length: <= FrameMessageCodec.MaxMessageBytes }) await link.Close(ChannelCloseReasons.MessageTooLarge);
            if (!link.ClosedToken.IsCancellationRequested) await link.AcceptInboundFramesAsync(_lines.ReadMessage(message));
            if (link.HasTooManyMalformedFrames) await link.Close(ChannelCloseReasons.TooManyMalformedFrames);
        }
        catch (OperationCanceledException)
        {
            // The channel has ended. The worker sends the frames again on its next channel.
        }
        finally
        {
            Volatile.Write(ref _isAccepting, 0);
        }

        return link.ClosedToken.IsCancellationRequested ? new(false, CreateClosedRefusal(link.CloseReason)) : new(true);
    }

    private async Task<EndpointReply<byte[]>> PollFramesCoreAsync(TimeSpan wait)
    {
        // A worker polls again immediately after an empty reply, so the time between the reply and this call is the round-trip time.
        if (_idleReplyAt != 0) _roundTripMs = (int)time.GetElapsedTime(_idleReplyAt).TotalMilliseconds;
        Volatile.Write(ref _lastPollAt, time.GetTimestamp());
        try
        {
            await WaitForFrameAsync(wait > TimeSpan.Zero && wait < pingInterval ? wait : pingInterval);
            if (link.ClosedToken.IsCancellationRequested) return new(null, CreateClosedRefusal(link.CloseReason));
            var buffer = new ArrayBufferWriter<byte>();
            _idleReplyAt = _lines.TryWriteMessage(buffer) ? 0 : time.GetTimestamp();
            return new(buffer.WrittenSpan.ToArray());
        }
        finally
        {
            Volatile.Write(ref _isPolling, 0);
        }
    }

    private async Task WaitForFrameAsync(TimeSpan wait)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(link.ClosedToken);
        timeout.CancelAfter(wait);
        try
        {
            await link.WaitForOutboundFrameAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            // No frame arrived in time, or the channel has ended.
        }
    }

    // Close the channel, because overlapping calls could reorder frames.
    private async Task<EndpointReply<T>> RejectOverlapAsync<T>()
    {
        await link.Close("the worker sent a new request before its previous request finished");
        return new(default, CreateClosedRefusal(link.CloseReason));
    }

    private async Task MonitorUntilClosedAsync(IAgentChannel reference, CancellationToken connectionClosed)
    {
        try
        {
            await RunLivenessLoopAsync(connectionClosed);
            // Do not report the close while this silo is stopping, because the healthy worker just moves to another silo. A report would
            // start the short failover grace period, and a slow reconnect would then fail the worker's runs. If the worker does not return,
            // its grain detects the missing pings.
            if (!siloStopping.IsCancellationRequested) await client.WorkerGrain.CloseChannelAsync(Id, link.CloseReason);
        }
        catch (Exception e) when (TransientErrorDetector.IsTransient(e))
        {
            // The close could not be reported. The worker's grain will detect the missing pings instead.
        }
        finally
        {
            client.DeleteChannelReference(reference);
            link.Dispose();
        }
    }

    private async Task RunLivenessLoopAsync(CancellationToken connectionClosed)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(link.ClosedToken, connectionClosed);
        using var timer = new PeriodicTimer(pingInterval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(ended.Token))
            {
                var silence = time.GetElapsedTime(Volatile.Read(ref _lastPollAt));
                if (silence > pingInterval * MaxMissedPings) await link.Close(ChannelCloseReasons.Lost);
                else if (silence <= pingInterval * 1.5) await link.ReportAliveAsync(_roundTripMs).WaitAsync(ended.Token);
            }
        }
        catch (OperationCanceledException)
        {
            await link.Close("connection lost");
        }
    }
}
