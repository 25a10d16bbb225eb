using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>Tests a real cluster whose Redis membership store fails while sessions run.</summary>
[Collection(ClusterCollection.Name)]
public sealed class LostMembershipTests(ClusterOfProcesses cluster)
{
    private const int Sessions = 8;

    [Fact]
    public async Task SilosPartitionedFromRedis_SessionsStartAndEnd_TheLogSaysWhatIsWrong_ThenASiloMayDieAgain()
    {
        using var client = new SessionClient(cluster.Running.Client);
        var marks = await MarkedSteps.Put(cluster.Running, client, "rb-cluster-partitioned");
        var running = await Start(client, "rb-cluster-partitioned", 0);
        await client.FollowTo(running[0], "execution.step.started");

        var before = cluster.Running.Log("silo-1");
        // Suspend Redis instead of killing it, so that connections stay open but get no response.
        RunningInstallation.Signal(cluster.Running.Pid("redis"), "STOP");
        try
        {
            await cluster.Running.Logs("silo-1", "The membership store (CAVRA_CLUSTER__MEMBERSHIP) is not responding", before);
            await AllEnd(client, [.. running, .. await Start(client, "rb-cluster-partitioned", Sessions)]);
        }
        finally
        {
            RunningInstallation.Signal(cluster.Running.Pid("redis"), "CONT");
        }

        await cluster.Running.Logs("silo-1", "The membership store has recovered", before);
        var last = await Start(client, "rb-cluster-partitioned", Sessions * 2);
        await client.FollowTo(last[0], "execution.step.started");
        await KillAndWait("silo-2");
        await AllEnd(client, last);
        await marks.EachRanOnce(Sessions * 3);
    }

    [Fact]
    public async Task RedisKilled_ItStillKnowsTheSilos_RedisEmptied_TheyJoinAnew()
    {
        using var client = new SessionClient(cluster.Running.Client);
        var marks = await MarkedSteps.Put(cluster.Running, client, "rb-cluster-forgotten");
        var running = await Start(client, "rb-cluster-forgotten", 0);
        await client.FollowTo(running[0], "execution.step.started");
        RunningInstallation.Signal(cluster.Running.Pid("redis"), "KILL");
        // Verify that Redis still works for membership: a new silo must join and find the existing one.
        await KillAndWait("silo-2");
        await AllEnd(client, running);

        running = await Start(client, "rb-cluster-forgotten", Sessions);
        await client.FollowTo(running[0], "execution.step.started");
        var silos = new[] { "silo-1", "silo-2" }.ToDictionary(s => s, cluster.Running.Pid);
        (await ClusterRedis.Say(cluster.Running, "FLUSHALL")).ShouldStartWith("+OK");
        foreach (var (silo, former) in silos) await cluster.Running.RunsAgain(silo, former);
        await AllEnd(client, running);
        await marks.EachRanOnce(Sessions * 2);
    }

    private static Task<long[]> Start(SessionClient client, string runbook, int from) =>
        Task.WhenAll(Enumerable.Range(from, Sessions).Select(n => client.Start($"{runbook}-{n}", runbook, "dev-flex", new() { ["mark"] = $"m{n}" })));

    private static async Task AllEnd(SessionClient client, IEnumerable<long> sessions)
    {
        foreach (var session in sessions)
            (await client.FollowToEnd(session))[^1]["event"]!.ToString().ShouldBe("session.completed", $"session {session}");
    }

    private async Task KillAndWait(string silo)
    {
        var former = cluster.Running.Pid(silo);
        RunningInstallation.Signal(former, "KILL");
        await cluster.Running.RunsAgain(silo, former);
    }
}
