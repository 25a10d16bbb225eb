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
internal sealed class OpenPoll
{
    /// <summary>
    /// The number of idle ping intervals before the channel is closed. A request can wait for two intervals, and a channel is lost after
    /// four silent ones. If the grain still tracks the channel, it detects the loss first.
    /// </summary>
    private const int PingsToForget = 6;

    private readonly AgentClient _client;
    private readonly TimeSpan _ping;
    private readonly TimeProvider _time;
    private readonly IAgentChannel _reference;
    private readonly ITimer _silence;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _told;

    /// <summary>Creates the connection without opening it. Call <see cref="Open"/> to register it with the worker's grain.</summary>
    public OpenPoll(AgentClient client, AgentLink link, TimeSpan ping, TimeProvider time)
    {
        (_client, _ping, _time, Channel) = (client, ping, time, new PolledChannel(link));
        _reference = client.Refer(link);
        _silence = time.CreateTimer(
            static state => _ = ((AgentLink)state!).Close(ChannelEnds.Lost), link, ping * PingsToForget, Timeout.InfiniteTimeSpan);
        link.Closed.Register(_closed.SetResult);
        Ended = End();
    }

    public PolledChannel Channel { get; }

    /// <summary>A task that completes after the channel has closed and the worker's grain has been notified.</summary>
    public Task Ended { get; }

    /// <summary>Registers the channel with the worker's grain. Returns the refusal, or null on success.</summary>
    public async Task<Refusal?> Open()
    {
        var isOpen = false;
        try
        {
            // Report the transport as WebSocket. Sessions don't depend on the transport, and earlier releases don't recognize another
            // value.
            var opened = await _client.Port.OpenChannel(Channel.Link.ChannelId, _reference, TransportChannel.Websocket);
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
    public async Task Heard(HttpContext context)
    {
        _silence.Change(_ping * PingsToForget, Timeout.InfiniteTimeSpan);
        if (_told != 0 && _time.GetElapsedTime(_told) < _ping) return;
        _told = _time.GetTimestamp();
        await Channel.Link.ReportAliveAsync(ChannelLatency.RoundTrip(context));
    }

    private async Task End()
    {
        await _closed.Task;
        await _silence.DisposeAsync();
        try
        {
            await _client.Port.CloseChannel(Channel.Link.ChannelId, Channel.Link.CloseReason);
        }
        catch (Exception e) when (Outage.Is(e))
        {
            // The grain detects the lost channel itself when the liveness reports stop.
        }

        _client.Release(_reference);
        Channel.Link.Dispose();
    }
}
