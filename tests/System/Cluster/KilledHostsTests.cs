using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>
/// Tests a real cluster that loses servers while sessions run, through SIGKILL or a rolling restart. Uses 24 sessions, or 200 with
/// <c>CAVRA_NIGHTLY=1</c>.
/// </summary>
public sealed class KilledHostsTests(ClusterWithEngine cluster, ITestOutputHelper output) : IClassFixture<ClusterWithEngine>
{
    private static readonly int Sessions = Environment.GetEnvironmentVariable("CAVRA_NIGHTLY") == "1" ? 200 : 24;

    [Fact]
    public async Task SiloThenApiHostKilled_EverySessionEndsRight_NoStepRunsTwice_WatchersMissNothing()
    {
        using var client = new SessionClient(cluster.Running.Client);
        await client.Put("rb-cluster-gated", Gated);
        var marks = await MarkedSteps.Put(cluster.Running, client, "rb-cluster-killed");
        // This session waits for approval throughout the test. Start it first, or it would be queued after all the others.
        var gated = await client.Start("KILLED-GATED", "rb-cluster-gated", "dev-flex");
        await client.FollowTo(gated, "approval.requested");
        using var page = new OpenPage(cluster.Running, cluster.Running.Hosts[0]);
        // Watch each session as soon as it starts. If all were started first, many would end before a server is killed.
        var watching = Enumerable.Range(1, Sessions).Select(StartAndWatch).ToList();

        // Each session has three steps, so wait until a quarter of all steps have started.
        await marks.Begun(Sessions * 3 / 4);
        var killed = DateTimeOffset.UtcNow;
        RunningInstallation.Signal(cluster.Running.Pid("silo-1"), "KILL");
        var late = await client.Start("KILLED-LATE", "rb-cluster-gated", "dev-flex");
        await page.HearsOf(late);
        await marks.Begun(Sessions * 3 / 2);
        var host = cluster.Running.Pid("api-2");
        RunningInstallation.Signal(host, "KILL");

        await client.Approve(gated, 1);
        await client.FollowTo(late, "approval.requested");
        await client.Approve(late, 1);
        var watchers = await Task.WhenAll(watching);
        (await client.FollowToEnd(gated))[^1]["event"]!.ToString().ShouldBe("session.completed");
        foreach (var watcher in watchers)
        {
            watcher.Seen.Select(e => e["event_id"]!.GetValue<long>()).ShouldBe(Enumerable.Range(1, watcher.Seen.Count).Select(n => (long)n));
            watcher.Seen[^1]["event"]!.ToString().ShouldBe("session.completed");
        }

        await marks.EachRanOnce(Sessions);
        // The next test needs this server.
        await cluster.Running.RunsAgain("api-2", host);
        output.WriteLine(
            $"{watchers.Sum(w => w.Moves)} moves to another host; longest silence of a session around the silo's death: {watchers.Max(w => Silence(w.Seen, killed)).TotalSeconds:0.0} s"
        );

        async Task<EventWatcher> StartAndWatch(int n)
        {
            var watcher = new EventWatcher(
                cluster.Running,
                await client.Start($"KILLED-{n}", "rb-cluster-killed", "dev-flex", new() { ["mark"] = $"m{n}" }),
                n
            );
            await watcher.Watch();
            return watcher;
        }
    }

    [Fact]
    public async Task SiloStopsAnswering_RequestsOnTheirWayToItAnswerLongBeforeThirtySeconds()
    {
        using var client = new SessionClient(cluster.Running.Client);
        var marks = await MarkedSteps.Put(cluster.Running, client, "rb-cluster-frozen");
        var sessions = await Task.WhenAll(
            Enumerable.Range(1, 12).Select(n => client.Start($"FROZEN-{n}", "rb-cluster-frozen", "dev-flex", new() { ["mark"] = $"m{n}" }))
        );
        foreach (var session in sessions)
            await client.FollowToEnd(session);
        var silo = cluster.Running.Pid("silo-2");

        RunningInstallation.Signal(silo, "STOP");
        try
        {
            // About half of the sessions are on the frozen silo. Each request calls its grain, and none may wait for Orleans' own timeout.
            var answers = await Task.WhenAll(
                    sessions.Select(s => cluster.Balanced.GetAsync(new Uri($"/api/v1/executions/{s}/why", UriKind.Relative)))
                )
                .WaitAsync(TimeSpan.FromSeconds(20));

            answers.ShouldAllBe(a => a.StatusCode == System.Net.HttpStatusCode.OK || a.StatusCode == System.Net.HttpStatusCode.ServiceUnavailable);
            answers.ShouldContain(a => a.StatusCode == System.Net.HttpStatusCode.ServiceUnavailable);
        }
        finally
        {
            RunningInstallation.Signal(silo, "KILL");
        }

        await cluster.Running.RunsAgain("silo-2", silo);
        await marks.EachRanOnce(sessions.Length);
    }

    [Fact]
    public async Task EngineLosesItsSilo_Dies_AndIsToldToStop_NoStepIsLostOrRunsTwice()
    {
        using var client = new SessionClient(cluster.Running.Client);
        var marks = await MarkedSteps.Put(cluster.Running, client, "rb-cluster-engine", ClusterWithEngine.Capability);

        var first = await StartOnEngine(client, 0);
        await marks.Begun(first.Length);
        await Replaced("silo-2", "KILL");
        foreach (var session in first) await EndsWell(client, session);
        await marks.EachRanOnce(first.Length);
        var one = await client.Get(first[0]);
        (one["worker_id"]!.ToString(), one["transport_channel"]!.ToString()).ShouldBe(("engine-1", "grain"));

        // On SIGTERM, the engine finishes its current work. Work that has not started waits for the next engine.
        var second = await StartOnEngine(client, first.Length);
        await client.FollowTo(second[0], "execution.step.started");
        await Replaced("engine-1", "TERM");
        foreach (var session in second) await EndsWell(client, session);
        await marks.EachRanOnce(first.Length + second.Length);

        // A step that was running when the engine died has an unknown outcome. It waits for a person and is not repeated.
        var held = await MarkedSteps.Put(cluster.Running, client, "rb-cluster-held", ClusterWithEngine.Capability, seconds: "600");
        var third = await client.Start("ENGINE-HELD", "rb-cluster-held", "dev-flex", new() { ["mark"] = "held" });
        await held.Begun(1);
        await Replaced("engine-1", "KILL");
        await client.Follow(third, static e => e["payload"]?["to"]?.ToString() == "paused");
        await held.NoneRanTwice();
    }

    private static Task<long[]> StartOnEngine(SessionClient client, int from) => Task.WhenAll(Enumerable.Range(from, 4)
        .Select(n => client.Start($"ENGINE-{n}", "rb-cluster-engine", "dev-flex", new() { ["mark"] = $"m{n}" })));

    private static async Task EndsWell(SessionClient client, long session) =>
        (await client.FollowToEnd(session))[^1]["event"]!.ToString().ShouldBe("session.completed", $"session {session}");

    private async Task Replaced(string host, string signal)
    {
        var former = cluster.Running.Pid(host);
        RunningInstallation.Signal(former, signal);
        output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {host} {signal}");
        await cluster.Running.RunsAgain(host, former);
        output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {host} is back");
    }

    [Fact]
    public async Task EveryHostReplacedInTurn_SessionsGoOnAndEndRight()
    {
        using var client = new SessionClient(cluster.Running.Client);
        var marks = await MarkedSteps.Put(cluster.Running, client, "rb-cluster-replaced");
        var sessions = new List<long>();
        foreach (var host in new[] { "silo-1", "silo-2", "api-2", "api" })
        {
            for (var n = 0; n < 3; n++)
                sessions.Add(
                    await client.Start($"REPLACED-{sessions.Count}", "rb-cluster-replaced", "dev-flex", new() { ["mark"] = $"m{sessions.Count}" })
                );
            await client.FollowTo(sessions[^3], "execution.step.started");
            await cluster.Running.Replace(host);
        }

        foreach (var session in sessions)
            (await client.FollowToEnd(session))[^1]["event"]!.ToString().ShouldBe("session.completed", $"session {session}");
        await marks.EachRanOnce(sessions.Count);
        // The API server's built-in engine loses its channel whenever a silo is replaced, and must not log that as a worker error.
        cluster.Running.Log("api").ShouldNotContain("the connection to the server failed because of an error in the worker");
        cluster.Running.Log("silo-1").ShouldNotContain("potentially indicating lock contention");
    }

    // Returns the gap between the session's events around the silo's death, or zero if the session was only waiting for a worker.
    private static TimeSpan Silence(List<JsonNode> events, DateTimeOffset death)
    {
        var times = events.ConvertAll(e => DateTimeOffset.Parse(e["timestamp"]!.ToString(), CultureInfo.InvariantCulture));
        var next = times.FindIndex(t => t > death);
        return next > 0 && events[next - 1]["event"]!.ToString().StartsWith("execution.", StringComparison.Ordinal)
            ? times[next] - times[next - 1]
            : TimeSpan.Zero;
    }

    private const string Gated = """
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
public sealed class ClusterCollection : ICollectionFixture<ClusterOfProcesses>
{
    internal const string Name = "one cluster";
}

/// <summary>A cluster of two silos and two API servers. Membership is stored in Redis unless a derived class passes other settings.</summary>
public class ClusterOfProcesses : IAsyncLifetime
{
    private readonly Dictionary<string, string> _environment;
    private readonly string[] _arguments;

    public ClusterOfProcesses()
        : this(new() { ["CAVRA_CLUSTER__MEMBERSHIP"] = "redis" })
    {
    }

    private protected ClusterOfProcesses(Dictionary<string, string> environment, params string[] arguments) =>
        (_environment, _arguments) = (environment, arguments);

    internal RunningCluster Running { get; private set; } = null!;

    /// <summary>A client that sends each request to the next server in turn. Requests can set their own authorization header.</summary>
    internal HttpClient Balanced { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        _environment["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamples;
        Running = await RunningCluster.Start(_environment, _arguments);
        Balanced = Running.Client("viewer");
    }

    public async ValueTask DisposeAsync()
    {
        Balanced.Dispose();
        await Running.DisposeAsync();
    }
}

/// <summary>A cluster with an additional server in the <c>worker</c> role, which is the only one to offer a particular capability.</summary>
public sealed class ClusterWithEngine()
    : ClusterOfProcesses(new() { ["CAVRA_WORKER__CAPABILITIES"] = "shell," + Capability }, "--engines", "1")
{
    internal const string Capability = "inside";
}
