using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains.Dispatch;

internal static class GrainTestHostExtensions
{
    /// <summary>Registers a worker and opens its channel. The caller must keep a reference to the returned channel.</summary>
    public static async Task<RecordingChannel> ConnectWorkerAsync(
        this GrainTestHost host,
        string id,
        int maxConcurrency = 1,
        int maxWaiting = 0,
        params ImmutableArray<string> capabilities
    )
    {
        var channel = new RecordingChannel();
        await host.GetWorker(id).RegisterWorkerAsync(new AgentRegistration
        {
            Capabilities = capabilities,
            NetworkSegment = "any",
            Environments = [TargetEnvironment.Dev],
            MaxConcurrency = maxConcurrency,
            Labels = ImmutableSortedDictionary<string, string>.Empty.Add(AgentRegistration.MaxWaitingLabel, $"{maxWaiting}"),
            CertificateKey = id,
        });
        await host.GetWorker(id).OpenChannelAsync("c-" + id, host.Host.CreateObjectReference<IAgentChannel>(channel), TransportChannel.Websocket);

        // The worker directory is updated by a one-way message, so wait for the update.
        await GrainTestHost.Poller.UntilAsync(async () =>
            (await host.Directory.WatchWorkersAsync("nobody")).Any(w => w.WorkerId.Value == id && w.Transport is not null));
        return channel;
    }
}
