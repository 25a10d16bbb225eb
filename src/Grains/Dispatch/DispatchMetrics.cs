using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Cavra.Actors.Domain.Dispatch;

namespace Cavra.Actors.Grains.Dispatch;

/// <summary>
/// How the dispatchers of this host stand, as gauges: how many sessions wait, for how long, and what keeps workers from taking them.
/// </summary>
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

    /// <summary>How a dispatcher (tenant/environment) stands; it says so every few seconds while it lives.</summary>
    public void Put(string key, QueueSnapshot stand) => _stands[key] = stand;

    /// <summary>A dispatcher ended; one with a queue does not.</summary>
    public void Remove(string key) => _stands.TryRemove(key, out _);

    // By environment only: tenants are too many for labels, and nobody's business on an open page.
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

/// <summary>One dispatcher.</summary>
/// <param name="Oldest">Since when its oldest session waits.</param>
/// <param name="Unmatched">Sessions by the rule that the nearest worker does not meet.</param>
internal sealed record QueueSnapshot(int Waiting, DateTimeOffset? Oldest, ImmutableDictionary<string, int> Unmatched)
{
    // From what makes a worker useless for a session to what will pass by itself: the later the rule, the nearer the worker.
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

    /// <summary>Looks at the oldest session of each kind: all of a kind fit the same workers.</summary>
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
