using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.ApiHost.Workers.Polling;

/// <summary>A polled channel from its opening to its end: what its worker's grain calls, and the silence after which nobody comes any more.</summary>
internal sealed class OpenPoll
{
    /// <summary>
    /// A request may wait for two ping intervals, and a channel is lost by four of silence. The grain says so first, if it still knows the channel.
    /// </summary>
    private const int PingsToForget = 6;

    private readonly AgentClient _client;
    private readonly TimeSpan _ping;
    private readonly TimeProvider _time;
    private readonly IAgentChannel _reference;
    private readonly ITimer _silence;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _told;

    /// <summary>Makes one that is not open.</summary>
    public OpenPoll(AgentClient client, AgentLink link, TimeSpan ping, TimeProvider time)
    {
        (_client, _ping, _time, Channel) = (client, ping, time, new PolledChannel(link));
        _reference = client.Refer(link);
        _silence = time.CreateTimer(
            static state => _ = ((AgentLink)state!).Close(ChannelEnds.Lost), link, ping * PingsToForget, Timeout.InfiniteTimeSpan);
        link.Closed.Register(_closed.SetResult);
        Ended = End();
    }

    /// <summary>Its wire.</summary>
    public PolledChannel Channel { get; }

    /// <summary>Completes when the channel has been closed and its grain knows.</summary>
    public Task Ended { get; }

    /// <summary>Opens it at the worker's grain; the refusal, or null.</summary>
    public async Task<Refusal?> Open()
    {
        var isOpen = false;
        try
        {
            // How frames travel makes no difference to a session; releases before this one know no further word.
            var opened = await _client.Port.OpenChannel(Channel.Link.ChannelId, _reference, TransportChannel.Websocket);
            isOpen = opened.Refusal is null;
            return opened.Refusal;
        }
        finally
        {
            if (!isOpen) await Channel.Link.Close("not opened");
        }
    }

    /// <summary>A request came: the worker lives. Its grain is told as often as by pings.</summary>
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
            // The grain hears no more of the channel and finds out by itself.
        }

        _client.Release(_reference);
        Channel.Link.Dispose();
    }
}
