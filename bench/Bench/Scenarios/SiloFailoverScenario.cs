using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>failover</c> scenario: eight sessions each run one step per second, and the silo that hosts most of them is killed with SIGKILL.
/// It measures the time from the kill until each affected session completes its next step.
/// </summary>
internal sealed class SiloFailoverScenario : IScenario
{
    private const int SessionCount = 8;
    private static readonly string[] Silos = ["silo-1", "silo-2"];
    private static readonly TimeSpan StepCompletionTimeout = TimeSpan.FromMinutes(2);

    public string Name => "failover";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        foreach (var deadAfter in new[] { "3s", "6s", "10s" })
        {
            await using var cluster = await RunningCluster.StartAsync(new Dictionary<string, string> { ["CAVRA_CLUSTER__DEAD_AFTER"] = deadAfter });
            using var admin = cluster.CreateClient("admin");
            using var runbook = new StringContent(BuildSleepRunbook(40), Encoding.UTF8, "application/yaml");
            using var stored = await admin.PutAsync(new Uri("/api/v1/runbooks/rb-bench-seconds", UriKind.Relative), runbook, cancellationToken);
            stored.EnsureSuccessStatusCode();
            using var client = cluster.CreateClient("operator");
            var sessions = await Task.WhenAll(Enumerable.Range(1, SessionCount).Select(n => StartSessionAsync(client, n, cancellationToken)));
            foreach (var session in sessions) await WaitForNextStepCompletionAsync(client, session, DateTimeOffset.MinValue, cancellationToken);

            var (silo, held) = Silos.Select(s => (s, HeldBy(cluster, s, sessions))).MaxBy(s => s.Item2.Count);
            var killedAt = DateTimeOffset.UtcNow;
            RunningInstallation.SendSignal(cluster.GetProcessId(silo), "KILL");
            var recoveryTimes = (await Task.WhenAll(held.Select(s => WaitForNextStepCompletionAsync(client, s, killedAt, cancellationToken))))
                .Select(next => (next - killedAt).TotalSeconds)
                .Order()
                .ToList();
            context.AddMeasurement(Name, $"DEAD_AFTER {deadAfter}: sessions held", held.Count, "");
            context.AddMeasurement(Name, $"DEAD_AFTER {deadAfter}: median", recoveryTimes[recoveryTimes.Count / 2], "s");
            context.AddMeasurement(
                Name,
                $"DEAD_AFTER {deadAfter}: slowest",
                recoveryTimes[^1],
                "s",
                deadAfter == "10s" ? "< 15" : null,
                deadAfter == "10s" ? recoveryTimes[^1] < 15 : null
            );
        }
    }

    // Each silo logs the steps of the sessions that it hosts.
    private static List<long> HeldBy(RunningCluster cluster, string silo, long[] sessions)
    {
        var log = File.ReadAllText(Path.Combine(cluster.Data.LogsDirectory, silo + ".log"));
        return [.. sessions.Where(s => log.Contains($"execution.step.completed: session {s} step", StringComparison.Ordinal))];
    }

    private static string BuildSleepRunbook(int stepCount) =>
        $"""
            runbook_id: rb-bench-seconds
            title: A step a second
            owner: bench
            environments: [dev]
            steps:
            {string.Join(
                '\n',
                Enumerable.Range(1, stepCount).Select(n => $"  - {{name: step {n}, command: [\"/bin/sleep\", \"1\"], confidence_score: 1.0}}")
            )}
            """;

    private static async Task<long> StartSessionAsync(HttpClient client, int number, CancellationToken cancellationToken)
    {
        using var response = await client.PostAsJsonAsync(
            new Uri("/api/v1/executions", UriKind.Relative),
            new
            {
                ticket_id = $"BENCH-{number}",
                runbook_id = "rb-bench-seconds",
                environment_profile = "dev-flex",
            },
            cancellationToken
        );
        response.EnsureSuccessStatusCode();
        return JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellationToken))!["session_id"]!.GetValue<long>();
    }

    /// <summary>
    /// Returns the timestamp of the first step completion after the given instant. The timestamp comes from the stored event, so polling
    /// delay does not affect it.
    /// </summary>
    private static async Task<DateTimeOffset> WaitForNextStepCompletionAsync(
        HttpClient client, long session, DateTimeOffset instant, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(StepCompletionTimeout);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (true)
        {
            using var response = await client.GetAsync(new Uri($"/api/v1/executions/{session}/events?limit=1000", UriKind.Relative), timeout.Token);
            if (response.IsSuccessStatusCode)
            {
                var completionTimes = JsonNode.Parse(await response.Content.ReadAsStringAsync(timeout.Token))!["events"]!.AsArray()
                    .Where(e => e!["event"]!.ToString() == "execution.step.completed")
                    .Select(e => DateTimeOffset.Parse(e!["timestamp"]!.ToString(), CultureInfo.InvariantCulture))
                    .Where(at => at > instant);
                if (completionTimes.Any()) return completionTimes.First();
            }

            await timer.WaitForNextTickAsync(timeout.Token);
        }
    }
}
