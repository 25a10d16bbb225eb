using System.Diagnostics;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>The <c>exec</c> scenario: measures sandboxed steps per second and the overhead compared with a bare process.</summary>
internal sealed class SandboxedSteps : IScenario
{
    private const int StepsPerSession = 50;

    public string Name => "exec";

    public async Task Run(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.Start(noop: false);
        var steps = string.Join(
            '\n',
            Enumerable.Range(1, StepsPerSession).Select(n => $"  - {{name: s{n}, command: [\"/bin/true\"], confidence_score: 1.0}}")
        );
        await BenchInstallation.Put(
            installation,
            "rb-bench-exec",
            $"runbook_id: rb-bench-exec\ntitle: True, many times\nowner: bench\nenvironments: [dev]\nsteps:\n{steps}\n"
        );
        await BenchInstallation.AwaitWorkers(installation, 1);
        await Once(installation, cancellationToken);
        var clock = Stopwatch.StartNew();
        await Once(installation, cancellationToken);
        var alone = clock.Elapsed.TotalMilliseconds / StepsPerSession;
        context.Add(Name, "a sandboxed step, dispatch to stored result", alone, "ms");
        clock.Restart();
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Once(installation, cancellationToken)));
        context.Add(Name, "sandboxed steps/s, 8 sessions at once", 8 * StepsPerSession / clock.Elapsed.TotalSeconds, "1/s");
        clock.Restart();
        for (var i = 0; i < 100; i++)
        {
            using var bare = Process.Start(new ProcessStartInfo("/bin/true") { UseShellExecute = false })!;
            await bare.WaitForExitAsync(cancellationToken);
        }

        var process = clock.Elapsed.TotalMilliseconds / 100;
        context.Add(Name, "a bare process", process, "ms");
        context.Add(Name, "cost of orchestration, journal and sandbox over a bare process", alone - process, "ms");
    }

    private static async Task Once(Testing.RunningInstallation installation, CancellationToken cancellationToken)
    {
        var session = await SessionStarter.Start(installation, "rb-bench-exec", cancellationToken: cancellationToken);
        var end = await SessionStarter.AwaitEnd(installation, session, cancellationToken);
        if (end != "session.completed") throw new InvalidOperationException($"session {session} ended with {end}");
    }
}
