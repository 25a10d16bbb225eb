using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Chaos;

/// <summary>Tests failover with default settings when a real worker is killed with SIGKILL during a step.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class FailoverTests(DefaultInstallationFixture fixture)
{
    [Fact]
    public async Task Failover_WorkerKilledMidStep_RollsBackAndPausesWithin30Seconds()
    {
        var (installation, client) = (fixture.Processes, fixture.Client);
        installation.StartWorker("local-2");
        await client.PutRunbookAsync("rb-failover", """
            runbook_id: rb-failover
            title: A long step that can be taken back
            owner: sre
            environments: [dev]
            steps:
              - name: long
                command: ["/bin/sleep", "120"]
                confidence_score: 0.99
                requires_rollback: true
                rollback: {command: ["/bin/echo", "taken back"], conditions: [failure]}
            """);
        var session = await client.StartSessionAsync("FAILOVER-1", "rb-failover", "dev-flex");
        var started = (await client.ReadEventsUntilAsync(session, e => IsEventType(e, "execution.step.started")))[^1];
        var worker = started["meta"]!["worker_id"]!.GetValue<string>();

        var killedAt = DateTimeOffset.UtcNow;
        RunningInstallation.SendSignal(installation.WorkerProcesses[worker], "KILL");
        var events = await client.ReadEventsUntilAsync(session, e => e["payload"]?["to"]?.ToString() == "paused");

        var failed = events.Single(e => IsEventType(e, "execution.step.failed"));
        failed["payload"]!["outcome"]!.GetValue<string>().ShouldBe("unknown");
        failed["payload"]!["reason"]!.GetValue<string>().ShouldBe("worker_lost");
        (GetTimestamp(events.First(e => IsEventType(e, "execution.rollback.started"))) - killedAt).ShouldBeLessThan(TimeSpan.FromSeconds(30));
        (GetTimestamp(events[^1]) - killedAt).ShouldBeLessThan(TimeSpan.FromSeconds(30));
        var rollback = events.Single(e => IsEventType(e, "execution.rollback.completed"));
        rollback["payload"]!["outcome"]!.GetValue<string>().ShouldBe("succeeded");
        rollback["meta"]!["worker_id"]!.GetValue<string>().ShouldNotBe(worker);
        (await client.GetSessionAsync(session))["state"]!.GetValue<string>().ShouldBe("paused");
        await client.SendDirectiveAsync(session, "cancel");
        if (worker == "local-2") return;
        // Other tests expect `local-1` to be the only worker.
        installation.StartWorker(worker);
        RunningInstallation.SendSignal(installation.WorkerProcesses["local-2"], "TERM");
        await installation.WorkerProcesses["local-2"].WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(30));
    }

    private static bool IsEventType(JsonNode e, string type) => e["event"]!.GetValue<string>() == type;

    private static DateTimeOffset GetTimestamp(JsonNode e) => DateTimeOffset.Parse(e["timestamp"]!.GetValue<string>(), CultureInfo.InvariantCulture);
}
