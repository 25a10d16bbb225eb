using System.Net.Http.Json;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>trials</c> scenario: compares the throughput of live runs with and without concurrent policy trials on thousands of past runs.
/// The two cases alternate, because the server gets faster the longer it runs.
/// </summary>
internal sealed class Trials : IScenario
{
    private const int Clients = 16;

    private const string Requirements = """
        version: 1
        trusted_folders: [/bin]
        shell_builtins: [echo]
        allow: []
        rules: []
        requirements:
          - id: payments
            when: hosts.exists(h, h.team == 'payments')
            approval: 2 of payments
          - id: friday
            when: now.weekday == 'friday' && now.hour >= 15
            deny: No changes before the weekend
          - id: tickets
            when: ticket == 'INC-1'
            approval: 1 of approver
        """;

    public string Name => "trials";

    public async Task Run(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.Start(noop: true);
        await BenchInstallation.Put(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        await BenchInstallation.AwaitWorkers(installation, 1);
        await NoopRuns.Run(installation, Clients, context.Duration * 2, cancellationToken);
        var (alone, beside, judged) = (0.0, 0.0, 0L);
        for (var turn = 0; turn < 3; turn++)
        {
            alone += (await NoopRuns.Run(installation, Clients, context.Duration, cancellationToken)).PerSecond;
            using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var trying = Try(installation, over.Token);
            beside += (await NoopRuns.Run(installation, Clients, context.Duration, cancellationToken)).PerSecond;
            await over.CancelAsync();
            judged += await trying;
        }

        context.Add(Name, $"live runs/s at {Clients}, while a policy is tried", beside / 3, "1/s");
        context.Add(Name, "past runs judged meanwhile", judged, "runs");
        context.Add(Name, "live runs, times those without a trial", beside / alone, "x", ">= 0.7", beside / alone >= 0.7);
    }

    /// <summary>Repeats the policy trial until canceled and returns the number of runs evaluated.</summary>
    private static async Task<long> Try(RunningInstallation installation, CancellationToken cancellationToken)
    {
        using var admin = installation.Client("admin");
        var judged = 0L;
        try
        {
            while (true)
            {
                using var answer = await admin.PostAsJsonAsync(
                    new Uri("/api/v1/policy/trials", UriKind.Relative), new { data = Requirements }, cancellationToken);
                using var report = JsonDocument.Parse(await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync(cancellationToken));
                judged += report.RootElement.GetProperty("runs").GetInt64();
            }
        }
        catch (OperationCanceledException)
        {
            return judged;
        }
    }
}
