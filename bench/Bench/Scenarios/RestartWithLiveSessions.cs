using System.Diagnostics;
using System.Net.Sockets;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>restart</c> scenario: kills the server with SIGKILL and restarts it while eight sessions run a step and 10,000 wait for a worker
/// or an approval. It measures the downtime for workers and users, and whether any running step is declared lost.
/// </summary>
internal sealed class RestartWithLiveSessions : IScenario
{
    private const int Waiting = 10_000;
    private const int Running = 8;
    private const int Clients = 32;

    public string Name => "restart";

    public async Task Run(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.Start(noop: false);
        await BenchInstallation.AwaitWorkers(installation, 1);
        await BenchInstallation.Put(installation, "rb-bench-waits", Runbook("rb-bench-waits", "\"true\"", "critical: true, blast_radius: high"));
        await BenchInstallation.Put(installation, "rb-bench-runs", Runbook("rb-bench-runs", "sleep, \"180\"", "confidence_score: 1.0"));
        // Start these sessions first: a worker accepts sessions in order, and those that wait for approval would use up its capacity.
        var running = await Task.WhenAll(
            Enumerable.Range(0, Running).Select(_ => SessionStarter.Start(installation, "rb-bench-runs", cancellationToken: cancellationToken))
        );
        foreach (var session in running)
            await AwaitStep(installation, session, cancellationToken);
        await Parallel.ForEachAsync(
            Enumerable.Range(0, Waiting),
            new ParallelOptions { MaxDegreeOfParallelism = Clients, CancellationToken = cancellationToken },
            async (_, token) => await SessionStarter.Start(installation, "rb-bench-waits", cancellationToken: token));

        RunningInstallation.Signal(installation.Api, "KILL");
        await installation.Api.WaitForExitAsync(cancellationToken);
        var clock = Stopwatch.StartNew();
        var agentPort = Opens(new Uri(installation.Dev.Agent), clock, cancellationToken);
        await installation.StartApi();
        var ready = clock.Elapsed.TotalSeconds;
        var open = (await agentPort).TotalSeconds;
        context.Add(Name, $"agent port open, {Waiting + Running} live sessions", open, "s", "<= 5", open <= 5);
        context.Add(Name, "API ready", ready, "s");

        var ends = await Task.WhenAll(running.Select(session => SessionStarter.AwaitEnd(installation, session, cancellationToken)));
        var lost = ends.Count(end => end != "session.completed");
        context.Add(Name, $"running steps lost, of {Running}", lost, "", "0", lost == 0);
    }

    private static async Task<TimeSpan> Opens(Uri address, Stopwatch clock, CancellationToken cancellationToken)
    {
        using var tick = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (await tick.WaitForNextTickAsync(cancellationToken))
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

    private static async Task AwaitStep(RunningInstallation installation, long session, CancellationToken cancellationToken)
    {
        using var http = installation.Client("operator");
        for (var since = 0L; ;)
        {
            var path = $"/api/v1/executions/{session}/events?since={since}&limit=1000&wait=25";
            using var document = JsonDocument.Parse(await http.GetStringAsync(new Uri(path, UriKind.Relative), cancellationToken));
            if (document.RootElement.GetProperty("events").EnumerateArray().Any(e => e.GetProperty("event").GetString() == "execution.step.started"))
                return;
            since = document.RootElement.GetProperty("next").GetInt64();
        }
    }

    private static string Runbook(string id, string command, string more) => $$"""
        runbook_id: {{id}}
        title: One step
        owner: bench
        environments: [dev]
        steps:
          - {name: one, command: [{{command}}], {{more}}}
        """;
}
