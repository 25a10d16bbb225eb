using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.History;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>Tests backing out of worker orchestration while sessions are running.</summary>
[Collection(FaultCollection.Name)]
public sealed class BackoutSystemTests(FaultInstallationFixture installation)
{
    private const string FlagPath = "/api/v1/feature-flags/worker_orchestration.enabled";
    private static readonly int SessionCount = NightlyRun.IsActive ? 10 : 2;

    [Fact]
    public async Task F05_Backout_SessionsRunning_CancelsThemAndKillsTheirProcesses()
    {
        var (client, marker, testId) = (installation.Client, FaultInstallationFixture.CreateProcessMarker(), Guid.NewGuid().ToString("N")[..8]);
        await client.PutRunbookAsync("rb-backout", $"""
            runbook_id: rb-backout
            title: Runs on
            owner: sre
            environments: [dev]
            steps:
              - name: Runs on with a child that left its session
                command: ["/bin/sh", "-c", "echo begun; setsid sleep {marker} & sleep {marker}"]
                timeout: 300s
                confidence_score: 0.99
            """);
        await client.PutRunbookAsync("rb-after", """
            runbook_id: rb-after
            title: Ends
            owner: sre
            environments: [dev]
            steps:
              - {name: one, command: ["/bin/true"], confidence_score: 0.99}
            """);
        var sessions = new List<long>();
        for (var n = 1; n <= SessionCount; n++) sessions.Add(await client.StartSessionAsync($"BACK-{testId}-{n}", "rb-backout", "dev-flex"));
        foreach (var session in sessions) await client.WaitForEventAsync(session, "execution.step.output");
        FaultInstallationFixture.FindProcessesWithMarker(marker).Count.ShouldBeGreaterThanOrEqualTo(2 * SessionCount);

        var check = await client.SendAsAdminAsync(HttpMethod.Post, "/api/v1/admin/backout", new() { ["reason"] = "first", ["mode"] = "check" });
        check["warning"].ShouldBeNull();
        var response = await client.SendAsAdminAsync(HttpMethod.Post, "/api/v1/admin/backout", new() { ["reason"] = "faulty release" });

        response["cancelled"]!.GetValue<int>().ShouldBe(SessionCount);
        foreach (var session in sessions)
        {
            var events = await client.WaitForEndAsync(session);
            events[^1]["event"]!.GetValue<string>().ShouldBe("session.cancelled");
            var view = await client.GetSessionAsync(session);
            (view["state"]!.GetValue<string>(), view["reason"]!.GetValue<string>()).ShouldBe(("cancelled", "backout"));
        }

        await FaultInstallationFixture.Poller.UntilAsync(() => FaultInstallationFixture.FindProcessesWithMarker(marker).Count == 0);
        await installation.WaitForWorkerAsync("local-1", w => w["state"]!.GetValue<string>() == "draining" && w["current_load"]?.GetValue<int>() is null or 0);
        var inProcessSession = await client.StartSessionAsync($"INSIDE-{testId}", "rb-after", "dev-flex");
        (await client.WaitForEndAsync(inProcessSession))[^1]["event"]!.GetValue<string>().ShouldBe("session.completed");
        (await client.GetSessionAsync(inProcessSession))["transport_channel"]!.GetValue<string>().ShouldBe("in_process");

        await client.SendAsAdminAsync(HttpMethod.Put, FlagPath, new JsonObject { ["enabled"] = true, ["scope"] = "tenant", ["reason"] = "mended" });
        await client.SendAsAdminAsync(HttpMethod.Post, "/api/v1/workers/local-1/undrain", new() { ["reason"] = "mended" });
        var workerSession = await client.StartSessionAsync($"OUTSIDE-{testId}", "rb-after", "dev-flex");
        (await client.WaitForEndAsync(workerSession))[^1]["event"]!.GetValue<string>().ShouldBe("session.completed");
        (await client.GetSessionAsync(workerSession))["transport_channel"]!.GetValue<string>().ShouldBe("websocket");
        await StoredHistoryChecker.AssertHistoryValidAsync(installation.Database);
    }
}
