using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.History;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>Tests backing out of worker orchestration while sessions are running.</summary>
[Collection(FaultCollection.Name)]
public sealed class BackoutTests(FaultInstallation installation)
{
    private const int Sessions = 10;
    private const string Flag = "/api/v1/feature-flags/worker_orchestration.enabled";

    [Fact]
    public async Task F05_FlagOffWhileTenSessionsRun_ThenOn_CancelledAsBackout_NoProcessIsLeft_DataReadable()
    {
        var (client, word, run) = (installation.Client, FaultInstallation.Word(), Guid.NewGuid().ToString("N")[..8]);
        await client.Put("rb-backout", $"""
            runbook_id: rb-backout
            title: Runs on
            owner: sre
            environments: [dev]
            steps:
              - name: Runs on with a child that left its session
                command: ["/bin/sh", "-c", "echo begun; setsid sleep {word} & sleep {word}"]
                timeout: 300s
                confidence_score: 0.99
            """);
        await client.Put("rb-after", """
            runbook_id: rb-after
            title: Ends
            owner: sre
            environments: [dev]
            steps:
              - {name: one, command: ["/bin/true"], confidence_score: 0.99}
            """);
        var sessions = new List<long>();
        for (var n = 1; n <= Sessions; n++) sessions.Add(await client.Start($"BACK-{run}-{n}", "rb-backout", "dev-flex"));
        foreach (var session in sessions) await client.FollowTo(session, "execution.step.output");
        FaultInstallation.ProcessesWith(word).Count.ShouldBeGreaterThanOrEqualTo(2 * Sessions);

        var answer = await client.Admin(HttpMethod.Post, "/api/v1/admin/backout", new() { ["reason"] = "faulty release" });

        answer["cancelled"]!.GetValue<int>().ShouldBe(Sessions);
        foreach (var session in sessions)
        {
            var events = await client.FollowToEnd(session);
            events[^1]["event"]!.GetValue<string>().ShouldBe("session.cancelled");
            var view = await client.Get(session);
            (view["state"]!.GetValue<string>(), view["reason"]!.GetValue<string>()).ShouldBe(("cancelled", "backout"));
        }

        await FaultInstallation.Poller.UntilAsync(() => FaultInstallation.ProcessesWith(word).Count == 0);
        await installation.WorkerIs("local-1", w => w["state"]!.GetValue<string>() == "draining" && w["current_load"]?.GetValue<int>() is null or 0);
        var inside = await client.Start($"INSIDE-{run}", "rb-after", "dev-flex");
        (await client.FollowToEnd(inside))[^1]["event"]!.GetValue<string>().ShouldBe("session.completed");
        (await client.Get(inside))["transport_channel"]!.GetValue<string>().ShouldBe("in_process");

        await client.Admin(HttpMethod.Put, Flag, new JsonObject { ["enabled"] = true, ["scope"] = "tenant", ["reason"] = "mended" });
        await client.Admin(HttpMethod.Post, "/api/v1/workers/local-1/undrain", new() { ["reason"] = "mended" });
        var outside = await client.Start($"OUTSIDE-{run}", "rb-after", "dev-flex");
        (await client.FollowToEnd(outside))[^1]["event"]!.GetValue<string>().ShouldBe("session.completed");
        (await client.Get(outside))["transport_channel"]!.GetValue<string>().ShouldBe("websocket");
        await HistoryChecker.ShouldHold(installation.Database);
    }
}
