using System.Net.Http.Json;
using Cavra.Actors.Bench.Load;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>trials</c> scenario: compares the throughput of live runs with and without concurrent policy trials on thousands of past runs.
/// The two cases alternate, because the server gets faster the longer it runs.
/// </summary>
internal sealed class PolicyTrialScenario : IScenario
{
    private const int ClientCount = 16;

    private const string TrialPolicy = """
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

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.StartAsync(noop: true);
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        await NoopSessionLoadGenerator.MeasureThroughputAsync(installation, ClientCount, context.Duration * 2, cancellationToken);
        var (rateWithoutTrial, rateWithTrial, evaluatedCount) = (0.0, 0.0, 0L);
        for (var round = 0; round < 3; round++)
        {
            rateWithoutTrial += (await NoopSessionLoadGenerator.MeasureThroughputAsync(
                installation, ClientCount, context.Duration, cancellationToken)).PerSecond;
            using var stopSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var trialsTask = RunTrialsUntilCanceledAsync(installation, stopSource.Token);
            rateWithTrial += (await NoopSessionLoadGenerator.MeasureThroughputAsync(
                installation, ClientCount, context.Duration, cancellationToken)).PerSecond;
            await stopSource.CancelAsync();
            evaluatedCount += await trialsTask;
        }

        context.AddMeasurement(Name, $"live runs/s at {ClientCount}, while a policy is tried", rateWithTrial / 3, "1/s");
        context.AddMeasurement(Name, "past runs judged meanwhile", evaluatedCount, "runs");
        context.AddMeasurement(Name, "live runs, times those without a trial", rateWithTrial / rateWithoutTrial, "x", ">= 0.7", rateWithTrial / rateWithoutTrial >= 0.7);
    }

    /// <summary>Repeats the policy trial until canceled and returns the number of runs evaluated.</summary>
    private static async Task<long> RunTrialsUntilCanceledAsync(RunningInstallation installation, CancellationToken cancellationToken)
    {
        using var admin = installation.CreateClient("admin");
        var evaluatedCount = 0L;
        try
        {
            while (true)
            {
                using var response = await admin.PostAsJsonAsync(
                    new Uri("/api/v1/policy/trials", UriKind.Relative), new { data = TrialPolicy }, cancellationToken);
                using var report = JsonDocument.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(cancellationToken));
                evaluatedCount += report.RootElement.GetProperty("runs").GetInt64();
            }
        }
        catch (OperationCanceledException)
        {
            return evaluatedCount;
        }
    }
}
