using Cavra.Actors.Bench.Load;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>wf3</c> scenario: measures a durable three-step run from the HTTP request to completion (using <c>Prefer: wait</c>), first with
/// an external worker and then in process. Only the step commands are no-ops; everything else is real, including fsync.
/// </summary>
internal sealed class ThreeStepRuns : IScenario
{
    public string Name => "wf3";

    public async Task Run(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.Start(noop: true);
        await BenchInstallation.Put(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        await BenchInstallation.AwaitWorkers(installation, 1);
        await NoopRuns.Run(installation, 64, context.WarmUp, cancellationToken);
        await new CommitLimits(installation.Dev.Database).Run(context, cancellationToken);
        await OrExplain(installation, () => Measure(context, installation, "wf3", [1, 16, 64], cancellationToken));
        await new OneCommitEach(installation.Dev.Database).Run(context, cancellationToken);
        if (context.Value("wf3", "sessions/s at 64") is { } ours && context.Value("baseline", "sessions/s, one commit each, at 64") is { } baseline)
            context.Add("wf3", "times the one-commit-each baseline at 64", ours / baseline, "x");
        await BenchInstallation.UseWorkers(installation, workers: false);
        await OrExplain(installation, () => Measure(context, installation, "wf3-in-process", [1, 64], cancellationToken));
    }

    // A hung run is a bug. Print the server's view of it, which is more useful than the client's stack trace.
    private static async Task OrExplain(RunningInstallation installation, Func<Task> measure)
    {
        try
        {
            await measure();
        }
        catch (RunNotCompletedException e) when (e.Session is { } session)
        {
            using var http = installation.Client("operator");
            foreach (var path in (string[])[$"/api/v1/executions/{session}/events", $"/api/v1/executions/{session}/why", "/api/v1/workers"])
                await Console.Error.WriteLineAsync(await http.GetStringAsync(new Uri(path, UriKind.Relative)));
            throw;
        }
    }

    private static async Task Measure(
        BenchContext context,
        RunningInstallation installation,
        string scenario,
        int[] concurrencies,
        CancellationToken cancellationToken
    )
    {
        await NoopRuns.Run(installation, 16, context.Duration / 2, cancellationToken);
        foreach (var concurrency in concurrencies)
        {
            var database = BenchDatabase.Owner(installation.Dev.Database);
            var (before, written) = (CpuTime.Of(installation), await DatabaseWrites.Read(database, cancellationToken));
            var (perSecond, latencies) = await NoopRuns.Run(installation, concurrency, context.Duration, cancellationToken);
            context.Add(scenario, $"sessions/s at {concurrency}", perSecond, "1/s");
            if (concurrency == 64)
            {
                AddCpu(context, scenario, CpuTime.Of(installation) - before, latencies.Count);
                AddWrites(context, scenario, await DatabaseWrites.Read(database, cancellationToken) - written, latencies.Count);
            }

            context.Add(scenario, $"p50 at {concurrency}", latencies.Percentile(50), "ms");
            context.Add(scenario, $"p99 at {concurrency}", latencies.Percentile(99), "ms");
        }
    }

    private static void AddCpu(BenchContext context, string scenario, CpuTime used, long sessions)
    {
        context.Add(scenario, "CPU per session at 64", used.Sum / sessions, "us");
        context.Add(scenario, "of it API host", used.Api / sessions, "us");
        context.Add(scenario, "of it worker", used.Workers / sessions, "us");
        context.Add(scenario, "of it PostgreSQL", used.Postgres / sessions, "us");
    }

    private static void AddWrites(BenchContext context, string scenario, DatabaseWrites written, long sessions)
    {
        context.Add(scenario, "write-ahead log per session", written.Wal / sessions / 1024, "KiB");
        context.Add(scenario, "updated rows per session", written.Updates / sessions, "rows");
        context.Add(scenario, "of them without a write to an index", 100 * written.InPage / written.Updates, "%");
    }
}
