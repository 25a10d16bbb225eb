using Cavra.Actors.Dispatch;
using Cavra.Actors.Grains.Hosting;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains.Dispatch;

/// <summary>Builds requests and workers for the dispatch tests.</summary>
internal static class DispatchTestData
{
    public static readonly DateTimeOffset T0 = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static DispatchRequest CreateDispatchRequest(long session = 1, int fence = 1, params ImmutableArray<string> capabilities) => new()
    {
        Session = new(session),
        Tenant = new("demo"),
        Environment = TargetEnvironment.Dev,
        Requirements = new() { Capabilities = capabilities },
        SandboxProfile = "dev-flex",
        Assignment = AssignmentId.ForSession(new(session), fence),
        QueuedAt = T0.AddSeconds(session),
    };

    public static WorkerView CreateWorkerView(string id = "w1") => new()
    {
        WorkerId = new(id),
        State = WorkerState.Idle,
        Capabilities = ["shell"],
        Environments = [TargetEnvironment.Dev],
        NetworkSegment = "vpc-a",
        MaxConcurrency = 2,
        Transport = TransportChannel.Websocket,
        Sandbox = ["dev-flex"],
    };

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
