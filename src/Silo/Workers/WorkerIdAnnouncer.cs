using Cavra.Actors.Application.Operations;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.Services;
using Orleans.Services;

namespace Cavra.Actors.Silo.Workers;

/// <summary>Receives the client ids of workers that are connected to other silos.</summary>
[Alias("cavra.IWorkerIdService")]
internal interface IWorkerIdService : IGrainService
{
    [Alias("AddIds")]
    Task AddIdsAsync(ImmutableArray<GrainId> clients);
}

/// <inheritdoc cref="IWorkerIdService"/>
internal sealed class WorkerIdService(GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, WorkerConnectionRegistry connections)
    : GrainService(id, silo, loggers), IWorkerIdService
{
    public Task AddIdsAsync(ImmutableArray<GrainId> clients)
    {
        connections.RecordWorkerIds(clients);
        return Task.CompletedTask;
    }
}

/// <summary>Calls the <see cref="IWorkerIdService"/> of a specific silo.</summary>
internal sealed class WorkerIdClient(IServiceProvider services) : GrainServiceClient<IWorkerIdService>(services)
{
    public Task AddIdsAsync(SiloAddress silo, ImmutableArray<GrainId> clients) => GetGrainService(silo).AddIdsAsync(clients);
}

/// <summary>
/// Announces to the other silos which clients are workers. A gateway forwards calls without filtering them, so
/// <see cref="WorkerCallFilter"/> must recognize the caller on the silo that hosts the target grain. The announcement repeats periodically
/// to reach silos that join later.
/// </summary>
internal sealed partial class WorkerIdAnnouncer(
    WorkerConnectionRegistry connections, WorkerIdClient client, IClusterMembershipService membership, ILocalSiloDetails localSilo, TimeProvider time,
    ILogger<WorkerIdAnnouncer> log) : PeriodicService(TimeSpan.FromSeconds(10), time)
{
    // Keep the timeout short: workers often reconnect right after a silo has died, while it is still listed as active.
    private static readonly TimeSpan AnnouncementTimeout = TimeSpan.FromSeconds(1);

    public Task AnnounceToAllSilosAsync(ImmutableArray<GrainId> clients) => Task.WhenAll(membership.CurrentSnapshot.Members.Values
        .Where(member => member.Status == SiloStatus.Active && !member.SiloAddress.Equals(localSilo.SiloAddress))
        .Select(member => AnnounceToSiloAsync(member.SiloAddress, clients)));

    public override Task RunOnceAsync(CancellationToken cancellationToken)
    {
        connections.RemoveExpiredIds();
        return connections.LocalIds is { IsEmpty: false } clients ? AnnounceToAllSilosAsync(clients) : Task.CompletedTask;
    }

    protected override void OnIterationFailed(Exception error, bool isFirstFailure) => LogAnnouncementFailed("the other silos", error.Message);

    private async Task AnnounceToSiloAsync(SiloAddress silo, ImmutableArray<GrainId> clients)
    {
        try
        {
            await client.AddIdsAsync(silo, clients).WaitAsync(AnnouncementTimeout, Time);
        }
        catch (Exception e)
        {
            // The silo may be down, or not accept workers. Neither may prevent a worker from connecting.
            LogAnnouncementFailed(silo.ToString(), e.Message);
        }
    }

    [LoggerMessage(9302, LogLevel.Debug, "Could not send the list of connected workers to silo {Silo}: {Problem}")]
    private partial void LogAnnouncementFailed(string silo, string problem);
}
