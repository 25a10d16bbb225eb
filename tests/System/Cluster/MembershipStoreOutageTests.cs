using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>Tests a real cluster whose Redis membership store fails while sessions run.</summary>
[Collection(ClusterCollection.Name)]
public sealed class MembershipStoreOutageTests(ProcessClusterFixture cluster)
{
    private static readonly int SessionCount = NightlyRun.IsActive ? 8 : 4;

    [Fact]
    public async Task Cluster_RedisUnresponsive_KeepsRunningSessions()
    {
        using var client = new RetryingSessionClient(cluster.Running.CreateClient);
        var marks = await MarkerFileRunbook.UploadRunbookAsync(cluster.Running, client, "rb-cluster-partitioned");
        var running = await StartSessionsAsync(client, "rb-cluster-partitioned", 0);
        await client.WaitForEventAsync(running[0], "execution.step.started");

        var logBefore = cluster.Running.ReadLog("silo-1");
        // Suspend Redis instead of killing it, so that connections stay open but get no response.
        RunningInstallation.SendSignal(cluster.Running.GetProcessId("redis"), "STOP");
        try
        {
            await cluster.Running.WaitForLogAsync("silo-1", "The membership store (CAVRA_CLUSTER__MEMBERSHIP) is not responding", logBefore);
            await AssertSessionsCompleteAsync(client, [.. running, .. await StartSessionsAsync(client, "rb-cluster-partitioned", SessionCount)]);
        }
        finally
        {
            RunningInstallation.SendSignal(cluster.Running.GetProcessId("redis"), "CONT");
        }

        await cluster.Running.WaitForLogAsync("silo-1", "The membership store has recovered", logBefore);
        var last = await StartSessionsAsync(client, "rb-cluster-partitioned", SessionCount * 2);
        await client.WaitForEventAsync(last[0], "execution.step.started");
        await KillAndWaitForRestartAsync("silo-2");
        await AssertSessionsCompleteAsync(client, last);
        await marks.AssertEachStepRanOnceAsync(SessionCount * 3);
    }

    [Fact]
    public async Task Cluster_RedisKilledOrFlushed_RecoversMembership()
    {
        using var client = new RetryingSessionClient(cluster.Running.CreateClient);
        var marks = await MarkerFileRunbook.UploadRunbookAsync(cluster.Running, client, "rb-cluster-forgotten");
        var running = await StartSessionsAsync(client, "rb-cluster-forgotten", 0);
        await client.WaitForEventAsync(running[0], "execution.step.started");
        RunningInstallation.SendSignal(cluster.Running.GetProcessId("redis"), "KILL");
        // Verify that Redis still works for membership: a new silo must join and find the existing one.
        await KillAndWaitForRestartAsync("silo-2");
        await AssertSessionsCompleteAsync(client, running);

        running = await StartSessionsAsync(client, "rb-cluster-forgotten", SessionCount);
        await client.WaitForEventAsync(running[0], "execution.step.started");
        var silos = new[] { "silo-1", "silo-2" }.ToDictionary(s => s, cluster.Running.GetProcessId);
        (await MembershipRedisClient.SendCommandAsync(cluster.Running, "FLUSHALL")).ShouldStartWith("+OK");
        foreach (var (silo, previousPid) in silos) await cluster.Running.WaitForRestartAsync(silo, previousPid);
        await AssertSessionsCompleteAsync(client, running);
        await marks.AssertEachStepRanOnceAsync(SessionCount * 2);
    }

    private static Task<long[]> StartSessionsAsync(RetryingSessionClient client, string runbook, int firstNumber) =>
        Task.WhenAll(Enumerable.Range(firstNumber, SessionCount).Select(n => client.StartSessionAsync($"{runbook}-{n}", runbook, "dev-flex", new() { ["mark"] = $"m{n}" })));

    private static async Task AssertSessionsCompleteAsync(RetryingSessionClient client, IEnumerable<long> sessions)
    {
        foreach (var session in sessions)
            (await client.WaitForEndAsync(session))[^1]["event"]!.ToString().ShouldBe("session.completed", $"session {session}");
    }

    private async Task KillAndWaitForRestartAsync(string silo)
    {
        var previousPid = cluster.Running.GetProcessId(silo);
        RunningInstallation.SendSignal(previousPid, "KILL");
        await cluster.Running.WaitForRestartAsync(silo, previousPid);
    }
}
