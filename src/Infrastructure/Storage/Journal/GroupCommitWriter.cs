using Cavra.Actors.Changes;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Storage.Journal;

/// <summary>
/// Implements group commit: concurrent appends share one transaction. Each lane sends the appends that queued up during its previous
/// transaction, so an idle lane sends immediately and groups grow under load.
/// </summary>
internal sealed class GroupCommitWriter : IAsyncDisposable
{
    // I/O timeouts always use the system clock, even if the grains use a different time provider.
    private readonly TimeProvider _clock = TimeProvider.System;
    private readonly StorageOptions _options;
    private readonly CommitLane[] _lanes;
    private readonly long _timeoutTicks;
    private long _pendingCount;
    private long _pendingBytes;
    private readonly JournalMetrics? _metrics;

    internal GroupCommitWriter(StorageConnections connections, TimeProvider time, ILogger logger)
    {
        _options = connections.Options;
        _timeoutTicks = (long)(_options.AppendTimeout.TotalSeconds * _clock.TimestampFrequency);
        _metrics = _options.Meter is { } meter ? new JournalMetrics(meter, () => Interlocked.Read(ref _pendingCount)) : null;
        var knownPlans = new StoredPlanTracker();
        connections.Failover?.OnCommitsLost(knownPlans.Clear);
        _lanes = [.. Enumerable.Range(0, Math.Clamp(_options.AppendConnections, 1, 4)).Select(n =>
            new CommitLane(n, connections, new CommitBatchSender(knownPlans, _options, time), OnAppendCompleted, _clock, logger, _metrics))];
    }

    internal Task<AppendResult> AppendCommitAsync(SessionCommit commit)
    {
        SessionCommitValidator.EnsureValid(commit);
        var pending = new PendingCommit(commit, _clock.GetTimestamp() + _timeoutTicks);
        var count = Interlocked.Increment(ref _pendingCount);
        var bytes = Interlocked.Add(ref _pendingBytes, pending.PayloadBytes);
        if (count > _options.MaxQueuedAppends || (bytes > _options.MaxQueuedAppendBytes && count > 1))
        {
            ReleaseQueueCapacity(pending);
            _metrics?.RecordAppend(AppendOutcome.Overloaded, TimeSpan.Zero);
            return Task.FromResult(new AppendResult(AppendOutcome.Overloaded));
        }
        // A session always uses the same lane, so two transactions never contend for the same session row.
        var lane = _lanes[(int)((ulong)commit.Session.Value % (ulong)_lanes.Length)];
        if (lane.TryEnqueue(pending)) return pending.Completion;
        ReleaseQueueCapacity(pending);
        return Task.FromResult(new AppendResult(AppendOutcome.Unavailable));
    }

    /// <summary>Stops accepting appends and waits until all queued appends have completed.</summary>
    public async ValueTask DisposeAsync() => await Task.WhenAll(_lanes.Select(l => l.DrainAndCloseAsync()));

    private void OnAppendCompleted(PendingCommit pending)
    {
        ReleaseQueueCapacity(pending);
        if (pending.Commit.IsRehearsal) return;
        if (pending.FinalOutcome == AppendOutcome.Committed) NotifySessionChanged(pending.Commit);
        if (pending.FinalOutcome is { } outcome) _metrics?.RecordAppend(outcome, _clock.GetElapsedTime(pending.ExpiresAt - _timeoutTicks));
    }

    // Output-only commits raise no change: output has its own readers (docs/adr/0021) and does not affect any list.
    private void NotifySessionChanged(SessionCommit commit)
    {
        if (_options.OnChanged is not { } onChanged || commit.Events.All(e => e.EventType == EventTypes.StepOutput))
            return;
        onChanged(commit.Tenant, new(ChangeTypes.Session, commit.Session.ToString(), commit.Row.UpdatedAt));
        foreach (var row in commit.Leases)
        {
            if (row.Lease.Audit is { } entry && ChangeTypes.FromAuditEntry(entry) is { } change) onChanged(commit.Tenant, change);
        }
    }

    private void ReleaseQueueCapacity(PendingCommit pending)
    {
        Interlocked.Decrement(ref _pendingCount);
        Interlocked.Add(ref _pendingBytes, -pending.PayloadBytes);
    }
}
