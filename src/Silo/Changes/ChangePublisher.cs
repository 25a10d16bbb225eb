using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Streams;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Changes;

/// <summary>
/// Publishes the changes that this process has stored, at most four times a second. The first change is published immediately, and later
/// ones are batched.
/// </summary>
/// <param name="publisher">The stream publisher, or null in a process that is not a silo.</param>
internal sealed partial class ChangePublisher(
    SiloStorage storage, IGrainFactory grains, TimeProvider time, ILogger<ChangePublisher> log,
    IEventPublisher? publisher = null) : BackgroundService
{
    private static readonly TimeSpan BatchInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan PublishTimeout = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            await storage.Changes.WaitForChangesAsync(stoppingToken);
            // Not awaited, so that one tenant's stream cannot delay the others.
            foreach (var (tenant, changes) in storage.Changes.DequeueAll()) _ = PublishOrRequeueAsync(tenant, changes);
            await Task.Delay(BatchInterval, time, stoppingToken);
        }
    }

    private async Task PublishOrRequeueAsync(TenantId tenant, ImmutableArray<Change> changes)
    {
        try
        {
            var publishing = publisher?.PublishChangesAsync(tenant, changes) ?? grains.GetGrain<IChangeRelay>(tenant.Value).PublishAsync(changes);
            publishing.Ignore();
            await publishing.WaitAsync(PublishTimeout, time);
        }
        catch (Exception e)
        {
            // Requeueing is safe: the outbox is bounded, and readers ignore duplicates.
            LogPublishFailed(tenant.Value, e.Message);
            foreach (var change in changes) storage.Changes.AddChange(tenant, change);
        }
    }

    [LoggerMessage(2508, LogLevel.Debug, "Tenant {TenantId}: cannot publish change notifications; retrying: {Reason}")]
    private partial void LogPublishFailed(string tenantId, string reason);
}
