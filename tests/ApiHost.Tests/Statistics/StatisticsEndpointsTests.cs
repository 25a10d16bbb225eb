using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Statistics;

/// <summary>Tests the endpoints that provide data for the console's charts.</summary>
[Collection(ApiCollection.Name)]
public sealed class StatisticsEndpointsTests(ApiFixture fixture)
{
    [Fact]
    public async Task GetRunbookStatistics_CountsSessionsAndValidatesQuery()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync(2);
        var id = await tenant.StartSessionAsync("rb-harmless");
        await tenant.StartSessionAsync("rb-harmless", "INC-2");
        await tenant.Operator.PostAsync($"/api/v1/executions/{id}/cancel", new { reason = "r" });

        var response = await tenant.Viewer.GetAsync("/api/v1/runbooks/rb-harmless/statistics?days=7");

        response.Status.ShouldBe(200, response.Text);
        (response["total"].GetProperty("runs").GetInt32(), response["total"].GetProperty("cancelled").GetInt32()).ShouldBe((2, 1));
        response["newest"].EnumerateArray().Single().GetProperty("session_id").GetInt64().ShouldBe(id);
        response["steps"].EnumerateArray().Select(s => s.GetProperty("name").GetString()).ShouldBe(["Step 1", "Step 2"]);
        (await tenant.Viewer.GetAsync("/api/v1/runbooks/rb-harmless/statistics?days=0")).ShouldHaveFieldError("days");
        (await tenant.Viewer.GetAsync("/api/v1/runbooks/rb-harmless/statistics?day=7")).ShouldHaveFieldError("day");
        (await tenant.Viewer.GetAsync("/api/v1/runbooks/rb-none/statistics")).ShouldBeProblem(404, "runbook_not_found");
        (await fixture.CreateTenant().Viewer.GetAsync("/api/v1/runbooks/rb-harmless/statistics")).ShouldBeProblem(404, "runbook_not_found");
    }

    [Fact]
    public async Task GetWorkerHistory_AfterStartup_HasSample()
    {
        var tenant = fixture.CreateTenant();

        var response = await tenant.Viewer.GetAsync("/api/v1/worker-history?hours=24");

        response.Status.ShouldBe(200, response.Text);
        response["samples"].GetArrayLength().ShouldBeGreaterThan(0);
        (await tenant.Viewer.GetAsync("/api/v1/worker-history?hours=25")).ShouldHaveFieldError("hours");
    }
}
