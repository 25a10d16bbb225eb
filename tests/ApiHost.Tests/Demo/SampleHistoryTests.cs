using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Demo;

/// <summary>Tests that the sample history is realistic, deterministic and removable.</summary>
[Trait("Tier", "Slow")]
public sealed class SampleHistoryTests
{
    private const string HistoryPath = "/api/v1/demo/history";

    [Fact]
    public async Task GenerateHistory_SameSeed_IsIntactDeterministicAndRemovable()
    {
        await using var host = await TestApiServer.StartAsync();
        var tenant = new TestTenant(host, "demo");
        await tenant.SaveHarmlessRunbookAsync();
        foreach (var id in new[] { "rb-check-worker", "rb-slow-query", "rb-failed-units" })
            await tenant.SaveRunbookAsync(id, "  - {name: Look, command: [/bin/true]}\n  - {name: Act, command: [/bin/echo, done], critical: true}\n");
        await tenant.Approver.GetAsync("/api/v1/executions");
        await tenant.Approver2.GetAsync("/api/v1/executions");
        var real = await tenant.StartSessionAsync("rb-harmless", "INC-1");

        (await tenant.Admin.PostAsync(HistoryPath, new { runs = 60, seed = 7 }))["runs"].GetInt32().ShouldBe(60);

        var first = await ListSampleSessionsAsync(tenant);
        first.Count.ShouldBe(60);
        first.Select(r => r.State).Distinct().Count().ShouldBeGreaterThan(2);
        foreach (var run in first) (await tenant.Viewer.GetAsync($"/api/v1/executions/{run.Id}/chain"))["intact"].GetBoolean().ShouldBeTrue();
        var byAgent = (await tenant.Viewer.GetAsync("/api/v1/executions?limit=1&requested_by=account:demo-triage"))["items"][0];
        (await tenant.Viewer.GetAsync($"/api/v1/executions/{byAgent.GetProperty("session_id")}"))["facts"].TryGetProperty("limits", out _)
            .ShouldBeTrue("the audit control for AI agents needs the account's limits");
        (await tenant.Admin.PostAsync(HistoryPath, new { runs = 60, seed = 7 })).Status.ShouldBe(200);
        (await ListSampleSessionsAsync(tenant)).Select(r => (r.Ticket, r.State)).ShouldBe(first.Select(r => (r.Ticket, r.State)));

        (await tenant.Admin.DeleteAsync(HistoryPath))["runs"].GetInt32().ShouldBe(60);

        (await ListSampleSessionsAsync(tenant)).ShouldBeEmpty();
        (await tenant.Auditor.GetAsync("/api/v1/audit?limit=200")).Text.ShouldNotContain("de300000000000000000000000000001");
        (await tenant.Viewer.GetAsync($"/api/v1/executions/{real}")).Status.ShouldBe(200);
        (await new TestTenant(host, "other").Admin.PostAsync(HistoryPath, new { })).ShouldBeProblem(404, "not_found");
    }

    private static async Task<List<(long Id, string Ticket, string State)>> ListSampleSessionsAsync(TestTenant tenant) =>
    [
        .. from run in (await tenant.Viewer.GetAsync("/api/v1/executions?limit=200&text=DEMO-"))["items"].EnumerateArray()
           select (run.GetProperty("session_id").GetInt64(), run.GetProperty("ticket_id").GetString()!, run.GetProperty("state").GetString()!),
    ];
}
