using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Cavra.Actors.Domain.Dispatch;

namespace Cavra.Actors.Grains.Dispatch;

/// <summary>Gauges for this server's dispatchers: how many sessions are queued, for how long, and why no worker accepts them.</summary>
internal sealed class DispatchMetrics
{
    private readonly ConcurrentDictionary<string, QueueSnapshot> _snapshots = new(StringComparer.Ordinal);
    private readonly TimeProvider _time;

    public DispatchMetrics(Meter meter, TimeProvider time)
    {
        _time = time;
        meter.CreateObservableGauge(
            "dispatch_queue_depth",
            () => MeasureByEnvironment(g => g.Sum(s => s.QueuedCount)),
            description: "Number of runs waiting for a worker"
        );
        meter.CreateObservableGauge(
            "dispatch_queue_age_seconds",
            () => MeasureByEnvironment(g => g.Max(s => s.OldestQueuedAt is { } since ? (_time.GetUtcNow() - since).TotalSeconds : 0)),
            "s",
            "Age of the oldest run waiting for a worker"
        );
        meter.CreateObservableGauge(
            "dispatch_unmatched_sessions",
            MeasureUnmatchedSessions,
            description: "Number of queued runs, grouped by why the best-matching worker cannot accept them"
        );
    }

    /// <summary>
    /// Stores the latest queue snapshot of a dispatcher (keyed by tenant/environment). An active dispatcher reports every few seconds.
    /// </summary>
    public void SetSnapshot(string key, QueueSnapshot snapshot) => _snapshots[key] = snapshot;

    /// <summary>Removes the snapshot of a deactivated dispatcher. A dispatcher with queued sessions stays active.</summary>
    public void RemoveSnapshot(string key) => _snapshots.TryRemove(key, out _);

    // Label by environment only. Tenant labels would have high cardinality and would expose tenant names on an unauthenticated endpoint.
    private static string ParseEnvironment(string key) => key[(key.LastIndexOf('/') + 1)..];

    private IEnumerable<Measurement<double>> MeasureByEnvironment(Func<IEnumerable<QueueSnapshot>, double> aggregate) =>
        _snapshots
            .GroupBy(s => ParseEnvironment(s.Key), s => s.Value)
            .Select(g => new Measurement<double>(aggregate(g), new KeyValuePair<string, object?>("environment", g.Key)));

    private IEnumerable<Measurement<int>> MeasureUnmatchedSessions() =>
        from stand in _snapshots
        from reason in stand.Value.UnmatchedByRule
        group reason.Value by (Environment: ParseEnvironment(stand.Key), Reason: reason.Key) into same
        select new Measurement<int>(same.Sum(), new("environment", same.Key.Environment), new("reason", same.Key.Reason));
}

/// <summary>The state of one dispatcher's queue at a point in time.</summary>
/// <param name="QueuedCount">The number of queued sessions.</param>
/// <param name="OldestQueuedAt">When the oldest session was queued.</param>
/// <param name="UnmatchedByRule">Session counts, keyed by the rule that the closest matching worker fails.</param>
internal sealed record QueueSnapshot(int QueuedCount, DateTimeOffset? OldestQueuedAt, ImmutableDictionary<string, int> UnmatchedByRule)
{
    // Ordered from permanent mismatches to transient ones. The later the first rule that a worker fails, the closer the match.
    private static readonly string[] RuleOrder =
    [
        "tenant",
        "engine",
        "capabilities",
        "network_segment",
        "environment",
        "sandbox_profile",
        "offline",
        "errored",
        "recently_unhealthy",
        "draining",
        "no_channel",
        "latency",
        "full",
    ];

    /// <summary>
    /// Builds a snapshot. Checks only the oldest session of each kind, because all sessions of a kind match the same workers.
    /// </summary>
    public static QueueSnapshot Capture(PendingDispatchQueue queue, WorkerRoster roster, DateTimeOffset now)
    {
        var reasons = ImmutableDictionary.CreateBuilder<string, int>(StringComparer.Ordinal);
        foreach (var (head, count) in queue.Groups)
        {
            var closestRule = -1;
            foreach (var slot in roster.Workers)
                closestRule = Math.Max(
                    closestRule, Array.IndexOf(RuleOrder, WorkerMatcher.FindUnmetRule(slot.View, head.Request, now)?.Rule ?? "full"));
            var reason = closestRule < 0 ? "no_workers" : RuleOrder[closestRule];
            reasons[reason] = reasons.GetValueOrDefault(reason) + count;
        }

        return new(queue.Count, queue.OldestQueuedAt, reasons.ToImmutable());
    }
}
