using System.Diagnostics;
using System.Net.Sockets;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>restart</c> scenario: kills the server with SIGKILL and restarts it while eight sessions run a step and 10,000 wait for a worker
/// or an approval. It measures the downtime for workers and users, and whether any running step is declared lost.
/// </summary>
internal sealed class ServerRestartScenario : IScenario
{
    private const int WaitingSessionCount = 10_000;
    private const int RunningSessionCount = 8;
    private const int ClientCount = 32;
    private const int RestartCount = 7;

    public string Name => "restart";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.StartAsync(noop: false);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-waits", BuildSingleStepRunbook("rb-bench-waits", "\"true\"", "critical: true, blast_radius: high"));
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-runs", BuildSingleStepRunbook("rb-bench-runs", "sleep, \"180\"", "confidence_score: 1.0"));
        // Start these sessions first: a worker accepts sessions in order, and those that wait for approval would use up its capacity.
        var running = await Task.WhenAll(
            Enumerable.Range(0, RunningSessionCount)
                .Select(_ => BenchSessionClient.StartSessionAsync(installation, "rb-bench-runs", cancellationToken: cancellationToken))
        );
        foreach (var session in running)
            await WaitForStepStartAsync(installation, session, cancellationToken);
        await Parallel.ForEachAsync(
            Enumerable.Range(0, WaitingSessionCount),
            new ParallelOptions { MaxDegreeOfParallelism = ClientCount, CancellationToken = cancellationToken },
            async (_, token) => await BenchSessionClient.StartSessionAsync(installation, "rb-bench-waits", cancellationToken: token));

        await MeasureRestartsAsync(context, installation, cancellationToken);

        var finalEvents = await Task.WhenAll(
            running.Select(session => BenchSessionClient.WaitForSessionEndAsync(installation, session, cancellationToken)));
        var lost = finalEvents.Count(end => end != "session.completed");
        context.AddMeasurement(Name, $"running steps lost, of {RunningSessionCount}", lost, "", "0", lost == 0);
    }

    /// <summary>Reports medians, because the readiness check competes with the recovery of the runs, so its time varies widely.</summary>
    private async Task MeasureRestartsAsync(BenchContext context, RunningInstallation installation, CancellationToken cancellationToken)
    {
        var readyTimes = new LatencySamples();
        var portTimes = new LatencySamples();
        for (var n = 0; n < RestartCount; n++)
        {
            RunningInstallation.SendSignal(installation.ApiProcess, "KILL");
            await installation.ApiProcess.WaitForExitAsync(cancellationToken);
            var clock = Stopwatch.StartNew();
            var workerPortOpened = MeasureTimeUntilListeningAsync(new Uri(installation.Dev.Agent), clock, cancellationToken);
            await installation.StartApiAsync();
            readyTimes.Add([clock.Elapsed.TotalSeconds]);
            portTimes.Add([(await workerPortOpened).TotalSeconds]);
            await BenchInstallation.WaitForWorkersAsync(installation, 1);
        }

        var portSeconds = portTimes.GetPercentile(50);
        var label = $"worker port open, {WaitingSessionCount + RunningSessionCount} live sessions";
        context.AddMeasurement(Name, label, portSeconds, "s", "<= 5", portSeconds <= 5);
        context.AddMeasurement(Name, "API ready", readyTimes.GetPercentile(50), "s");
    }

    private static async Task<TimeSpan> MeasureTimeUntilListeningAsync(Uri address, Stopwatch clock, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            using var socket = new TcpClient();
            try
            {
                await socket.ConnectAsync(address.Host, address.Port, cancellationToken);
                return clock.Elapsed;
            }
            catch (SocketException)
            {
                // Not listening yet.
            }
        }

        throw new OperationCanceledException(cancellationToken);
    }

    private static async Task WaitForStepStartAsync(RunningInstallation installation, long session, CancellationToken cancellationToken)
    {
        using var http = installation.CreateClient("operator");
        for (var since = 0L; ;)
        {
            var path = $"/api/v1/executions/{session}/events?since={since}&limit=1000&wait=25";
            using var document = JsonDocument.Parse(await http.GetStringAsync(new Uri(path, UriKind.Relative), cancellationToken));
            if (document.RootElement.GetProperty("events").EnumerateArray().Any(e => e.GetProperty("event").GetString() == "execution.step.started"))
                return;
            since = document.RootElement.GetProperty("next").GetInt64();
        }
    }

    private static string BuildSingleStepRunbook(string id, string command, string extraFields) => $$"""
        runbook_id: {{id}}
        title: One step
        owner: bench
        environments: [dev]
        steps:
          - {name: one, command: [{{command}}], {{extraFields}}}
        """;
}
