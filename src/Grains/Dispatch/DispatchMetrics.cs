using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Cavra.Actors.Domain.Dispatch;

namespace Cavra.Actors.Grains.Dispatch;

/// <summary>Gauges for this server's dispatchers: how many sessions are queued, for how long, and why no worker accepts them.</summary>
internal sealed class DispatchMetrics
{
    private readonly ConcurrentDictionary<string, QueueSnapshot> _stands = new(StringComparer.Ordinal);
    private readonly TimeProvider _time;

    public DispatchMetrics(Meter meter, TimeProvider time)
    {
        _time = time;
        meter.CreateObservableGauge(
            "dispatch_queue_depth",
            () => ByEnvironment(g => g.Sum(s => s.Waiting)),
            description: "Number of runs waiting for a worker"
        );
        meter.CreateObservableGauge(
            "dispatch_queue_age_seconds",
            () => ByEnvironment(g => g.Max(s => s.Oldest is { } since ? (_time.GetUtcNow() - since).TotalSeconds : 0)),
            "s",
            "Age of the oldest run waiting for a worker"
        );
        meter.CreateObservableGauge(
            "dispatch_unmatched_sessions",
            Unmatched,
            description: "Number of queued runs, grouped by the requirement that the best-matching worker does not meet"
        );
    }

    /// <summary>
    /// Stores the latest queue snapshot of a dispatcher (keyed by tenant/environment). An active dispatcher reports every few seconds.
    /// </summary>
    public void Put(string key, QueueSnapshot stand) => _stands[key] = stand;

    /// <summary>Removes the snapshot of a deactivated dispatcher. A dispatcher with queued sessions stays active.</summary>
    public void Remove(string key) => _stands.TryRemove(key, out _);

    // Label by environment only. Tenant labels would have high cardinality and would expose tenant names on an unauthenticated endpoint.
    private static string Environment(string key) => key[(key.LastIndexOf('/') + 1)..];

    private IEnumerable<Measurement<double>> ByEnvironment(Func<IEnumerable<QueueSnapshot>, double> value) =>
        _stands
            .GroupBy(s => Environment(s.Key), s => s.Value)
            .Select(g => new Measurement<double>(value(g), new KeyValuePair<string, object?>("environment", g.Key)));

    private IEnumerable<Measurement<int>> Unmatched() =>
        from stand in _stands
        from reason in stand.Value.Unmatched
        group reason.Value by (Environment: Environment(stand.Key), Reason: reason.Key) into same
        select new Measurement<int>(same.Sum(), new("environment", same.Key.Environment), new("reason", same.Key.Reason));
}

/// <summary>The state of one dispatcher's queue at a point in time.</summary>
/// <param name="Waiting">The number of queued sessions.</param>
/// <param name="Oldest">When the oldest session was queued.</param>
/// <param name="Unmatched">Session counts, keyed by the rule that the closest matching worker fails.</param>
internal sealed record QueueSnapshot(int Waiting, DateTimeOffset? Oldest, ImmutableDictionary<string, int> Unmatched)
{
    // Ordered from permanent mismatches to transient ones. The later the first rule that a worker fails, the closer the match.
    private static readonly string[] Rules =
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
    public static QueueSnapshot Of(SessionQueue queue, WorkerRoster roster, DateTimeOffset now)
    {
        var reasons = ImmutableDictionary.CreateBuilder<string, int>(StringComparer.Ordinal);
        foreach (var (head, count) in queue.Kinds)
        {
            var nearest = -1;
            foreach (var slot in roster.Seats)
                nearest = Math.Max(nearest, Array.IndexOf(Rules, WorkerMatching.FirstUnmet(slot.View, head.Request, now)?.Rule ?? "full"));
            var reason = nearest < 0 ? "no_workers" : Rules[nearest];
            reasons[reason] = reasons.GetValueOrDefault(reason) + count;
        }

        return new(queue.Count, queue.Since, reasons.ToImmutable());
    }
}
