using System.Diagnostics;
using System.Diagnostics.Metrics;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.Silo.Hosting.Health;

/// <summary>The metrics of every server process: HTTP requests, policy data, clock, memory and garbage collection.</summary>
public sealed class ServerMetrics
{
    private static readonly string[] Generations = ["gen0", "gen1", "gen2"];
    private readonly Counter<long> _responses;
    private readonly Histogram<double> _durations;

    /// <summary>Registers the instruments with the process's meter.</summary>
    public ServerMetrics(Meter meter, PolicyDataProvider policy, SteadyTimeProvider clock, IExternalPolicyEngine? policyEvaluator = null)
    {
        _responses = meter.CreateCounter<long>("http_requests_total", description: "Number of HTTP requests, by response status");
        _durations = meter.CreateHistogram(
            "http_request_duration_seconds",
            "s",
            "HTTP request duration, excluding WebSockets and long polling",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10] }
        );
        meter.CreateObservableGauge(
            "policy_data_stale",
            () => policy.Current is not null && policy.Problem is not null ? 1 : 0,
            description: "1 if the latest policy is invalid and an earlier policy is still active"
        );
        meter.CreateObservableCounter(
            "policy_opa_failures_total",
            () => policyEvaluator?.FailureCount ?? 0,
            description: "Number of failed OPA queries. A step is denied if its query fails"
        );
        meter.CreateObservableGauge(
            "clock_behind_wall_seconds",
            () => clock.WallClockOffset.TotalSeconds,
            description: "Difference between the system clock and Cavra's internal clock for deadlines; positive if the system clock is ahead (docs/adr/0010)"
        );
        meter.CreateObservableCounter(
            "clock_steps_total", () => (long)clock.JumpCount, description: "Number of wall clock jumps larger than one second");
        RegisterProcessMetrics(meter);
    }

    /// <summary>Counts an HTTP response and records its duration. The duration is null for WebSockets and long polls.</summary>
    public void RecordResponse(int status, TimeSpan? duration)
    {
        _responses.Add(1, new KeyValuePair<string, object?>("status", status));
        if (duration is { } elapsed) _durations.Record(elapsed.TotalSeconds);
    }

    private static void RegisterProcessMetrics(Meter meter)
    {
        meter.CreateObservableCounter(
            "process_cpu_seconds_total",
            () => Environment.CpuUsage.TotalTime.TotalSeconds,
            description: "Total process CPU time"
        );
        meter.CreateObservableGauge("process_resident_memory_bytes", () => Environment.WorkingSet, description: "Resident memory size");
        using var process = Process.GetCurrentProcess();
        var startTimeSeconds = new DateTimeOffset(process.StartTime.ToUniversalTime()).ToUnixTimeMilliseconds() / 1000d;
        meter.CreateObservableGauge("process_start_time_seconds", () => startTimeSeconds, description: "Process start time");
        meter.CreateObservableGauge(
            "dotnet_gc_heap_size_bytes", () => GC.GetTotalMemory(forceFullCollection: false), description: "Managed heap size");
        meter.CreateObservableCounter(
            "dotnet_gc_pause_seconds_total",
            () => GC.GetTotalPauseDuration().TotalSeconds,
            description: "Total time spent in GC pauses"
        );
        meter.CreateObservableCounter(
            "dotnet_gc_collections_total",
            () =>
                Generations.Select(
                    (name, generation) => new Measurement<int>(GC.CollectionCount(generation), new KeyValuePair<string, object?>("generation", name))
                ),
            description: "Number of garbage collections"
        );
        meter.CreateObservableGauge("dotnet_threadpool_threads", () => ThreadPool.ThreadCount, description: "Number of thread pool threads");
        meter.CreateObservableGauge(
            "dotnet_threadpool_queue_length", () => ThreadPool.PendingWorkItemCount, description: "Number of queued thread pool work items");
    }
}
