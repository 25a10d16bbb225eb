using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>Tests target locks and action budgets through the API. See docs/guides/targets.md.</summary>
[Collection(ApiCollection.Name)]
public sealed class TargetTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/executions";
    private const string Step =
        "  - name: Restart\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    targets: [\"host:db-1\"]\n    action_budget: {per: 1h, max: 1}\n";

    [Fact]
    public async Task SecondSession_WaitsForTheFirst_WhySaysForWhom_BudgetThenAsksAHuman()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-restart", Step);
        await using var worker = await tenant.Worker();
        var first = await tenant.Start("rb-restart", "INC-1");
        await worker.TakeAssignment();
        var command = await worker.Next("session.command");
        await worker.Start(command);
        var second = await tenant.Start("rb-restart", "INC-2");
        await worker.TakeAssignment();
        await tenant.Operator.Until(second, "executing");
        var why = await tenant.Viewer.Get($"{Path}/{second}/why");
        why.Status.ShouldBe(200, why.Text);
        var held = why["locks"].EnumerateArray().ShouldHaveSingleItem();
        (held.GetProperty("target").GetString(), held.GetProperty("held_by_session").GetInt64()).ShouldBe(("host:db-1", first));
        why["waiting_for"].GetString().ShouldBe($"target host:db-1, locked by run {first}");

        await worker.Finish(command);
        await tenant.Operator.Until(first, "completed");
        var waiting = await tenant.Operator.Until(second, "waiting_for_approval");
        (await tenant.Viewer.Get($"{Path}/{second}/why"))["locks"].GetArrayLength().ShouldBe(0);
        (
            await tenant.Approver.Post(
                $"{Path}/{second}/approve",
                new
                {
                    step_number = 1,
                    approved = true,
                    approval_id = waiting.GetProperty("approvals")[0].GetProperty("approval_id").GetString(),
                }
            )
        ).Status.ShouldBe(200);
        await worker.Finish(await worker.Next("session.command"));
        await tenant.Operator.Until(second, "completed");
    }

    [Fact]
    public async Task Preview_ShowsWhatIsLeftOfTheBudget()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-restart", Step);
        await using var worker = await tenant.Worker();
        _ = worker.RunAll();
        (await Budget(tenant)).ShouldBe("""{"per_seconds":3600,"max":1,"exhausted":false,"used":[{"target":"host:db-1","count":0}]}""");
        await tenant.Operator.Until(await tenant.Start("rb-restart"), "completed");
        (await Budget(tenant)).ShouldBe("""{"per_seconds":3600,"max":1,"exhausted":true,"used":[{"target":"host:db-1","count":1}]}""");
    }

    private static async Task<string> Budget(Tenant tenant)
    {
        var preview = await tenant.Operator.Post(
            $"{Path}/preview",
            new
            {
                ticket_id = "INC-9",
                runbook_id = "rb-restart",
                environment_profile = "dev-flex",
            }
        );
        preview.Status.ShouldBe(200, preview.Text);
        return preview["steps"][0].GetProperty("action_budget").GetRawText();
    }
}
