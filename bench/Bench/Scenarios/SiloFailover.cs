using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>failover</c> scenario: eight sessions each run one step per second, and the silo that hosts most of them is killed with SIGKILL.
/// It measures the time from the kill until each affected session completes its next step.
/// </summary>
internal sealed class SiloFailover : IScenario
{
    private const int Sessions = 8;
    private static readonly string[] Silos = ["silo-1", "silo-2"];
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    public string Name => "failover";

    public async Task Run(BenchContext context, CancellationToken cancellationToken)
    {
        foreach (var deadAfter in new[] { "3s", "6s", "10s" })
        {
            await using var cluster = await RunningCluster.Start(new Dictionary<string, string> { ["CAVRA_CLUSTER__DEAD_AFTER"] = deadAfter });
            using var admin = cluster.Client("admin");
            using var runbook = new StringContent(Steps(40), Encoding.UTF8, "application/yaml");
            using var stored = await admin.PutAsync(new Uri("/api/v1/runbooks/rb-bench-seconds", UriKind.Relative), runbook, cancellationToken);
            stored.EnsureSuccessStatusCode();
            using var client = cluster.Client("operator");
            var sessions = await Task.WhenAll(Enumerable.Range(1, Sessions).Select(n => Start(client, n, cancellationToken)));
            foreach (var session in sessions) await NextAfter(client, session, DateTimeOffset.MinValue, cancellationToken);

            var (silo, held) = Silos.Select(s => (s, HeldBy(cluster, s, sessions))).MaxBy(s => s.Item2.Count);
            var killed = DateTimeOffset.UtcNow;
            RunningInstallation.Signal(cluster.Pid(silo), "KILL");
            var waits = (await Task.WhenAll(held.Select(s => NextAfter(client, s, killed, cancellationToken))))
                .Select(next => (next - killed).TotalSeconds)
                .Order()
                .ToList();
            context.Add(Name, $"DEAD_AFTER {deadAfter}: sessions held", held.Count, "");
            context.Add(Name, $"DEAD_AFTER {deadAfter}: median", waits[waits.Count / 2], "s");
            context.Add(
                Name,
                $"DEAD_AFTER {deadAfter}: slowest",
                waits[^1],
                "s",
                deadAfter == "10s" ? "< 15" : null,
                deadAfter == "10s" ? waits[^1] < 15 : null
            );
        }
    }

    // Each silo logs the steps of the sessions that it hosts.
    private static List<long> HeldBy(RunningCluster cluster, string silo, long[] sessions)
    {
        var log = File.ReadAllText(Path.Combine(cluster.Data.LogsDirectory, silo + ".log"));
        return [.. sessions.Where(s => log.Contains($"execution.step.completed: session {s} step", StringComparison.Ordinal))];
    }

    private static string Steps(int count) =>
        $"""
            runbook_id: rb-bench-seconds
            title: A step a second
            owner: bench
            environments: [dev]
            steps:
            {string.Join(
                '\n',
                Enumerable.Range(1, count).Select(n => $"  - {{name: step {n}, command: [\"/bin/sleep\", \"1\"], confidence_score: 1.0}}")
            )}
            """;

    private static async Task<long> Start(HttpClient client, int number, CancellationToken cancellationToken)
    {
        using var answer = await client.PostAsJsonAsync(
            new Uri("/api/v1/executions", UriKind.Relative),
            new
            {
                ticket_id = $"BENCH-{number}",
                runbook_id = "rb-bench-seconds",
                environment_profile = "dev-flex",
            },
            cancellationToken
        );
        answer.EnsureSuccessStatusCode();
        return JsonNode.Parse(await answer.Content.ReadAsStringAsync(cancellationToken))!["session_id"]!.GetValue<long>();
    }

    /// <summary>
    /// Returns the timestamp of the first step completion after the given instant. The timestamp comes from the stored event, so polling
    /// delay does not affect it.
    /// </summary>
    private static async Task<DateTimeOffset> NextAfter(HttpClient client, long session, DateTimeOffset instant, CancellationToken cancellationToken)
    {
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        bound.CancelAfter(Patience);
        using var tick = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (true)
        {
            using var answer = await client.GetAsync(new Uri($"/api/v1/executions/{session}/events?limit=1000", UriKind.Relative), bound.Token);
            if (answer.IsSuccessStatusCode)
            {
                var ends = JsonNode.Parse(await answer.Content.ReadAsStringAsync(bound.Token))!["events"]!.AsArray()
                    .Where(e => e!["event"]!.ToString() == "execution.step.completed")
                    .Select(e => DateTimeOffset.Parse(e!["timestamp"]!.ToString(), CultureInfo.InvariantCulture))
                    .Where(at => at > instant);
                if (ends.Any()) return ends.First();
            }

            await tick.WaitForNextTickAsync(bound.Token);
        }
    }
}
