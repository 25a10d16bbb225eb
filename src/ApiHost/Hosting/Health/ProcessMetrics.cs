using System.Diagnostics;
using System.Diagnostics.Metrics;
using Cavra.Actors.ApiHost.Endpoints.Executions.Events;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.ApiHost.Hosting.Health;

/// <summary>The edge and the process in numbers: requests, sockets, credentials, memory, garbage collection, clock, policy data.</summary>
internal sealed class ProcessMetrics
{
    private static readonly string[] Pauses = ["gen0", "gen1", "gen2"];
    private readonly Histogram<double> _requests;
    private readonly Counter<long> _answers;
    private readonly Counter<long> _drops;
    private readonly Histogram<double> _deliveries;
    private readonly Counter<long> _violations;
    private int _eventSockets;
    private int _agentChannels;

    /// <param name="meter">The host's meter.</param>
    /// <param name="policy">Policy data, for whether they are stale.</param>
    public ProcessMetrics(Meter meter, PolicyDataSource policy, SteadyTimeProvider? clock = null, IPolicyJudge? judge = null)
    {
        _answers = meter.CreateCounter<long>("http_requests_total", description: "Answered requests by status");
        _requests = Seconds(
            meter,
            "http_request_duration_seconds",
            "Time to answer a request; sockets and waits that the client asked for are not counted",
            [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10]
        );
        _drops = meter.CreateCounter<long>(
            "websocket_drops_total",
            description: "Event sockets that this side ended before the session did, by reason"
        );
        _deliveries = Seconds(
            meter,
            "event_delivery_duration_seconds",
            "From an event's decision to its being written to a socket, by kind of event",
            [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2, 5, 30]
        );
        // The same name as the sessions' own: one that was refused at its start has no events.
        _violations = meter.CreateCounter<long>(
            "sandbox_policy_violations_total",
            description: "Commands that policy, digest or sandbox kept from running, by rule"
        );
        meter.CreateObservableGauge("websocket_active_sessions", () => Volatile.Read(ref _eventSockets), description: "Open event sockets");
        meter.CreateObservableGauge("agent_channels_open", () => Volatile.Read(ref _agentChannels), description: "Open agent channels");
        meter.CreateObservableGauge(
            "policy_data_stale",
            () => policy.Current is not null && policy.Problem is not null ? 1 : 0,
            description: "1 while the newest policy data cannot be used and older ones are in force"
        );
        meter.CreateObservableCounter(
            "policy_opa_failures_total",
            () => judge?.Failures ?? 0,
            description: "Questions to the policy service without a usable answer, each a denial"
        );
        if (clock is not null)
        {
            meter.CreateObservableGauge(
                "clock_behind_wall_seconds",
                () => clock.Behind.TotalSeconds,
                description: "By how much the wall clock is ahead of the clock that deadlines are judged by (docs/adr/0010)"
            );
            meter.CreateObservableCounter("clock_steps_total", () => (long)clock.Steps, description: "Steps of the wall clock by more than a second");
        }

        // Begun at zero, so that the first of each shows in a rate.
        foreach (var kind in EventBytes.Kinds) _deliveries.Record(double.NaN, new KeyValuePair<string, object?>("kind", kind));
        foreach (var end in new[] { SocketEnd.TooSlow, SocketEnd.TryLater }) _drops.Add(0, new KeyValuePair<string, object?>("reason", end.Drop));
        ObserveProcess(meter);
    }

    /// <summary>A request was answered; without a duration it was a socket.</summary>
    public void Answered(int status, TimeSpan? duration)
    {
        _answers.Add(1, new KeyValuePair<string, object?>("status", status));
        if (duration is { } took) _requests.Record(took.TotalSeconds);
    }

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

    private static void ObserveProcess(Meter meter)
    {
        meter.CreateObservableCounter(
            "process_cpu_seconds_total",
            () => Environment.CpuUsage.TotalTime.TotalSeconds,
            description: "CPU time of the process"
        );
        meter.CreateObservableGauge("process_resident_memory_bytes", () => Environment.WorkingSet, description: "Resident memory");
        using var process = Process.GetCurrentProcess();
        var started = new DateTimeOffset(process.StartTime.ToUniversalTime()).ToUnixTimeMilliseconds() / 1000d;
        meter.CreateObservableGauge("process_start_time_seconds", () => started, description: "Start of the process");
        meter.CreateObservableGauge("dotnet_gc_heap_size_bytes", () => GC.GetTotalMemory(forceFullCollection: false), description: "Managed heap");
        meter.CreateObservableCounter(
            "dotnet_gc_pause_seconds_total",
            () => GC.GetTotalPauseDuration().TotalSeconds,
            description: "Time in GC pauses"
        );
        meter.CreateObservableCounter(
            "dotnet_gc_collections_total",
            () =>
                Pauses.Select(
                    (name, generation) => new Measurement<int>(GC.CollectionCount(generation), new KeyValuePair<string, object?>("generation", name))
                ),
            description: "Garbage collections"
        );
        meter.CreateObservableGauge("dotnet_threadpool_threads", () => ThreadPool.ThreadCount, description: "Threads of the pool");
        meter.CreateObservableGauge("dotnet_threadpool_queue_length", () => ThreadPool.PendingWorkItemCount, description: "Work items that wait");
    }

    private static Histogram<double> Seconds(Meter meter, string name, string description, double[] bounds) =>
        meter.CreateHistogram(name, "s", description, advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = bounds });
}
