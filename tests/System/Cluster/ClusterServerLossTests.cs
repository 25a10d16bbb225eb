using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>
/// Tests a real cluster that loses servers while sessions run, through SIGKILL or a rolling restart. Uses 12 sessions, or 200 with
/// <c>CAVRA_NIGHTLY=1</c>.
/// </summary>
[Collection(EngineClusterCollection.Name)]
public sealed class ClusterServerLossTests(EngineClusterFixture cluster, ITestOutputHelper output)
{
    private static readonly int SessionCount = NightlyRun.IsActive ? 200 : 12;

    [Fact]
    public async Task Cluster_SiloThenApiServerKilled_CompletesEverySessionOnce()
    {
        using var client = new RetryingSessionClient(cluster.Running.CreateClient);
        await client.PutRunbookAsync("rb-cluster-gated", GatedRunbook);
        var marks = await MarkerFileRunbook.UploadRunbookAsync(cluster.Running, client, "rb-cluster-killed");
        // This session waits for approval throughout the test. Start it first, or it would be queued after all the others.
        var gated = await client.StartSessionAsync("KILLED-GATED", "rb-cluster-gated", "dev-flex");
        await client.WaitForEventAsync(gated, "approval.requested");
        using var page = new ChangeStreamSubscriber(cluster.Running, cluster.Running.ApiUrls[0]);
        // Watch each session as soon as it starts. If all were started first, many would end before a server is killed.
        var watching = Enumerable.Range(1, SessionCount).Select(StartAndWatchSessionAsync).ToList();

        // Each session has three steps, so wait until a quarter of all steps have started.
        await marks.WaitForStepsStartedAsync(SessionCount * 3 / 4);
        var killedAt = DateTimeOffset.UtcNow;
        RunningInstallation.SendSignal(cluster.Running.GetProcessId("silo-1"), "KILL");
        var late = await client.StartSessionAsync("KILLED-LATE", "rb-cluster-gated", "dev-flex");
        await page.WaitForSessionChangeAsync(late);
        await marks.WaitForStepsStartedAsync(SessionCount * 3 / 2);
        var apiPid = cluster.Running.GetProcessId("api-2");
        RunningInstallation.SendSignal(apiPid, "KILL");

        await client.ApproveStepAsync(gated, 1);
        await client.WaitForEventAsync(late, "approval.requested");
        await client.ApproveStepAsync(late, 1);
        var watchers = await Task.WhenAll(watching);
        (await client.WaitForEndAsync(gated))[^1]["event"]!.ToString().ShouldBe("session.completed");
        foreach (var watcher in watchers)
        {
            watcher.ReceivedEvents.Select(e => e["event_id"]!.GetValue<long>())
                .ShouldBe(Enumerable.Range(1, watcher.ReceivedEvents.Count).Select(n => (long)n));
            watcher.ReceivedEvents[^1]["event"]!.ToString().ShouldBe("session.completed");
        }

        await marks.AssertEachStepRanOnceAsync(SessionCount);
        // The next test needs this server.
        await cluster.Running.WaitForRestartAsync("api-2", apiPid);
        output.WriteLine(
            $"{watchers.Sum(w => w.ReconnectCount)} moves to another host; longest silence of a session around the silo's death: {watchers.Max(w => GetEventGapAround(w.ReceivedEvents, killedAt)).TotalSeconds:0.0} s"
        );

        async Task<ReconnectingEventWatcher> StartAndWatchSessionAsync(int n)
        {
            var watcher = new ReconnectingEventWatcher(
                cluster.Running,
                await client.StartSessionAsync($"KILLED-{n}", "rb-cluster-killed", "dev-flex", new() { ["mark"] = $"m{n}" }),
                n
            );
            await watcher.WatchUntilSessionEndsAsync();
            return watcher;
        }
    }

    [Fact]
    public async Task Cluster_SiloFrozen_RequestsReturnBeforeOrleansTimeout()
    {
        using var client = new RetryingSessionClient(cluster.Running.CreateClient);
        var marks = await MarkerFileRunbook.UploadRunbookAsync(cluster.Running, client, "rb-cluster-frozen");
        var sessions = await Task.WhenAll(
            Enumerable.Range(1, 12).Select(n => client.StartSessionAsync($"FROZEN-{n}", "rb-cluster-frozen", "dev-flex", new() { ["mark"] = $"m{n}" }))
        );
        foreach (var session in sessions)
            await client.WaitForEndAsync(session);
        var silo = cluster.Running.GetProcessId("silo-2");

        RunningInstallation.SendSignal(silo, "STOP");
        try
        {
            // About half of the sessions are on the frozen silo. Each request calls its grain, and none may wait for Orleans' own timeout.
            var responses = await Task.WhenAll(
                    sessions.Select(s => cluster.RoundRobinClient.GetAsync(new Uri($"/api/v1/executions/{s}/why", UriKind.Relative)))
                )
                .WaitAsync(TimeSpan.FromSeconds(20));

            responses.ShouldAllBe(a => a.StatusCode == System.Net.HttpStatusCode.OK || a.StatusCode == System.Net.HttpStatusCode.ServiceUnavailable);
            responses.ShouldContain(a => a.StatusCode == System.Net.HttpStatusCode.ServiceUnavailable);
        }
        finally
        {
            RunningInstallation.SendSignal(silo, "KILL");
        }

        await cluster.Running.WaitForRestartAsync("silo-2", silo);
        await marks.AssertEachStepRanOnceAsync(sessions.Length);
    }

    [Fact]
    public async Task Engine_SiloLostOrEngineStopped_NoStepIsLostOrRunsTwice()
    {
        using var client = new RetryingSessionClient(cluster.Running.CreateClient);
        var marks = await MarkerFileRunbook.UploadRunbookAsync(cluster.Running, client, "rb-cluster-engine", EngineClusterFixture.Capability);

        var first = await StartSessionsOnEngineAsync(client, 0);
        await marks.WaitForStepsStartedAsync(first.Length);
        await SignalAndWaitForRestartAsync("silo-2", "KILL");
        foreach (var session in first) await AssertSessionCompletesAsync(client, session);
        await marks.AssertEachStepRanOnceAsync(first.Length);
        var firstSession = await client.GetSessionAsync(first[0]);
        (firstSession["worker_id"]!.ToString(), firstSession["transport_channel"]!.ToString()).ShouldBe(("engine-1", "grain"));

        // On SIGTERM, the engine finishes its current work. Work that has not started waits for the next engine.
        var second = await StartSessionsOnEngineAsync(client, first.Length);
        await client.WaitForEventAsync(second[0], "execution.step.started");
        await SignalAndWaitForRestartAsync("engine-1", "TERM");
        foreach (var session in second) await AssertSessionCompletesAsync(client, session);
        await marks.AssertEachStepRanOnceAsync(first.Length + second.Length);

        // A step that was running when the engine died has an unknown outcome. It waits for a person and is not repeated.
        var held = await MarkerFileRunbook.UploadRunbookAsync(cluster.Running, client, "rb-cluster-held", EngineClusterFixture.Capability, seconds: "600");
        var third = await client.StartSessionAsync("ENGINE-HELD", "rb-cluster-held", "dev-flex", new() { ["mark"] = "held" });
        await held.WaitForStepsStartedAsync(1);
        await SignalAndWaitForRestartAsync("engine-1", "KILL");
        await client.ReadEventsUntilAsync(third, static e => e["payload"]?["to"]?.ToString() == "paused");
        await held.AssertNoStepRanTwiceAsync();
    }

    private static Task<long[]> StartSessionsOnEngineAsync(RetryingSessionClient client, int firstNumber) =>
        Task.WhenAll(Enumerable.Range(firstNumber, 4)
        .Select(n => client.StartSessionAsync($"ENGINE-{n}", "rb-cluster-engine", "dev-flex", new() { ["mark"] = $"m{n}" })));

    private static async Task AssertSessionCompletesAsync(RetryingSessionClient client, long session) =>
        (await client.WaitForEndAsync(session))[^1]["event"]!.ToString().ShouldBe("session.completed", $"session {session}");

    private async Task SignalAndWaitForRestartAsync(string server, string signal)
    {
        var previousPid = cluster.Running.GetProcessId(server);
        RunningInstallation.SendSignal(previousPid, signal);
        output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {server} {signal}");
        await cluster.Running.WaitForRestartAsync(server, previousPid);
        output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {server} is back");
    }

    [Fact]
    public async Task Cluster_RollingRestart_CompletesEverySession()
    {
        using var client = new RetryingSessionClient(cluster.Running.CreateClient);
        var marks = await MarkerFileRunbook.UploadRunbookAsync(cluster.Running, client, "rb-cluster-replaced");
        var sessions = new List<long>();
        var servers = new List<string> { "silo-1", "silo-2", "api-2", "api" };
        if (!NightlyRun.IsActive) servers.Remove("api-2");
        foreach (var server in servers)
        {
            for (var n = 0; n < 3; n++)
                sessions.Add(
                    await client.StartSessionAsync($"REPLACED-{sessions.Count}", "rb-cluster-replaced", "dev-flex", new() { ["mark"] = $"m{sessions.Count}" })
                );
            await client.WaitForEventAsync(sessions[^3], "execution.step.started");
            await cluster.Running.RestartServerAsync(server);
        }

        foreach (var session in sessions)
            (await client.WaitForEndAsync(session))[^1]["event"]!.ToString().ShouldBe("session.completed", $"session {session}");
        await marks.AssertEachStepRanOnceAsync(sessions.Count);
        // The API server's built-in engine loses its channel whenever a silo is replaced, and must not log that as a worker error.
        cluster.Running.ReadLog("api").ShouldNotContain("the connection to the server failed because of an error in the worker");
        cluster.Running.ReadLog("silo-1").ShouldNotContain("potentially indicating lock contention");
    }

    // Returns the gap between the session's events around the silo's death, or zero if the session was only waiting for a worker.
    private static TimeSpan GetEventGapAround(List<JsonNode> events, DateTimeOffset killedAt)
    {
        var times = events.ConvertAll(e => DateTimeOffset.Parse(e["timestamp"]!.ToString(), CultureInfo.InvariantCulture));
        var next = times.FindIndex(t => t > killedAt);
        return next > 0 && events[next - 1]["event"]!.ToString().StartsWith("execution.", StringComparison.Ordinal)
            ? times[next] - times[next - 1]
            : TimeSpan.Zero;
    }

    private const string GatedRunbook = """
        runbook_id: rb-cluster-gated
        title: One step that a person decides
        owner: sre
        environments: [dev]
        steps:
          - {name: one, command: ["/bin/echo", "decided"], critical: true, confidence_score: 0.99}
        """;
}

/// <summary>
/// Shares one cluster among all tests that leave its servers running, because starting it takes longer than most of the tests.
/// </summary>
[CollectionDefinition(Name)]
public sealed class ClusterCollection : ICollectionFixture<ProcessClusterFixture>
{
    internal const string Name = "one cluster";
}

/// <summary>A cluster of two silos and two API servers. Membership is stored in Redis unless a derived class passes other settings.</summary>
public class ProcessClusterFixture : IAsyncLifetime
{
    private readonly Dictionary<string, string> _environment;
    private readonly string[] _arguments;

    public ProcessClusterFixture()
        : this(new() { ["CAVRA_CLUSTER__MEMBERSHIP"] = "redis" })
    {
    }

    private protected ProcessClusterFixture(Dictionary<string, string> environment, params string[] arguments) =>
        (_environment, _arguments) = (environment, arguments);

    internal RunningCluster Running { get; private set; } = null!;

    /// <summary>A client that sends each request to the next server in turn. Requests can set their own authorization header.</summary>
    internal HttpClient RoundRobinClient { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        _environment["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath;
        Running = await RunningCluster.StartAsync(_environment, _arguments);
        RoundRobinClient = Running.CreateClient("viewer");
    }

    public async ValueTask DisposeAsync()
    {
        RoundRobinClient.Dispose();
        await Running.DisposeAsync();
    }
}

[CollectionDefinition(Name)]
public sealed class EngineClusterCollection : ICollectionFixture<EngineClusterFixture>
{
    internal const string Name = "cluster with an engine";
}

/// <summary>
/// A cluster with an additional server in the <c>worker</c> role, which is the only one to offer a particular capability. Its workers do not
/// assume mandatory access control, which dev runs do not need.
/// </summary>
public sealed class EngineClusterFixture()
    : ProcessClusterFixture(new() { ["CAVRA_WORKER__CAPABILITIES"] = "shell," + Capability, ["CAVRA_SANDBOX__MAC"] = "none" }, "--engines", "1")
{
    internal const string Capability = "inside";
}
