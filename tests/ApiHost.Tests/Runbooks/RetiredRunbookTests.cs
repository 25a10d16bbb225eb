using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

/// <summary>Tests retiring, restoring and deleting runbooks, and paging through the runbook list.</summary>
[Collection(ApiCollection.Name)]
public sealed class RetiredRunbookTests(ApiFixture fixture)
{
    private const string RunbooksPath = "/api/v1/runbooks";
    private const string Steps = "  - {name: Look, command: [/bin/true], confidence_score: 0.99}\n";

    [Fact]
    public async Task RetireRunbook_HidesItAndBlocksStartsUntilRestored()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-old", Steps, "environments: [dev]\n");
        await tenant.SaveRunbookAsync("rb-new", Steps);
        (
            await tenant.Operator.PutAsync(
                "/api/v1/schedules/nightly",
                new
                {
                    runbook_id = "rb-old",
                    ticket_id = "OPS-1",
                    cron = "0 3 * * *",
                }
            )
        ).Status.ShouldBe(201);

        var response = await tenant.Admin.PostAsync($"{RunbooksPath}/rb-old/retire", new { reason = "use rb-new" });

        response.Status.ShouldBe(200, response.Text);
        response["used_by"].EnumerateArray().Select(u => u.GetString()).ShouldBe(["schedule nightly"]);
        (await ListRunbookIdsAsync(tenant, "")).ShouldBe(["rb-new"]);
        (await ListRunbookIdsAsync(tenant, "?retired=true")).ShouldBe(["rb-old"]);
        (await ListRunbookIdsAsync(tenant, "?id=rb-old&id=rb-new&id=rb-none")).ShouldBe(["rb-new", "rb-old"]);
        (await tenant.Viewer.GetAsync($"{RunbooksPath}?id=")).Status.ShouldBe(400);
        (await tenant.Viewer.GetAsync($"{RunbooksPath}/rb-old"))["retired"].GetProperty("reason").GetString().ShouldBe("use rb-new");
        var start = await tenant.Operator.PostAsync(
            "/api/v1/executions", new { ticket_id = "INC-1", runbook_id = "rb-old", environment_profile = "dev-flex" });
        start.ShouldBeProblem(409, "runbook_retired");
        start["detail"].GetString()!.ShouldContain("use rb-new");
        var run = await tenant.Operator.PostAsync("/api/v1/schedules/nightly/run", new { });
        run.ShouldBeProblem(409, "runbook_retired");

        (await tenant.Admin.PostAsync($"{RunbooksPath}/rb-old/restore", new { })).Status.ShouldBe(200);
        (await ListRunbookIdsAsync(tenant, "")).ShouldBe(["rb-new", "rb-old"]);
        await tenant.StartSessionAsync("rb-old");
    }

    [Fact]
    public async Task DeleteRunbook_SucceedsOnlyIfNeverRun()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-used", Steps);
        await tenant.SaveRunbookAsync("rb-unused", Steps);
        await tenant.StartSessionAsync("rb-used");

        (await tenant.Admin.DeleteAsync($"{RunbooksPath}/rb-used")).ShouldBeProblem(409, "runbook_used");
        (await tenant.Admin.DeleteAsync($"{RunbooksPath}/rb-unused"))["state"].GetString().ShouldBe("removed");

        (await ListRunbookIdsAsync(tenant, "")).ShouldBe(["rb-used"]);
        (await tenant.Viewer.GetAsync($"{RunbooksPath}/rb-unused")).ShouldBeProblem(404, "runbook_not_found");
        (await tenant.Admin.DeleteAsync($"{RunbooksPath}/rb-unused")).ShouldBeProblem(404, "runbook_not_found");
        await tenant.SaveRunbookAsync("rb-unused", Steps);
        (await tenant.Viewer.GetAsync($"{RunbooksPath}/rb-unused"))["version"].GetInt32().ShouldBe(1);
    }

    [Fact]
    public async Task ListRunbooks_ManyRunbooks_SupportsPagingAndSearch()
    {
        var tenant = fixture.CreateTenant();
        for (var n = 1; n <= 7; n++) await tenant.SaveRunbookAsync($"rb-{n}", Steps, n == 5 ? "owner: Data Base\n" : "");

        var first = await tenant.Viewer.GetAsync($"{RunbooksPath}?limit=3");
        var second = await tenant.Viewer.GetAsync($"{RunbooksPath}?limit=3&cursor={first["next_cursor"].GetString()}");
        second["items"].EnumerateArray().Select(i => i.GetProperty("runbook_id").GetString()).ShouldBe(["rb-4", "rb-5", "rb-6"]);
        second["next_cursor"].GetString().ShouldNotBeNull();
        (await ListRunbookIdsAsync(tenant, "?text=base%20RB")).ShouldBe(["rb-5"]);
        (await tenant.Viewer.GetAsync($"{RunbooksPath}?retired=maybe")).ShouldHaveFieldError("retired");
    }

    private static async Task<List<string?>> ListRunbookIdsAsync(TestTenant tenant, string query) =>
        [.. (await tenant.Viewer.GetAsync(RunbooksPath + query))["items"].EnumerateArray().Select(i => i.GetProperty("runbook_id").GetString())];
}
