using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.History;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Sessions;

/// <summary>Runs many short sessions concurrently on a real worker with a no-op executor, and checks that none is lost.</summary>
public sealed class ShortSessionsTests(ITestOutputHelper output)
{
    private const int AtOnce = 48;
    private static readonly int Sessions = Environment.GetEnvironmentVariable("CAVRA_NIGHTLY") == "1" ? 60_000 : 1_500;

    [Fact]
    public async Task ManyAtOnce_EachIsAnsweredWithItsEnd_AndEveryHistoryHolds()
    {
        await using var installation = await RunningInstallation.Start(1, new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamples,
            ["CAVRA_API__RATE_LIMIT"] = "1000000",
            ["CAVRA_API__BURST"] = "1000000",
        }, "--bench-noop-executor", "--max-concurrency", "256");
        using var client = new SessionClient(installation);
        await client.Put("rb-short", """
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
                .Range(0, AtOnce)
                .Select(async _ =>
                {
                    for (int n; (n = Interlocked.Increment(ref next)) <= Sessions;)
                    {
                        var began = TimeProvider.System.GetTimestamp();
                        using var answer = await client.Try(
                            HttpMethod.Post,
                            "/api/v1/executions",
                            SessionClient.Creation($"SHORT-{n}", "rb-short"),
                            prefer: "wait=25"
                        );
                        var text = await answer.Content.ReadAsStringAsync();
                        answer.StatusCode.ShouldBe(HttpStatusCode.Created, text);
                        var took = TimeProvider.System.GetElapsedTime(began);
                        if (took > slowest)
                            slowest = took;
                        JsonNode.Parse(text)!["state"]!.GetValue<string>().ShouldBe("completed", $"after {took.TotalSeconds:0.0} s: {text}");
                    }
                })
        );
        output.WriteLine($"{Sessions} sessions, the slowest took {slowest.TotalMilliseconds:0} ms");
        (await HistoryChecker.ShouldHold(installation.Dev.Database)).Count.ShouldBe(Sessions);
    }
}
