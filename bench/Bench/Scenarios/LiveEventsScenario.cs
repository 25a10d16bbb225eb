using System.Diagnostics;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>Measures event latency to a WebSocket client (including the commit), fan-out to 500 clients, and output throughput.</summary>
internal sealed class LiveEventsScenario : IScenario
{
    // A single process prints 100 lines per second for five seconds. A shell would spawn `sleep` for each line, and that load would
    // dominate the measurement.
    internal const string PrintLinesCommand =
        """["/usr/bin/perl", "-e", "$|=1; sleep 1; for (1..500) { print qq(line $_\\n); select(undef, undef, undef, 0.01) }"]""";

    public string Name => "events";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.StartAsync(noop: false);
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-lines", BuildSingleStepRunbook("rb-bench-lines", PrintLinesCommand));
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-output", BuildSingleStepRunbook("rb-bench-output", """["/usr/bin/seq", "1", "5000000"]"""));
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        await MeasureOutputThroughputAsync(context, installation, cancellationToken);
        // A step flushes its output ten times per second, so ten sessions produce the target of 100 events per second.
        await MeasureLatencyAsync(context, installation, 10, 1, "< 25", cancellationToken);
        await MeasureLatencyAsync(context, installation, 1, 500, null, cancellationToken);
    }

    private async Task MeasureLatencyAsync(
        BenchContext context,
        RunningInstallation installation,
        int sessions,
        int clients,
        string? target,
        CancellationToken cancellationToken
    )
    {
        var started = await Task.WhenAll(
            Enumerable.Range(0, sessions).Select(_ => BenchSessionClient.StartSessionAsync(installation, "rb-bench-lines", cancellationToken: cancellationToken))
        );
        var latencies = new LatencySamples();
        var (api, token) = (new Uri(installation.Dev.Api), installation.Dev.Tokens["viewer"]);
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(started.SelectMany(session => Enumerable.Repeat(session, clients)).Select(async session =>
        {
            var clientLatencies = new List<double>();
            await BenchEventSocketClient.FollowSessionAsync(api, token, session, (e, ms) =>
            {
                if (e.GetProperty("event").GetString() == "execution.step.output") clientLatencies.Add(ms);
            }, cancellationToken);
            latencies.Add(clientLatencies);
        }));
        var p99 = latencies.GetPercentile(99);
        var label = $"{sessions} session(s) with {clients} client(s) each";
        context.AddMeasurement(Name, $"delivered/s, {label}", latencies.Count / clock.Elapsed.TotalSeconds, "1/s");
        context.AddMeasurement(Name, $"latency p50, {label}", latencies.GetPercentile(50), "ms");
        context.AddMeasurement(Name, $"latency p99, {label}", p99, "ms", target, target is null ? null : p99 < 25);
    }

    private async Task MeasureOutputThroughputAsync(BenchContext context, RunningInstallation installation, CancellationToken cancellationToken)
    {
        var clock = Stopwatch.StartNew();
        var session = await BenchSessionClient.StartSessionAsync(installation, "rb-bench-output", cancellationToken: cancellationToken);
        long bytes = 0, lines = 0;
        await BenchEventSocketClient.FollowSessionAsync(new Uri(installation.Dev.Api), installation.Dev.Tokens["viewer"], session, (e, _) =>
        {
            if (e.GetProperty("event").GetString() != "execution.step.output") return;
            var data = e.GetProperty("payload").GetProperty("data").GetString()!;
            bytes += data.Length;
            lines += data.AsSpan().Count('\n');
        }, cancellationToken);
        context.AddMeasurement(Name, "output stored and delivered", bytes / clock.Elapsed.TotalSeconds / 1_000_000, "MB/s");
        context.AddMeasurement(Name, "lines stored and delivered", lines / clock.Elapsed.TotalSeconds, "lines/s");
    }

    internal static string BuildSingleStepRunbook(string id, string command) =>
        $"runbook_id: {id}\ntitle: Output\nowner: bench\nenvironments: [dev]\nsteps:\n  - {{name: print, command: {command}, confidence_score: 1.0, timeout: 2m}}\n";
}
