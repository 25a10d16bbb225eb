using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Chaos;

/// <summary>Tests failover with default settings when a real worker is killed with SIGKILL during a step.</summary>
[Collection(UsualCollection.Name)]
public sealed class FailoverTests(UsualInstallation usual)
{
    [Fact]
    public async Task WorkerKilledMidStep_RollbackOnTheOtherWorkerWithin30s_ThenAHumanIsWaitedFor()
    {
        var (installation, client) = (usual.Processes, usual.Client);
        installation.StartWorker("local-2");
        await client.Put("rb-failover", """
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
        var session = await client.Start("FAILOVER-1", "rb-failover", "dev-flex");
        var started = (await client.Follow(session, e => Is(e, "execution.step.started")))[^1];
        var worker = started["meta"]!["worker_id"]!.GetValue<string>();

        var killed = DateTimeOffset.UtcNow;
        RunningInstallation.Signal(installation.Workers[worker], "KILL");
        var events = await client.Follow(session, e => e["payload"]?["to"]?.ToString() == "paused");

        var failed = events.Single(e => Is(e, "execution.step.failed"));
        failed["payload"]!["outcome"]!.GetValue<string>().ShouldBe("unknown");
        failed["payload"]!["reason"]!.GetValue<string>().ShouldBe("worker_lost");
        (At(events.First(e => Is(e, "execution.rollback.started"))) - killed).ShouldBeLessThan(TimeSpan.FromSeconds(30));
        (At(events[^1]) - killed).ShouldBeLessThan(TimeSpan.FromSeconds(30));
        var back = events.Single(e => Is(e, "execution.rollback.completed"));
        back["payload"]!["outcome"]!.GetValue<string>().ShouldBe("succeeded");
        back["meta"]!["worker_id"]!.GetValue<string>().ShouldNotBe(worker);
        (await client.Get(session))["state"]!.GetValue<string>().ShouldBe("paused");
        await client.Directive(session, "cancel");
        if (worker == "local-2") return;
        // Other tests expect `local-1` to be the only worker.
        installation.StartWorker(worker);
        RunningInstallation.Signal(installation.Workers["local-2"], "TERM");
        await installation.Workers["local-2"].WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(30));
    }

    private static bool Is(JsonNode e, string type) => e["event"]!.GetValue<string>() == type;

    private static DateTimeOffset At(JsonNode e) => DateTimeOffset.Parse(e["timestamp"]!.GetValue<string>(), CultureInfo.InvariantCulture);
}
