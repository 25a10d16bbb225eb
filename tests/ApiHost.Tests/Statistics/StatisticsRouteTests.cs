using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Statistics;

/// <summary>Tests the endpoints that provide data for the console's charts.</summary>
[Collection(ApiCollection.Name)]
public sealed class StatisticsRouteTests(ApiFixture fixture)
{
    [Fact]
    public async Task RunbooksStatistics_CountItsRuns_AndNameWrongDays()
    {
        var tenant = fixture.NewTenant();
        await tenant.HarmlessRunbook(2);
        var id = await tenant.Start("rb-harmless");
        await tenant.Start("rb-harmless", "INC-2");
        await tenant.Operator.Post($"/api/v1/executions/{id}/cancel", new { reason = "r" });

        var read = await tenant.Viewer.Get("/api/v1/runbooks/rb-harmless/statistics?days=7");

        read.Status.ShouldBe(200, read.Text);
        (read["total"].GetProperty("runs").GetInt32(), read["total"].GetProperty("cancelled").GetInt32()).ShouldBe((2, 1));
        read["newest"].EnumerateArray().Single().GetProperty("session_id").GetInt64().ShouldBe(id);
        read["steps"].EnumerateArray().Select(s => s.GetProperty("name").GetString()).ShouldBe(["Step 1", "Step 2"]);
        (await tenant.Viewer.Get("/api/v1/runbooks/rb-harmless/statistics?days=0")).ShouldName("days");
        (await tenant.Viewer.Get("/api/v1/runbooks/rb-harmless/statistics?day=7")).ShouldName("day");
        (await tenant.Viewer.Get("/api/v1/runbooks/rb-none/statistics")).ShouldBeProblem(404, "runbook_not_found");
        (await fixture.NewTenant().Viewer.Get("/api/v1/runbooks/rb-harmless/statistics")).ShouldBeProblem(404, "runbook_not_found");
    }

    [Fact]
    public async Task WorkerHistory_HasASampleOfThisHostsStart()
    {
        var tenant = fixture.NewTenant();

        var read = await tenant.Viewer.Get("/api/v1/worker-history?hours=24");

        read.Status.ShouldBe(200, read.Text);
        read["samples"].GetArrayLength().ShouldBeGreaterThan(0);
        (await tenant.Viewer.Get("/api/v1/worker-history?hours=25")).ShouldName("hours");
    }
}
