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
    public ServerMetrics(Meter meter, PolicyDataSource policy, SteadyTimeProvider clock, IPolicyJudge? judge = null)
    {
        _responses = meter.CreateCounter<long>("http_requests_total", description: "Answered requests by status");
        _durations = meter.CreateHistogram(
            "http_request_duration_seconds",
            "s",
            "Time to answer a request; sockets and waits that the client asked for are not counted",
            advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10] }
        );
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
        meter.CreateObservableGauge(
            "clock_behind_wall_seconds",
            () => clock.Behind.TotalSeconds,
            description: "By how much the wall clock is ahead of the clock that deadlines are judged by (docs/adr/0010)"
        );
        meter.CreateObservableCounter("clock_steps_total", () => (long)clock.Steps, description: "Steps of the wall clock by more than a second");
        ObserveProcess(meter);
    }

    /// <summary>Counts an HTTP response. Sockets and long polls have no duration.</summary>
    public void RecordResponse(int status, TimeSpan? duration)
    {
        _responses.Add(1, new KeyValuePair<string, object?>("status", status));
        if (duration is { } elapsed) _durations.Record(elapsed.TotalSeconds);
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
                Generations.Select(
                    (name, generation) => new Measurement<int>(GC.CollectionCount(generation), new KeyValuePair<string, object?>("generation", name))
                ),
            description: "Garbage collections"
        );
        meter.CreateObservableGauge("dotnet_threadpool_threads", () => ThreadPool.ThreadCount, description: "Threads of the pool");
        meter.CreateObservableGauge("dotnet_threadpool_queue_length", () => ThreadPool.PendingWorkItemCount, description: "Work items that wait");
    }
}
