using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Demo;

/// <summary>Tests that the sample history is realistic, deterministic and removable.</summary>
[Trait("Tier", "Slow")]
public sealed class MadeUpHistoryTests
{
    private const string History = "/api/v1/demo/history";

    [Fact]
    public async Task MadeUpRuns_HaveWholeChains_AreTheSameForASeed_AndLeaveNothing()
    {
        await using var host = await TestHost.Start();
        var tenant = new Tenant(host, "demo");
        await tenant.HarmlessRunbook();
        foreach (var id in new[] { "rb-check-worker", "rb-slow-query" })
            await tenant.Runbook(id, "  - {name: Look, command: [/bin/true]}\n  - {name: Act, command: [/bin/echo, done], critical: true}\n");
        await tenant.Approver.Get("/api/v1/executions");
        await tenant.Approver2.Get("/api/v1/executions");
        var real = await tenant.Start("rb-harmless", "INC-1");

        (await tenant.Admin.Post(History, new { runs = 60, seed = 7 }))["runs"].GetInt32().ShouldBe(60);

        var first = await Runs(tenant);
        first.Count.ShouldBe(60);
        first.Select(r => r.State).Distinct().Count().ShouldBeGreaterThan(2);
        foreach (var run in first) (await tenant.Viewer.Get($"/api/v1/executions/{run.Id}/chain"))["intact"].GetBoolean().ShouldBeTrue();
        (await tenant.Admin.Post(History, new { runs = 60, seed = 7 })).Status.ShouldBe(200);
        (await Runs(tenant)).Select(r => (r.Ticket, r.State)).ShouldBe(first.Select(r => (r.Ticket, r.State)));

        (await tenant.Admin.Delete(History))["runs"].GetInt32().ShouldBe(60);

        (await Runs(tenant)).ShouldBeEmpty();
        (await tenant.Auditor.Get("/api/v1/audit?limit=200")).Text.ShouldNotContain("de300000000000000000000000000001");
        (await tenant.Viewer.Get($"/api/v1/executions/{real}")).Status.ShouldBe(200);
        (await new Tenant(host, "other").Admin.Post(History, new { })).ShouldBeProblem(404, "not_found");
    }

    private static async Task<List<(long Id, string Ticket, string State)>> Runs(Tenant tenant) =>
    [
        .. from run in (await tenant.Viewer.Get("/api/v1/executions?limit=200&text=DEMO-"))["items"].EnumerateArray()
           select (run.GetProperty("session_id").GetInt64(), run.GetProperty("ticket_id").GetString()!, run.GetProperty("state").GetString()!),
    ];
}
