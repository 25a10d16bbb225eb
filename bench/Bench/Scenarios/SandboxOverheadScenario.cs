using System.Diagnostics;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>The <c>exec</c> scenario: measures sandboxed steps per second and the overhead compared with a bare process.</summary>
internal sealed class SandboxOverheadScenario : IScenario
{
    private const int StepsPerSession = 50;

    public string Name => "exec";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.StartAsync(noop: false);
        var steps = string.Join(
            '\n',
            Enumerable.Range(1, StepsPerSession).Select(n => $"  - {{name: s{n}, command: [\"/bin/true\"], confidence_score: 1.0}}")
        );
        await BenchInstallation.PutRunbookAsync(
            installation,
            "rb-bench-exec",
            $"runbook_id: rb-bench-exec\ntitle: True, many times\nowner: bench\nenvironments: [dev]\nsteps:\n{steps}\n"
        );
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        await RunSessionToCompletionAsync(installation, cancellationToken);
        var clock = Stopwatch.StartNew();
        await RunSessionToCompletionAsync(installation, cancellationToken);
        var stepMs = clock.Elapsed.TotalMilliseconds / StepsPerSession;
        context.AddMeasurement(Name, "a sandboxed step, dispatch to stored result", stepMs, "ms");
        clock.Restart();
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => RunSessionToCompletionAsync(installation, cancellationToken)));
        context.AddMeasurement(Name, "sandboxed steps/s, 8 sessions at once", 8 * StepsPerSession / clock.Elapsed.TotalSeconds, "1/s");
        clock.Restart();
        for (var i = 0; i < 100; i++)
        {
            using var bare = Process.Start(new ProcessStartInfo("/bin/true") { UseShellExecute = false })!;
            await bare.WaitForExitAsync(cancellationToken);
        }

        var bareProcessMs = clock.Elapsed.TotalMilliseconds / 100;
        context.AddMeasurement(Name, "a bare process", bareProcessMs, "ms");
        context.AddMeasurement(Name, "cost of orchestration, journal and sandbox over a bare process", stepMs - bareProcessMs, "ms");
    }

    private static async Task RunSessionToCompletionAsync(Testing.RunningInstallation installation, CancellationToken cancellationToken)
    {
        var session = await BenchSessionClient.StartSessionAsync(installation, "rb-bench-exec", cancellationToken: cancellationToken);
        var finalEvent = await BenchSessionClient.WaitForSessionEndAsync(installation, session, cancellationToken);
        if (finalEvent != "session.completed") throw new InvalidOperationException($"session {session} ended with {finalEvent}");
    }
}
