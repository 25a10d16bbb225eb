using System.Diagnostics;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// Compares how long the server takes to open a large and a small finished run that are not in memory. Each round restarts the server, opens
/// other runs so that the code is compiled, and then sends the requests that the console's run page needs for its header, steps and output.
/// </summary>
internal static class FirstOpenMeasurement
{
    private const int Rounds = 5;
    private const int StepPageSize = 20;
    private const int RecentEventCount = 100;
    private const double MaxRatio = 3;

    /// <param name="warmUpRun">A finished large run other than <paramref name="largeRun"/>.</param>
    public static async Task MeasureAsync(
        BenchContext context, string scenario, RunningInstallation installation, long largeRun, long warmUpRun, CancellationToken cancellationToken)
    {
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        var (smallWarmUpRun, smallRun) = (await FinishSmallRunAsync(), await FinishSmallRunAsync());
        var (smallTimes, largeTimes) = (new List<double>(), new List<double>());
        for (var round = 0; round < Rounds; round++)
        {
            RunningInstallation.SendSignal(installation.ApiProcess, "TERM");
            await installation.ApiProcess.WaitForExitAsync(cancellationToken);
            await installation.StartApiAsync();
            await BenchInstallation.WaitForWorkersAsync(installation, 1);
            using var http = installation.CreateClient("operator");
            foreach (var run in new[] { smallWarmUpRun, warmUpRun }) await OpenRunAsync(http, run, cancellationToken);
            smallTimes.Add(await OpenRunAsync(http, smallRun, cancellationToken));
            largeTimes.Add(await OpenRunAsync(http, largeRun, cancellationToken));
        }

        var (small, large) = (smallTimes.Order().ElementAt(Rounds / 2), largeTimes.Order().ElementAt(Rounds / 2));
        context.AddMeasurement(scenario, "first open after a restart: 3 steps", small, "ms");
        context.AddMeasurement(scenario, "first open after a restart: 10,000 steps", large, "ms");
        var ratio = large / small;
        context.AddMeasurement(scenario, "first open after a restart: large / small", ratio, "x", $"<= {MaxRatio}", ratio <= MaxRatio);

        async Task<long> FinishSmallRunAsync()
        {
            var run = await BenchSessionClient.StartSessionAsync(installation, "rb-bench-noop", cancellationToken: cancellationToken);
            await BenchSessionClient.WaitForSessionEndAsync(installation, run, cancellationToken);
            return run;
        }
    }

    /// <summary>Returns the elapsed time in milliseconds.</summary>
    private static async Task<double> OpenRunAsync(HttpClient http, long id, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        var run = JsonNode.Parse(await GetAsync("?view=brief"))!;
        var since = Math.Max(run["last_event_seq"]!.GetValue<long>() - RecentEventCount, 0);
        var step = run["current_step"]!.GetValue<int>();
        var steps = run["summary"]!["complete"]!.GetValue<bool>()
            ? Task.CompletedTask
            : GetAsync($"/steps?from={step - ((step - 1) % StepPageSize)}&limit={StepPageSize}");
        await Task.WhenAll(steps, GetAsync($"/events?since={since}"));
        return Stopwatch.GetElapsedTime(started).TotalMilliseconds;

        Task<byte[]> GetAsync(string suffix) =>
            http.GetByteArrayAsync(new Uri($"/api/v1/executions/{id}{suffix}", UriKind.Relative), cancellationToken);
    }
}
