using System.Net.Http.Json;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>cluster</c> scenario: runs the <c>wf3-in-process</c> load on one and on two silo processes behind one API server. Compare the
/// results with <c>wf3</c> from the same benchmark run, where grains and the API share a process.
/// </summary>
internal sealed class ClusterThroughputScenario : IScenario
{
    private static readonly Dictionary<string, string> UnlimitedSettings = new()
    {
        ["CAVRA_API__RATE_LIMIT"] = "1000000",
        ["CAVRA_API__BURST"] = "1000000",
        ["CAVRA_BENCH_NOOP_EXECUTOR"] = "true",
    };

    public string Name => "cluster";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        foreach (var silos in new[] { "1", "2" })
        {
            await using var cluster = await RunningCluster.StartAsync(UnlimitedSettings, "--silos", silos, "--apis", "1", "--workers", "1");
            using var admin = cluster.CreateClient("admin");
            using var runbook = new StringContent(BenchInstallation.NoopRunbook, Encoding.UTF8, "application/yaml");
            using var stored = await admin.PutAsync(new Uri("/api/v1/runbooks/rb-bench-noop", UriKind.Relative), runbook, cancellationToken);
            stored.EnsureSuccessStatusCode();
            using var inProcess = await admin.PutAsJsonAsync(
                new Uri("/api/v1/feature-flags/worker_orchestration.enabled", UriKind.Relative),
                new
                {
                    enabled = false,
                    scope = "global",
                    reason = "bench",
                },
                cancellationToken
            );
            inProcess.EnsureSuccessStatusCode();
            await MeasureThroughputAsync(context, cluster, silos, cancellationToken);
        }
    }

    private async Task MeasureThroughputAsync(BenchContext context, RunningCluster cluster, string silos, CancellationToken cancellationToken)
    {
        var (server, token) = (cluster.ApiUrls[0], cluster.Tokens["operator"]);
        await NoopSessionLoadGenerator.MeasureThroughputAsync(server, token, 16, context.Duration, cancellationToken);
        foreach (var concurrency in new[] { 1, 64 })
        {
            var (perSecond, latencies) = await NoopSessionLoadGenerator.MeasureThroughputAsync(
                server, token, concurrency, context.Duration, cancellationToken);
            context.AddMeasurement(Name, $"sessions/s at {concurrency}, silos: {silos}", perSecond, "1/s");
            context.AddMeasurement(Name, $"p50 at {concurrency}, silos: {silos}", latencies.GetPercentile(50), "ms");
        }
    }
}
