using Cavra.Actors.Bench.Load;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>wf3</c> scenario: measures a durable three-step run from the HTTP request to completion (using <c>Prefer: wait</c>), first with
/// an external worker and then in process. Only the step commands are no-ops; everything else is real, including fsync.
/// </summary>
internal sealed class ThreeStepSessionScenario : IScenario
{
    public string Name => "wf3";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.StartAsync(noop: true);
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        await NoopSessionLoadGenerator.MeasureThroughputAsync(installation, 64, context.WarmUpDuration, cancellationToken);
        await new CommitRateScenario(installation.Dev.Database).RunAsync(context, cancellationToken);
        await RunWithDiagnosticsAsync(installation, () => MeasureThroughputAsync(context, installation, "wf3", [1, 16, 64], cancellationToken));
        await new CommitPerEventScenario(installation.Dev.Database).RunAsync(context, cancellationToken);
        if (context.FindValue("wf3", "sessions/s at 64") is { } cavra && context.FindValue("baseline", "sessions/s, one commit each, at 64") is { } baseline)
            context.AddMeasurement("wf3", "times the one-commit-each baseline at 64", cavra / baseline, "x");
        await BenchInstallation.SetWorkerOrchestrationAsync(installation, enabled: false);
        await RunWithDiagnosticsAsync(installation, () => MeasureThroughputAsync(context, installation, "wf3-in-process", [1, 64], cancellationToken));
    }

    // A hung run is a bug. Print the server's view of it, which is more useful than the client's stack trace.
    private static async Task RunWithDiagnosticsAsync(RunningInstallation installation, Func<Task> measure)
    {
        try
        {
            await measure();
        }
        catch (RunNotCompletedException e) when (e.SessionId is { } session)
        {
            using var http = installation.CreateClient("operator");
            foreach (var path in (string[])[$"/api/v1/executions/{session}/events", $"/api/v1/executions/{session}/why", "/api/v1/workers"])
                await Console.Error.WriteLineAsync(await http.GetStringAsync(new Uri(path, UriKind.Relative)));
            throw;
        }
    }

    private static async Task MeasureThroughputAsync(
        BenchContext context,
        RunningInstallation installation,
        string scenario,
        int[] concurrencies,
        CancellationToken cancellationToken
    )
    {
        await NoopSessionLoadGenerator.MeasureThroughputAsync(installation, 16, context.Duration / 2, cancellationToken);
        foreach (var concurrency in concurrencies)
        {
            var database = BenchDatabase.BuildOwnerConnectionString(installation.Dev.Database);
            var (cpuBefore, writesBefore) = (CpuTime.FromInstallation(installation),
                await DatabaseWriteCounters.ReadAsync(database, cancellationToken));
            var (perSecond, latencies) = await NoopSessionLoadGenerator.MeasureThroughputAsync(
                installation, concurrency, context.Duration, cancellationToken);
            context.AddMeasurement(scenario, $"sessions/s at {concurrency}", perSecond, "1/s");
            if (concurrency == 64)
            {
                RecordCpuPerSession(context, scenario, CpuTime.FromInstallation(installation) - cpuBefore, latencies.Count);
                RecordWritesPerSession(
                    context, scenario, await DatabaseWriteCounters.ReadAsync(database, cancellationToken) - writesBefore, latencies.Count);
            }

            context.AddMeasurement(scenario, $"p50 at {concurrency}", latencies.GetPercentile(50), "ms");
            context.AddMeasurement(scenario, $"p99 at {concurrency}", latencies.GetPercentile(99), "ms");
        }
    }

    private static void RecordCpuPerSession(BenchContext context, string scenario, CpuTime used, long sessions)
    {
        context.AddMeasurement(scenario, "CPU per session at 64", used.Total / sessions, "us");
        context.AddMeasurement(scenario, "of it API host", used.Api / sessions, "us");
        context.AddMeasurement(scenario, "of it worker", used.Workers / sessions, "us");
        context.AddMeasurement(scenario, "of it PostgreSQL", used.Postgres / sessions, "us");
    }

    private static void RecordWritesPerSession(BenchContext context, string scenario, DatabaseWriteCounters written, long sessions)
    {
        context.AddMeasurement(scenario, "write-ahead log per session", written.WalBytes / sessions / 1024, "KiB");
        context.AddMeasurement(scenario, "updated rows per session", written.Updates / sessions, "rows");
        context.AddMeasurement(scenario, "of them without a write to an index", 100 * written.HotUpdates / written.Updates, "%");
    }
}
