using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>
/// A real cluster that loses hosts while sessions run: with SIGKILL, and one after the other as for a new version. 24 sessions, with
/// <c>CAVRA_NIGHTLY=1</c> 200.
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
        // Waits for a person while all of it happens; first, or it would wait behind all others.
        var gated = await client.Start("KILLED-GATED", "rb-cluster-gated", "dev-flex");
        await client.FollowTo(gated, "approval.requested");
        using var page = new OpenPage(cluster.Running, cluster.Running.Hosts[0]);
        // Each is watched as soon as it is there: were all made first, many would have ended before anything dies.
        var watching = Enumerable.Range(1, Sessions).Select(StartAndWatch).ToList();

        // Of three steps each: in the thick of it, whichever session comes first.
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
        // The next test needs it.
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
            // Half of them live there. Each asks its grain; none may wait until Orleans' own limit.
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

        // Told to stop, it finishes what it has; what it had not begun waits for the next one.
        var second = await StartOnEngine(client, first.Length);
        await client.FollowTo(second[0], "execution.step.started");
        await Replaced("engine-1", "TERM");
        foreach (var session in second) await EndsWell(client, session);
        await marks.EachRanOnce(first.Length + second.Length);

        // Of a step that ran when it died nobody knows the outcome: a person decides, and nothing repeats it.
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
        // Of the engine in the host, whose channel each silo takes along.
        cluster.Running.Log("api").ShouldNotContain("the connection to the server failed because of an error in the worker");
        cluster.Running.Log("silo-1").ShouldNotContain("potentially indicating lock contention");
    }

    // The gap between two events of a session in which the silo died, unless it only waited for a worker.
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

/// <summary>One cluster for all tests that leave its hosts running: its start costs more than most of them.</summary>
[CollectionDefinition(Name)]
public sealed class ClusterCollection : ICollectionFixture<ClusterOfProcesses>
{
    internal const string Name = "one cluster";
}

/// <summary>A cluster of two silos and two API hosts, which find each other in a Redis unless an heir says otherwise.</summary>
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

    /// <summary>For requests that say themselves who asks; each goes to the next host.</summary>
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

/// <summary>With a host that has the role <c>worker</c>, and that alone offers one capability.</summary>
public sealed class ClusterWithEngine()
    : ClusterOfProcesses(new() { ["CAVRA_WORKER__CAPABILITIES"] = "shell," + Capability }, "--engines", "1")
{
    internal const string Capability = "inside";
}
