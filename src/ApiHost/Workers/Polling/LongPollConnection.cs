using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.ApiHost.Workers.Polling;

/// <summary>
/// Manages the lifetime of a long-polling channel: the reference that the worker's grain calls, and the idle timer that closes an abandoned
/// channel.
/// </summary>
internal sealed class LongPollConnection
{
    /// <summary>
    /// The number of idle ping intervals before the channel is closed. A request can wait for two intervals, and a channel is lost after
    /// four silent ones. If the grain still tracks the channel, it detects the loss first.
    /// </summary>
    private const int MaxIdlePingIntervals = 6;

    private readonly WorkerGrainClient _client;
    private readonly TimeSpan _pingInterval;
    private readonly TimeProvider _time;
    private readonly IAgentChannel _reference;
    private readonly ITimer _idleTimer;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _lastReportedAt;

    /// <summary>Creates the connection without opening it. Call <see cref="OpenAsync"/> to register it with the worker's grain.</summary>
    public LongPollConnection(WorkerGrainClient client, WorkerChannelLink link, TimeSpan pingInterval, TimeProvider time)
    {
        (_client, _pingInterval, _time, Channel) = (client, pingInterval, time, new LongPollTransport(link));
        _reference = client.CreateChannelReference(link);
        _idleTimer = time.CreateTimer(
            static state => _ = ((WorkerChannelLink)state!).Close(ChannelCloseReasons.Lost), link, pingInterval * MaxIdlePingIntervals,
            Timeout.InfiniteTimeSpan);
        link.ClosedToken.Register(_closed.SetResult);
        Completion = CleanUpAfterCloseAsync();
    }

    public LongPollTransport Channel { get; }

    /// <summary>A task that completes after the channel has closed and the worker's grain has been notified.</summary>
    public Task Completion { get; }

    /// <summary>Registers the channel with the worker's grain. Returns the refusal, or null on success.</summary>
    public async Task<Refusal?> OpenAsync()
    {
        var isOpen = false;
        try
        {
            // Report the transport as WebSocket. Sessions don't depend on it, and the API declares no value for long polling.
            var opened = await _client.WorkerGrain.OpenChannelAsync(Channel.Link.ChannelId, _reference, TransportChannel.Websocket);
            isOpen = opened.Refusal is null;
            return opened.Refusal;
        }
        finally
        {
            if (!isOpen) await Channel.Link.Close("not opened");
        }
    }

    /// <summary>
    /// Resets the idle timer when a request arrives. Reports to the grain that the worker is alive, at most once per ping interval.
    /// </summary>
    public async Task RecordActivityAsync(HttpContext context)
    {
        _idleTimer.Change(_pingInterval * MaxIdlePingIntervals, Timeout.InfiniteTimeSpan);
        if (_lastReportedAt != 0 && _time.GetElapsedTime(_lastReportedAt) < _pingInterval) return;
        _lastReportedAt = _time.GetTimestamp();
        await Channel.Link.ReportAliveAsync(ChannelLatencyReporter.GetRoundTripMilliseconds(context));
    }

    private async Task CleanUpAfterCloseAsync()
    {
        await _closed.Task;
        await _idleTimer.DisposeAsync();
        try
        {
            await _client.WorkerGrain.CloseChannelAsync(Channel.Link.ChannelId, Channel.Link.CloseReason);
        }
        catch (Exception e) when (TransientErrorDetector.IsTransient(e))
        {
            // The grain detects the lost channel itself when the liveness reports stop.
        }

        _client.DeleteChannelReference(_reference);
        Channel.Link.Dispose();
    }
}
