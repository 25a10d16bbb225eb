using System.Diagnostics.Metrics;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.Policy;
using Cavra.Actors.Silo.Hosting.Health;

namespace Cavra.Actors.ApiHost.Hosting.Health;

/// <summary>The metrics that only an API host has: event sockets, worker channels and refused runs.</summary>
internal sealed class ProcessMetrics
{
    private readonly ServerMetrics _server;
    private readonly Counter<long> _drops;
    private readonly Histogram<double> _deliveries;
    private readonly Counter<long> _violations;
    private int _eventSockets;
    private int _agentChannels;

    public ProcessMetrics(Meter meter, ServerMetrics server)
    {
        _server = server;
        _drops = meter.CreateCounter<long>(
            "websocket_drops_total",
            description: "Event WebSockets that the server closed before the run finished, by reason"
        );
        _deliveries = Seconds(
            meter,
            "event_delivery_duration_seconds",
            "Time from creating an event to writing it to a WebSocket, by event kind",
            [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2, 5, 30]
        );
        // The same name as the sessions' own: one that was refused at its start has no events.
        _violations = meter.CreateCounter<long>(
            "sandbox_policy_violations_total",
            description: "Commands blocked by policy, a digest check or the sandbox, by rule"
        );
        meter.CreateObservableGauge("websocket_active_sessions", () => Volatile.Read(ref _eventSockets), description: "Open event WebSockets");
        meter.CreateObservableGauge("agent_channels_open", () => Volatile.Read(ref _agentChannels), description: "Open worker channels");

        // Begun at zero, so that the first of each shows in a rate.
        foreach (var kind in EventBytes.Kinds) _deliveries.Record(double.NaN, new KeyValuePair<string, object?>("kind", kind));
        foreach (var end in new[] { SocketEnd.TooSlow, SocketEnd.TryLater }) _drops.Add(0, new KeyValuePair<string, object?>("reason", end.Drop));
    }

    /// <summary>Counts a response. Sockets and long polls have no duration.</summary>
    public void Answered(int status, TimeSpan? duration) => _server.RecordResponse(status, duration);

    /// <summary>An event socket opened (1) or closed (-1).</summary>
    public void EventSocket(int change) => Interlocked.Add(ref _eventSockets, change);

    /// <summary>This side ended a socket early.</summary>
    public void Dropped(string reason) => _drops.Add(1, new KeyValuePair<string, object?>("reason", reason));

    /// <summary>An event went out to somebody who was watching when it happened.</summary>
    public void Delivered(string kind, TimeSpan after) =>
        _deliveries.Record(Math.Max(0, after.TotalSeconds), new KeyValuePair<string, object?>("kind", kind));

    /// <summary>An agent channel opened (1) or closed (-1).</summary>
    public void AgentChannel(int change) => Interlocked.Add(ref _agentChannels, change);

    /// <summary>A session was refused at its start by these rules.</summary>
    public void Denied(IEnumerable<RuleHit> rules)
    {
        foreach (var rule in rules) _violations.Add(1, new KeyValuePair<string, object?>("policy_id", rule.Id));
    }

    private static Histogram<double> Seconds(Meter meter, string name, string description, double[] bounds) =>
        meter.CreateHistogram(name, "s", description, advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = bounds });
}
