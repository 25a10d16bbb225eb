using System.Diagnostics.Metrics;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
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
    SessionArchiver archiver,
    IGrainFactory grains,
    Meter meter,
    TimeProvider time,
    ILogger<RetentionSweeper> log
) : RepeatedWork(rules.Interval, time)
{
    private const int PageSize = 50;
    private const int EventsAtOnce = 500;

    // This many consecutive failures indicate a problem with the archive or the database, not with individual sessions.
    private const int MostFailures = 5;
    private static readonly TimeSpan LeadershipTerm = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    private readonly string _host = $"{Environment.MachineName}:{Guid.NewGuid():N}";
    private readonly Counter<long> _sessions = meter.CreateCounter<long>(
        "retention_sessions_total", description: "Number of finished runs processed by retention, by what was archived or deleted");
    private readonly Counter<long> _failures = meter.CreateCounter<long>(
        "retention_failures_total", description: "Number of runs that could not be archived; none of their data was deleted");

    /// <summary>Runs one sweep over all tenants. Returns false if another server is the leader.</summary>
    public async Task<bool> Sweep(CancellationToken cancellationToken)
    {
        if (!await IsLeader()) return false;
        await RemoveUnrecorded(cancellationToken);
        foreach (var tenant in await store.Tenants(cancellationToken))
        {
            if (!await Sweep(tenant, cancellationToken)) return false;
        }

        return true;
    }

    /// <inheritdoc/>
    public override Task Look(CancellationToken cancellationToken) => rules.IsOn ? Sweep(cancellationToken) : Task.CompletedTask;

    /// <inheritdoc/>
    protected override void Failed(Exception error, bool isFirst) => LogStopped(error);

    /// <summary>Deletes orphaned bundles. An unreachable archive is only logged here, because each tenant's sweep reports it too.</summary>
    private async Task RemoveUnrecorded(CancellationToken cancellationToken)
    {
        try
        {
            await archiver.RemoveUnrecorded(cancellationToken);
        }
        catch (IOException e)
        {
            LogNotRemoved(e);
        }
    }

    private async Task<bool> Sweep(TenantId tenant, CancellationToken cancellationToken)
    {
        var progress = new Progress(tenant, cancellationToken) { Sweep = new() { BeganAt = Time.GetUtcNow() } };
        try
        {
            foreach (var environment in Enum.GetValues<TargetEnvironment>())
            {
                if (!await Sweep(progress, environment)) return false;
            }

            return true;
        }
        catch (Exception e) when (e is StoreUnavailableException or IOException)
        {
            progress.Sweep = progress.Sweep with { Problem = e.Message };
            throw;
        }
        finally
        {
            progress.Sweep = progress.Sweep with { EndedAt = Time.GetUtcNow() };
            await store.Report(tenant, _host, progress.Sweep);
        }
    }

    private async Task<bool> Sweep(Progress progress, TargetEnvironment environment)
    {
        if (rules.ArchiveAfter(environment) is not { } archiveAfter) return true;
        if (!await Each(progress, environment, null, archiveAfter, Archive)) return false;
        if (
            rules.Output.TryGetValue(environment, out var output)
            && !await Each(progress, environment, RetentionStage.Archived, output, (p, s) => Remove(p, s, events: false))
        )
            return false;
        if (!rules.Events.TryGetValue(environment, out var events)) return true;
        foreach (var stage in new[] { RetentionStage.RemovingEvents, RetentionStage.OutputRemoved, RetentionStage.Archived })
        {
            if (!await Each(progress, environment, stage, events, (p, s) => Remove(p, s, events: true))) return false;
        }

        return true;
    }

    /// <summary>Runs an action for each session that is due. Returns false if another server has become the leader.</summary>
    private async Task<bool> Each(
        Progress progress, TargetEnvironment environment, RetentionStage? stage, TimeSpan age, Func<Progress, DueSession, Task> act)
    {
        DueSession? last = null;
        while (true)
        {
            var due = await store.Due(progress.Tenant, environment, stage, Time.GetUtcNow() - age, last, PageSize, progress.CancellationToken);
            foreach (var session in due)
            {
                if (!await IsLeader()) return false;
                var began = Time.GetTimestamp();
                await act(progress, session);
                var worked = Time.GetElapsedTime(began);
                await Task.Delay(worked < LongestPause ? worked : LongestPause, Time, progress.CancellationToken);
            }

            if (due.Length < PageSize) return true;
            last = due[^1];
            await store.Report(progress.Tenant, _host, progress.Sweep);
        }
    }

    private async Task Archive(Progress progress, DueSession session)
    {
        try
        {
            if (!await archiver.Archive(progress.Tenant, session, progress.CancellationToken)) return;
            progress.Failures = 0;
            progress.Sweep = progress.Sweep with { Archived = progress.Sweep.Archived + 1 };
            Count("archived");
        }
        catch (IOException e)
        {
            _failures.Add(1);
            LogNotArchived(e, session.SessionId);
            progress.Sweep = progress.Sweep with { Problem = e.Message };
            if (++progress.Failures >= MostFailures) throw;
        }
    }

    private async Task Remove(Progress progress, DueSession session, bool events)
    {
        int? removed;
        do
        {
            progress.CancellationToken.ThrowIfCancellationRequested();
            removed = await store.Remove(session.SessionId, events, EventsAtOnce, SessionArchiver.Name, Time.GetUtcNow());
        }
        while (removed > 0);
        if (removed is null) return;
        if (events) await Forget(session.SessionId);
        progress.Sweep = events
            ? progress.Sweep with { EventsRemoved = progress.Sweep.EventsRemoved + 1 }
            : progress.Sweep with { OutputRemoved = progress.Sweep.OutputRemoved + 1 };
        Count(events ? "events_removed" : "output_removed");
    }

    /// <summary>
    /// Deactivates the session's grain. If the session was read recently, the grain would otherwise serve the deleted events for several
    /// minutes.
    /// </summary>
    private async Task Forget(SessionId session)
    {
        try
        {
            await grains.GetGrain<IExecutionSession>(session.Value).AsReference<IGrainManagementExtension>().DeactivateOnIdle();
        }
        catch (Exception e) when (e is OrleansException or TimeoutException)
        {
            LogNotForgotten(e, session);
        }
    }

    private void Count(string what) => _sessions.Add(1, new KeyValuePair<string, object?>("what", what));

    private Task<bool> IsLeader()
    {
        var now = Time.GetUtcNow();
        return store.Lead(_host, now, now + LeadershipTerm);
    }

    private sealed class Progress(TenantId tenant, CancellationToken cancellationToken)
    {
        public TenantId Tenant => tenant;

        public CancellationToken CancellationToken => cancellationToken;

        public RetentionSweep Sweep { get; set; } = new();

        public int Failures { get; set; }
    }

    [LoggerMessage(5531, LogLevel.Error, "Could not archive run {SessionId}; none of its data was deleted")]
    private partial void LogNotArchived(Exception error, SessionId sessionId);

    [LoggerMessage(5533, LogLevel.Debug, "Could not notify the grain for run {SessionId} that its events were deleted; it will deactivate when idle")]
    private partial void LogNotForgotten(Exception error, SessionId sessionId);

    [LoggerMessage(5622, LogLevel.Warning, "Could not clean up after an interrupted archive operation; the next sweep will retry")]
    private partial void LogNotRemoved(Exception error);

    [LoggerMessage(5532, LogLevel.Error, "The retention sweep stopped early; the next sweep will continue")]
    private partial void LogStopped(Exception error);
}
