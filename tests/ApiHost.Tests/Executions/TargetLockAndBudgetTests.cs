using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>Tests target locks and action budgets through the API. See docs/guides/rolling-updates.md.</summary>
[Collection(ApiCollection.Name)]
public sealed class TargetLockAndBudgetTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";
    private const string StepYaml =
        "  - name: Restart\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    targets: [\"host:db-1\"]\n    action_budget: {per: 1h, max: 1}\n";

    [Fact]
    public async Task SharedTarget_SecondSession_WaitsForLockThenNeedsApprovalForBudget()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-restart", StepYaml);
        await using var worker = await tenant.ConnectWorkerAsync();
        var first = await tenant.StartSessionAsync("rb-restart", "INC-1");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        var second = await tenant.StartSessionAsync("rb-restart", "INC-2");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Operator.WaitForStateAsync(second, "executing");
        var explanation = await tenant.Viewer.GetAsync($"{BasePath}/{second}/why");
        explanation.Status.ShouldBe(200, explanation.Text);
        var targetLock = explanation["locks"].EnumerateArray().ShouldHaveSingleItem();
        (targetLock.GetProperty("target").GetString(), targetLock.GetProperty("held_by_session").GetInt64()).ShouldBe(("host:db-1", first));
        explanation["waiting_for"].GetString().ShouldBe($"target host:db-1, locked by run {first}");
        var detail = $"waiting for locked targets: host:db-1 is locked by run {first}";
        (await tenant.Viewer.GetAsync($"{BasePath}/{second}"))["detail"].GetString().ShouldBe(detail);
        var listed = await tenant.Viewer.GetAsync(BasePath + "?steps=false");
        listed["items"].EnumerateArray().Select(run => run.GetProperty("detail").GetString()).ShouldBe([detail, null]);
        listed["items"].EnumerateArray().Select(run => run.TryGetProperty("waits_for_lock", out _)).ShouldBe([true, false]);

        await worker.SendStepResultAsync(command);
        await tenant.Operator.WaitForStateAsync(first, "completed");
        var waiting = await tenant.Operator.WaitForStateAsync(second, "waiting_for_approval");
        (await tenant.Viewer.GetAsync($"{BasePath}/{second}/why"))["locks"].GetArrayLength().ShouldBe(0);
        (
            await tenant.Approver.PostAsync(
                $"{BasePath}/{second}/approve",
                new
                {
                    step_number = 1,
                    approved = true,
                    approval_id = waiting.GetProperty("approvals")[0].GetProperty("approval_id").GetString(),
                }
            )
        ).Status.ShouldBe(200);
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"));
        await tenant.Operator.WaitForStateAsync(second, "completed");
    }

    [Fact]
    public async Task Preview_StepWithActionBudget_ReportsUsage()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-restart", StepYaml);
        await using var worker = await tenant.ConnectWorkerAsync();
        _ = worker.CompleteAllCommandsAsync();
        (await PreviewActionBudgetAsync(tenant)).ShouldBe("""{"per_seconds":3600,"max":1,"exhausted":false,"used":[{"target":"host:db-1","count":0}]}""");
        await tenant.Operator.WaitForStateAsync(await tenant.StartSessionAsync("rb-restart"), "completed");
        (await PreviewActionBudgetAsync(tenant)).ShouldBe("""{"per_seconds":3600,"max":1,"exhausted":true,"used":[{"target":"host:db-1","count":1}]}""");
    }

    private static async Task<string> PreviewActionBudgetAsync(TestTenant tenant)
    {
        var preview = await tenant.Operator.PostAsync(
            $"{BasePath}/preview",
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
