using Cavra.Actors.Application.Workers;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Silo.Workers;

/// <summary>A worker's TLS connection to this silo's gateway, with the identity from its certificate and at most one channel.</summary>
internal sealed class WorkerConnection(
    WorkerIdentity identity, WorkerGrainClient client, Func<GatewayChannel> createChannel, CancellationToken closed)
{
    private GatewayChannel? _channel;

    public WorkerIdentity Identity => identity;

    /// <summary>The client for the only grains that this worker's calls may reach.</summary>
    public WorkerGrainClient Client => client;

    /// <summary>Canceled when the connection has closed.</summary>
    public CancellationToken Closed => closed;

    /// <summary>Completes when the current channel has ended.</summary>
    public Task ChannelCompletion => Volatile.Read(ref _channel)?.Completion ?? Task.CompletedTask;

    public GatewayChannel? FindChannel(string channelId) => Volatile.Read(ref _channel) is { } channel && channel.Id == channelId ? channel : null;

    public async Task<EndpointReply<string>> OpenChannelAsync()
    {
        var channel = createChannel();
        var refusal = await channel.OpenAsync(closed);
        if (refusal is not null) return new(null, refusal);
        if (Interlocked.Exchange(ref _channel, channel) is { } previous) await previous.CloseAsync(ChannelCloseReasons.Replaced);
        return new(channel.Id);
    }
}
