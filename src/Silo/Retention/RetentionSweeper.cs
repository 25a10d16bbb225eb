using System.Diagnostics.Metrics;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
using Cavra.Actors.Silo.Lifetime;
using Microsoft.Extensions.Logging;
using Orleans.Core.Internal;

namespace Cavra.Actors.Silo.Retention;

/// <summary>
/// Archives finished sessions. When their retention periods expire, it deletes first their output and later their events. Only the leader
/// among an installation's servers sweeps. It processes one session at a time and then pauses for as long as that session took. A session
/// that fails is left for the next sweep.
/// </summary>
internal sealed partial class RetentionSweeper(
    RetentionRules rules,
    IRetentionStore store,
    SiloStorage storage,
    SessionArchiver archiver,
    IGrainFactory grains,
    Meter meter,
    TimeProvider time,
    ILogger<RetentionSweeper> log
) : PeriodicService(rules.Interval, time)
{
    private const int PageSize = 50;
    private const int DeleteBatchSize = 500;

    // This many consecutive failures indicate a problem with the archive or the database, not with individual sessions.
    private const int MaxConsecutiveFailures = 5;
    private static readonly TimeSpan LeadershipTerm = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(5);

    private readonly string _serverId = $"{Environment.MachineName}:{Guid.NewGuid():N}";
    private readonly Counter<long> _sessionCounter = meter.CreateCounter<long>(
        "retention_sessions_total", description: "Number of finished runs whose data was archived or deleted, by data type");
    private readonly Counter<long> _failureCounter = meter.CreateCounter<long>(
        "retention_failures_total", description: "Number of runs that could not be archived; none of their data was deleted");

    /// <summary>Runs one sweep over all tenants. Returns false if another server is the leader.</summary>
    public async Task<bool> SweepAllTenantsAsync(CancellationToken cancellationToken)
    {
        if (!await TryAcquireLeadershipAsync()) return false;
        await DeleteOrphanedBundlesAsync(cancellationToken);
        foreach (var tenant in await store.ListTenantsAsync(cancellationToken))
        {
            if (!await SweepTenantAsync(tenant, cancellationToken)) return false;
        }

        return true;
    }

    /// <inheritdoc/>
    public override Task RunOnceAsync(CancellationToken cancellationToken) =>
        rules.IsEnabled && storage.Storage.Clock.IsTrusted ? SweepAllTenantsAsync(cancellationToken) : Task.CompletedTask;

    /// <inheritdoc/>
    protected override void OnIterationFailed(Exception error, bool isFirstFailure) => LogSweepAborted(error);

    /// <summary>Deletes orphaned bundles. An unreachable archive is only logged here, because each tenant's sweep reports it too.</summary>
    private async Task DeleteOrphanedBundlesAsync(CancellationToken cancellationToken)
    {
        try
        {
            await archiver.DeleteOrphanedBundlesAsync(cancellationToken);
        }
        catch (IOException e)
        {
            LogOrphanCleanupFailed(e);
        }
    }

    private async Task<bool> SweepTenantAsync(TenantId tenant, CancellationToken cancellationToken)
    {
        var progress = new TenantSweepProgress(tenant, cancellationToken) { Summary = new() { BeganAt = Time.GetUtcNow() } };
        try
        {
            foreach (var environment in Enum.GetValues<TargetEnvironment>())
            {
                if (!await SweepEnvironmentAsync(progress, environment)) return false;
            }

            return true;
        }
        catch (Exception e) when (e is StoreUnavailableException or IOException)
        {
            progress.Summary = progress.Summary with { Problem = e.Message };
            throw;
        }
        finally
        {
            progress.Summary = progress.Summary with { EndedAt = Time.GetUtcNow() };
            await store.SaveSweepProgressAsync(tenant, _serverId, progress.Summary);
        }
    }

    private async Task<bool> SweepEnvironmentAsync(TenantSweepProgress progress, TargetEnvironment environment)
    {
        if (rules.GetArchiveDelay(environment) is not { } archiveAfter)
            return true;
        if (!await ForEachDueSessionAsync(progress, environment, null, archiveAfter, ArchiveSessionAsync)) return false;
        if (
            rules.Output.TryGetValue(environment, out var outputRetention)
            && !await ForEachDueSessionAsync(
                progress, environment, RetentionStage.Archived, outputRetention, (p, s) => DeleteSessionDataAsync(p, s, deleteEvents: false))
        )
            return false;
        if (!rules.Events.TryGetValue(environment, out var eventRetention))
            return true;
        foreach (var stage in new[] { RetentionStage.RemovingEvents, RetentionStage.OutputRemoved, RetentionStage.Archived })
        {
            if (!await ForEachDueSessionAsync(
                progress, environment, stage, eventRetention, (p, s) => DeleteSessionDataAsync(p, s, deleteEvents: true))) return false;
        }

        return true;
    }

    /// <summary>Runs an action for each session that is due. Returns false if another server has become the leader.</summary>
    private async Task<bool> ForEachDueSessionAsync(
        TenantSweepProgress progress, TargetEnvironment environment, RetentionStage? stage, TimeSpan minAge,
        Func<TenantSweepProgress, DueSession, Task> action)
    {
        DueSession? cursor = null;
        while (true)
        {
            var dueSessions = await store.ListDueSessionsAsync(
                progress.Tenant, environment, stage, Time.GetUtcNow() - minAge, cursor, PageSize, progress.CancellationToken);
            foreach (var session in dueSessions)
            {
                if (!await TryAcquireLeadershipAsync()) return false;
                var startTimestamp = Time.GetTimestamp();
                await action(progress, session);
                var elapsed = Time.GetElapsedTime(startTimestamp);
                await Task.Delay(elapsed < MaxPause ? elapsed : MaxPause, Time, progress.CancellationToken);
            }

            if (dueSessions.Length < PageSize) return true;
            cursor = dueSessions[^1];
            await store.SaveSweepProgressAsync(progress.Tenant, _serverId, progress.Summary);
        }
    }

    private async Task ArchiveSessionAsync(TenantSweepProgress progress, DueSession session)
    {
        try
        {
            if (!await archiver.TryArchiveSessionAsync(progress.Tenant, session, progress.CancellationToken)) return;
            progress.ConsecutiveFailures = 0;
            progress.Summary = progress.Summary with { Archived = progress.Summary.Archived + 1 };
            IncrementSessionCounter("archived");
        }
        catch (IOException e)
        {
            _failureCounter.Add(1);
            LogArchiveFailed(e, session.SessionId);
            progress.Summary = progress.Summary with { Problem = e.Message };
            if (++progress.ConsecutiveFailures >= MaxConsecutiveFailures) throw;
        }
    }

    private async Task DeleteSessionDataAsync(TenantSweepProgress progress, DueSession session, bool deleteEvents)
    {
        int? removed;
        do
        {
            progress.CancellationToken.ThrowIfCancellationRequested();
            removed = await store.PurgeBatchAsync(session.SessionId, deleteEvents, DeleteBatchSize, SessionArchiver.ActorName, Time.GetUtcNow());
        }
        while (removed > 0);
        if (removed is null) return;
        if (deleteEvents) await DeactivateSessionGrainAsync(session.SessionId);
        progress.Summary = deleteEvents
            ? progress.Summary with { EventsRemoved = progress.Summary.EventsRemoved + 1 }
            : progress.Summary with { OutputRemoved = progress.Summary.OutputRemoved + 1 };
        IncrementSessionCounter(deleteEvents ? "events_removed" : "output_removed");
    }

    /// <summary>
    /// Deactivates the session's grain. If the session was read recently, the grain would otherwise serve the deleted events for several
    /// minutes.
    /// </summary>
    private async Task DeactivateSessionGrainAsync(SessionId session)
    {
        try
        {
            await grains.GetGrain<IExecutionSession>(session.Value).AsReference<IGrainManagementExtension>().DeactivateOnIdle();
        }
        catch (Exception e) when (e is OrleansException or TimeoutException)
        {
            LogDeactivationFailed(e, session);
        }
    }

    private void IncrementSessionCounter(string operation) => _sessionCounter.Add(1, new KeyValuePair<string, object?>("what", operation));

    private Task<bool> TryAcquireLeadershipAsync()
    {
        var now = Time.GetUtcNow();
        return store.TryAcquireSweepLeaseAsync(_serverId, now, now + LeadershipTerm);
    }

    private sealed class TenantSweepProgress(TenantId tenant, CancellationToken cancellationToken)
    {
        public TenantId Tenant => tenant;

        public CancellationToken CancellationToken => cancellationToken;

        public RetentionSweep Summary { get; set; } = new();

        public int ConsecutiveFailures { get; set; }
    }

    [LoggerMessage(5531, LogLevel.Error, "Could not archive run {SessionId}; none of its data was deleted")]
    private partial void LogArchiveFailed(Exception error, SessionId sessionId);

    [LoggerMessage(5533, LogLevel.Debug, "Could not unload run {SessionId} from memory after deleting its events; it will be unloaded when idle")]
    private partial void LogDeactivationFailed(Exception error, SessionId sessionId);

    [LoggerMessage(5622, LogLevel.Warning, "Could not clean up after an interrupted archive operation; the next sweep will retry")]
    private partial void LogOrphanCleanupFailed(Exception error);

    [LoggerMessage(5532, LogLevel.Error, "The retention sweep stopped early; the next sweep will continue")]
    private partial void LogSweepAborted(Exception error);
}
