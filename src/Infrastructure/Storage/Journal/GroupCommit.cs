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
internal sealed class GroupCommit : IAsyncDisposable
{
    // I/O timeouts always use the system clock, even if the grains use a different time provider.
    private readonly TimeProvider _clock = TimeProvider.System;
    private readonly StorageOptions _options;
    private readonly CommitLane[] _lanes;
    private readonly long _timeoutTicks;
    private long _count;
    private long _bytes;
    private readonly JournalMetrics? _metrics;

    internal GroupCommit(StorageConnections connections, TimeProvider time, ILogger logger)
    {
        _options = connections.Options;
        _timeoutTicks = (long)(_options.AppendTimeout.TotalSeconds * _clock.TimestampFrequency);
        _metrics = _options.Meter is { } meter ? new JournalMetrics(meter, () => Interlocked.Read(ref _count)) : null;
        var knownPlans = new KnownPlans();
        _lanes = [.. Enumerable.Range(0, Math.Clamp(_options.AppendConnections, 1, 4)).Select(n =>
            new CommitLane(n, connections, new CommitBatch(knownPlans, _options, time), Ended, _clock, logger, _metrics))];
    }

    internal Task<AppendResult> AppendAsync(SessionCommit commit)
    {
        CommitShape.Require(commit);
        var pending = new PendingCommit(commit, _clock.GetTimestamp() + _timeoutTicks);
        var count = Interlocked.Increment(ref _count);
        var bytes = Interlocked.Add(ref _bytes, pending.PayloadBytes);
        if (count > _options.AppendQueueLimit || (bytes > _options.AppendQueueLimitBytes && count > 1))
        {
            Forget(pending);
            _metrics?.Ended(AppendOutcome.Overloaded, TimeSpan.Zero);
            return Task.FromResult(new AppendResult(AppendOutcome.Overloaded));
        }
        // A session always uses the same lane, so two transactions never contend for the same session row.
        var lane = _lanes[(int)((ulong)commit.Session.Value % (ulong)_lanes.Length)];
        if (lane.Offer(pending)) return pending.Outcome;
        Forget(pending);
        return Task.FromResult(new AppendResult(AppendOutcome.Unavailable));
    }

    /// <summary>Stops accepting appends and waits until all queued appends have completed.</summary>
    public async ValueTask DisposeAsync() => await Task.WhenAll(_lanes.Select(l => l.CloseAsync()));

    private void Ended(PendingCommit pending)
    {
        Forget(pending);
        if (pending.Known == AppendOutcome.Committed) Tell(pending.Commit);
        if (pending.Known is { } outcome) _metrics?.Ended(outcome, _clock.GetElapsedTime(pending.ExpiresAt - _timeoutTicks));
    }

    // Output-only commits raise no change: output has its own readers (docs/adr/0021) and does not affect any list.
    private void Tell(SessionCommit commit)
    {
        if (_options.Changed is not { } tell || commit.Events.All(e => e.EventType == EventTypes.StepOutput)) return;
        tell(commit.Tenant, new(ChangeTypes.Run, commit.Session.ToString(), commit.Row.UpdatedAt));
    }

    private void Forget(PendingCommit pending)
    {
        Interlocked.Decrement(ref _count);
        Interlocked.Add(ref _bytes, -pending.PayloadBytes);
    }
}
