using System.Diagnostics.Metrics;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.Policy;
using Cavra.Actors.Silo.Hosting.Health;

namespace Cavra.Actors.ApiHost.Hosting.Health;

/// <summary>The metrics that are specific to the API server: event WebSockets, worker channels and sessions denied by policy.</summary>
internal sealed class ApiServerMetrics
{
    private readonly ServerMetrics _serverMetrics;
    private readonly Counter<long> _socketDrops;
    private readonly Histogram<double> _deliveryDuration;
    private readonly Counter<long> _policyViolations;
    private int _openEventSockets;
    private int _openWorkerChannels;

    public ApiServerMetrics(Meter meter, ServerMetrics server)
    {
        _serverMetrics = server;
        _socketDrops = meter.CreateCounter<long>(
            "websocket_drops_total",
            description: "Number of WebSocket event streams that the server closed before the run finished, by reason"
        );
        _deliveryDuration = CreateSecondsHistogram(
            meter,
            "event_delivery_duration_seconds",
            "Time from creating an event to writing it to a WebSocket, by event kind",
            [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2, 5, 30]
        );
        // Sessions report a counter with the same name. A session that is denied at startup has no events, so it is counted here instead.
        _policyViolations = meter.CreateCounter<long>(
            "sandbox_policy_violations_total",
            description: "Number of commands blocked by policy, by the sandbox or because of a digest mismatch, grouped by rule"
        );
        meter.CreateObservableGauge("websocket_active_sessions", () => Volatile.Read(ref _openEventSockets),
            description: "Number of open WebSocket connections that stream run events");
        meter.CreateObservableGauge("agent_channels_open", () => Volatile.Read(ref _openWorkerChannels),
            description: "Number of open connections from workers");

        // Initialize each series to zero, so that rate queries include its first increment.
        foreach (var kind in SerializedSessionEvent.Kinds) _deliveryDuration.Record(double.NaN, new KeyValuePair<string, object?>("kind", kind));
        foreach (var closeReason in new[] { EventSocketCloseReason.ClientTooSlow, EventSocketCloseReason.TryAgainLater })
            _socketDrops.Add(0, new KeyValuePair<string, object?>("reason", closeReason.DropLabel));
    }

    /// <summary>Records an HTTP response. The duration is null for WebSockets and long polls.</summary>
    public void RecordResponse(int status, TimeSpan? duration) => _serverMetrics.RecordResponse(status, duration);

    /// <summary>Updates the number of open event WebSockets. Pass 1 when a socket opens and -1 when it closes.</summary>
    public void AdjustEventSocketCount(int delta) => Interlocked.Add(ref _openEventSockets, delta);

    /// <summary>Records that the server closed an event WebSocket before the session finished.</summary>
    public void RecordSocketDrop(string reason) => _socketDrops.Add(1, new KeyValuePair<string, object?>("reason", reason));

    /// <summary>Records the delivery latency of an event, for a client that was already connected when the event occurred.</summary>
    public void RecordEventDelivery(string kind, TimeSpan latency) =>
        _deliveryDuration.Record(Math.Max(0, latency.TotalSeconds), new KeyValuePair<string, object?>("kind", kind));

    /// <summary>Updates the number of open worker channels. Pass 1 when a channel opens and -1 when it closes.</summary>
    public void AdjustWorkerChannelCount(int delta) => Interlocked.Add(ref _openWorkerChannels, delta);

    /// <summary>Records one policy violation for each rule that prevented a session from starting.</summary>
    public void RecordPolicyViolations(IEnumerable<RuleHit> rules)
    {
        foreach (var rule in rules) _policyViolations.Add(1, new KeyValuePair<string, object?>("policy_id", rule.Id));
    }

    private static Histogram<double> CreateSecondsHistogram(Meter meter, string name, string description, double[] bucketBoundaries) =>
        meter.CreateHistogram(name, "s", description, advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = bucketBoundaries });
}
