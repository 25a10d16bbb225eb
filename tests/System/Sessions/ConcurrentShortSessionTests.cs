using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.History;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Sessions;

/// <summary>Runs many short sessions concurrently on a real worker with a no-op executor, and checks that none is lost.</summary>
public sealed class ConcurrentShortSessionTests(ITestOutputHelper output)
{
    private const int Concurrency = 48;
    private static readonly int SessionCount = NightlyRun.IsActive ? 60_000 : 2 * Concurrency;

    [Fact]
    public async Task CreateSession_ManyConcurrentWithPreferWait_AllReturnCompleted()
    {
        await using var installation = await RunningInstallation.StartAsync(1, new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_API__RATE_LIMIT"] = "1000000",
            ["CAVRA_API__BURST"] = "1000000",
        }, "--bench-noop-executor", "--max-concurrency", "256");
        using var client = new RetryingSessionClient(installation);
        await client.PutRunbookAsync("rb-short", """
            runbook_id: rb-short
            title: Three steps that do nothing
            owner: sre
            environments: [dev]
            steps:
              - {name: one, command: ["/bin/true"], confidence_score: 1.0}
              - {name: two, command: ["/bin/true"], confidence_score: 1.0}
              - {name: three, command: ["/bin/true"], confidence_score: 1.0}
            """);
        var (next, slowest) = (0, TimeSpan.Zero);
        await Task.WhenAll(
            Enumerable
                .Range(0, Concurrency)
                .Select(async _ =>
                {
                    for (int n; (n = Interlocked.Increment(ref next)) <= SessionCount;)
                    {
                        var startTimestamp = TimeProvider.System.GetTimestamp();
                        using var response = await client.SendWithoutRetryAsync(
                            HttpMethod.Post,
                            "/api/v1/executions",
                            RetryingSessionClient.BuildCreateRequest($"SHORT-{n}", "rb-short"),
                            prefer: "wait=25"
                        );
                        var text = await response.Content.ReadAsStringAsync();
                        response.StatusCode.ShouldBe(HttpStatusCode.Created, text);
                        var elapsed = TimeProvider.System.GetElapsedTime(startTimestamp);
                        if (elapsed > slowest)
                            slowest = elapsed;
                        JsonNode.Parse(text)!["state"]!.GetValue<string>().ShouldBe("completed", $"after {elapsed.TotalSeconds:0.0} s: {text}");
                    }
                })
        );
        output.WriteLine($"{SessionCount} sessions, the slowest took {slowest.TotalMilliseconds:0} ms");
        (await StoredHistoryChecker.AssertHistoryValidAsync(installation.Dev.Database)).Count.ShouldBe(SessionCount);
    }
}
