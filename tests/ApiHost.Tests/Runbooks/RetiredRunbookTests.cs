using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

/// <summary>Tests retiring, restoring and deleting runbooks, and paging through the runbook list.</summary>
[Collection(ApiCollection.Name)]
public sealed class RetiredRunbookTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/runbooks";
    private const string Steps = "  - {name: Look, command: [/bin/true], confidence_score: 0.99}\n";

    [Fact]
    public async Task Retired_StartsNothing_StandsInNoList_AndSaysWhoStillNamesIt()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-old", Steps, "environments: [dev]\n");
        await tenant.Runbook("rb-new", Steps);
        (
            await tenant.Operator.Put(
                "/api/v1/schedules/nightly",
                new
                {
                    runbook_id = "rb-old",
                    ticket_id = "OPS-1",
                    cron = "0 3 * * *",
                }
            )
        ).Status.ShouldBe(201);

        var answer = await tenant.Admin.Post($"{Path}/rb-old/retire", new { reason = "use rb-new" });

        answer.Status.ShouldBe(200, answer.Text);
        answer["used_by"].EnumerateArray().Select(u => u.GetString()).ShouldBe(["schedule nightly"]);
        (await Ids(tenant, "")).ShouldBe(["rb-new"]);
        (await Ids(tenant, "?retired=true")).ShouldBe(["rb-old"]);
        (await Ids(tenant, "?id=rb-old&id=rb-new&id=rb-none")).ShouldBe(["rb-new", "rb-old"]);
        (await tenant.Viewer.Get($"{Path}?id=")).Status.ShouldBe(400);
        (await tenant.Viewer.Get($"{Path}/rb-old"))["retired"].GetProperty("reason").GetString().ShouldBe("use rb-new");
        var start = await tenant.Operator.Post(
            "/api/v1/executions", new { ticket_id = "INC-1", runbook_id = "rb-old", environment_profile = "dev-flex" });
        start.ShouldBeProblem(409, "runbook_retired");
        start["detail"].GetString()!.ShouldContain("use rb-new");
        var run = await tenant.Operator.Post("/api/v1/schedules/nightly/run", new { });
        run.ShouldBeProblem(409, "runbook_retired");

        (await tenant.Admin.Post($"{Path}/rb-old/restore", new { })).Status.ShouldBe(200);
        (await Ids(tenant, "")).ShouldBe(["rb-new", "rb-old"]);
        await tenant.Start("rb-old");
    }

    [Fact]
    public async Task Removed_OnlyWhenItNeverRan()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-used", Steps);
        await tenant.Runbook("rb-unused", Steps);
        await tenant.Start("rb-used");

        (await tenant.Admin.Delete($"{Path}/rb-used")).ShouldBeProblem(409, "runbook_used");
        (await tenant.Admin.Delete($"{Path}/rb-unused"))["state"].GetString().ShouldBe("removed");

        (await Ids(tenant, "")).ShouldBe(["rb-used"]);
        (await tenant.Viewer.Get($"{Path}/rb-unused")).ShouldBeProblem(404, "runbook_not_found");
        (await tenant.Admin.Delete($"{Path}/rb-unused")).ShouldBeProblem(404, "runbook_not_found");
        await tenant.Runbook("rb-unused", Steps);
        (await tenant.Viewer.Get($"{Path}/rb-unused"))["version"].GetInt32().ShouldBe(1);
    }

    [Fact]
    public async Task ManyRunbooks_ComeByPages_AndAreSearched()
    {
        var tenant = fixture.NewTenant();
        for (var n = 1; n <= 7; n++) await tenant.Runbook($"rb-{n}", Steps, n == 5 ? "owner: Data Base\n" : "");

        var first = await tenant.Viewer.Get($"{Path}?limit=3");
        var second = await tenant.Viewer.Get($"{Path}?limit=3&cursor={first["next_cursor"].GetString()}");
        second["items"].EnumerateArray().Select(i => i.GetProperty("runbook_id").GetString()).ShouldBe(["rb-4", "rb-5", "rb-6"]);
        second["next_cursor"].GetString().ShouldNotBeNull();
        (await Ids(tenant, "?text=base%20RB")).ShouldBe(["rb-5"]);
        (await tenant.Viewer.Get($"{Path}?retired=maybe")).ShouldName("retired");
    }

    private static async Task<List<string?>> Ids(Tenant tenant, string query) =>
        [.. (await tenant.Viewer.Get(Path + query))["items"].EnumerateArray().Select(i => i.GetProperty("runbook_id").GetString())];
}
