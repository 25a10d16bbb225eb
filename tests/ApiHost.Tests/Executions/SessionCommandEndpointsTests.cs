using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

[Collection(ApiCollection.Name)]
public sealed class SessionCommandEndpointsTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";

    [Fact]
    public async Task Approve_EligibleApprover_ResumesSession()
    {
        var (tenant, worker, id) = await StartSessionAwaitingApprovalAsync();
        await using var _ = worker;
        var response = await tenant.Approver.PostAsync(
            $"{BasePath}/{id}/approve",
            new
            {
                step_number = 1,
                approved = true,
                notes = "fine",
                approver_role = "approver",
            }
        );
        response.Status.ShouldBe(200, response.Text);
        var vote = response["approvals"][0].GetProperty("votes")[0];
        vote.GetProperty("by").GetString().ShouldBe("anna");
        vote.GetProperty("notes").GetString().ShouldBe("fine");
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"));
        (await tenant.Viewer.WaitForStateAsync(id, "completed")).GetProperty("steps")[0].GetProperty("outcome").GetString().ShouldBe("succeeded");
    }

    [Fact]
    public async Task Approve_UnauthorizedOrInvalidVote_IsRejectedWithReason()
    {
        var (tenant, worker, id) = await StartSessionAwaitingApprovalAsync();
        await using var _ = worker;
        var address = $"{BasePath}/{id}/approve";
        (await tenant.Operator.PostAsync(address, new { step_number = 1, approved = true })).ShouldBeProblem(403, "forbidden");
        (await tenant.CreateClient("otto", "operator", "approver").PostAsync(address, new { step_number = 1, approved = true })).ShouldBeProblem(
            403,
            "self_approval"
        );
        (
            await tenant.Approver.PostAsync(
                address,
                new
                {
                    step_number = 1,
                    approved = true,
                    approver_role = "dba",
                }
            )
        ).ShouldBeProblem(403, "role_not_held");
        foreach (var step in new[] { 0, 9, 99_999 })
            (await tenant.Approver.PostAsync(address, new { step_number = step, approved = true })).ShouldBeProblem(404, "no_such_step");
        (await tenant.Operator.PostAsync($"{BasePath}/{id}/rollback", new { step_number = 99_999, reason = "r" })).ShouldBeProblem(404, "no_such_step");
        (
            await tenant.Approver.PostAsync(
                address,
                new
                {
                    step_number = 1,
                    approved = true,
                    digest = new string('0', 64),
                }
            )
        ).ShouldBeProblem(409, "digest_mismatch");
        (await tenant.Approver.PostAsync(address, new { step_number = 1 })).ShouldHaveFieldError("approved");
        (await tenant.Approver.PostAsync(address, new { step_number = 1, aproved = true })).ShouldHaveFieldError("aproved");
        (await tenant.Viewer.GetAsync($"{BasePath}/{id}"))["state"].GetString().ShouldBe("waiting_for_approval");
    }

    [Fact]
    public async Task Approve_ApproverOutsideQuorumGroup_Returns403()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-dba", "  - name: A\n    command: [\"/bin/true\"]\n    critical: true\n    approval: {quorum: \"1 of dba\"}\n");
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-dba");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(id, "waiting_for_approval");
        (await tenant.Approver.PostAsync($"{BasePath}/{id}/approve", new { step_number = 1, approved = true })).ShouldBeProblem(403, "not_eligible");
    }

    [Fact]
    public async Task Approve_RepeatedOrLateVote_Returns409()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-two", "  - name: A\n    command: [\"/bin/true\"]\n    critical: true\n    approval: {quorum: \"2 of approver\"}\n");
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-two");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(id, "waiting_for_approval");
        var address = $"{BasePath}/{id}/approve";
        (await tenant.Approver.PostAsync(address, new { step_number = 1, approved = true })).Status.ShouldBe(200);
        (await tenant.Approver.PostAsync(address, new { step_number = 1, approved = true })).ShouldBeProblem(409, "already_voted");
        (await tenant.Approver2.PostAsync(address, new { step_number = 1, approved = true })).Status.ShouldBe(200);
        var late = await tenant.CreateClient("carl", "approver").PostAsync(address, new { step_number = 1, approved = true });
        late.ShouldBeProblem(409, "already_decided");
        late["decided_by"].GetString().ShouldNotBeNullOrEmpty();
        late["decided_at"].GetString().ShouldNotBeNullOrEmpty();
    }

    [Fact]
    public async Task Approve_NoPendingApproval_Returns409()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveGatedRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-gated");
        (await tenant.Approver.PostAsync($"{BasePath}/{id}/approve", new { step_number = 1, approved = true })).ShouldBeProblem(409, "not_awaiting_approval");
    }

    [Fact]
    public async Task Reject_PendingApproval_PausesSessionUntilDirective()
    {
        var (tenant, worker, id) = await StartSessionAwaitingApprovalAsync();
        await using var _ = worker;
        (await tenant.Approver.PostAsync($"{BasePath}/{id}/approve", new { step_number = 1, approved = false, notes = "no" })).Status.ShouldBe(200);
        var paused = await tenant.Viewer.WaitForStateAsync(id, "paused");
        paused.GetProperty("reason").GetString().ShouldBe("rejected");
        (await tenant.Operator.PostAsync($"{BasePath}/{id}/directive", new { directive = "resume", reason = "r", fail_if_rejected = true }))
            .ShouldBeProblem(409, "step_rejected");
        var cancelled = await tenant.Operator.PostAsync($"{BasePath}/{id}/directive", new { directive = "cancel", reason = "rejected" });
        cancelled.Status.ShouldBe(200, cancelled.Text);
        cancelled["state"].GetString().ShouldBe("cancelled");
    }

    [Fact]
    public async Task Directive_SessionNotPaused_Returns409()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        (await tenant.Operator.PostAsync($"{BasePath}/{id}/directive", new { directive = "retry", reason = "r" })).ShouldBeProblem(409, "not_paused");
        (await tenant.Operator.PostAsync($"{BasePath}/{id}/directive", new { directive = "explode", reason = "r" })).ShouldHaveFieldError("directive");
        (await tenant.Operator.PostAsync($"{BasePath}/{id}/directive", new { directive = "retry" })).ShouldHaveFieldError("reason");
    }

    [Fact]
    public async Task PauseAndResume_QueuedSession_ReturnUpdatedSession()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        (await tenant.Operator.PostAsync($"{BasePath}/{id}/pause", new { reason = "r" }))["state"].GetString().ShouldBe("paused");
        var resumed = await tenant.Operator.PostAsync(
            $"{BasePath}/{id}/directive", new { directive = "resume", reason = "r", fail_if_rejected = true });
        resumed.Status.ShouldBe(200, resumed.Text);
        resumed["state"].GetString().ShouldNotBe("paused");
    }

    [Fact]
    public async Task Cancel_ActiveSession_EndsItAndRejectsLaterCommands()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        var cancelled = await tenant.Operator.PostAsync($"{BasePath}/{id}/cancel", new { reason = "wrong" });
        cancelled.Status.ShouldBe(200, cancelled.Text);
        cancelled["state"].GetString().ShouldBe("cancelled");
        cancelled["reason"].GetString().ShouldBe("cancelled_by_operator");
        foreach (
            var (command, body) in new (string, object)[]
            {
                ("cancel", new { reason = "r" }),
                ("pause", new { reason = "r" }),
                ("rollback", new { reason = "r" }),
            }
        )
            (await tenant.Operator.PostAsync($"{BasePath}/{id}/{command}", body)).ShouldBeProblem(409, "already_ended");
    }

    [Fact]
    public async Task Rollback_ActiveSession_Returns202AndRollsBack()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync(
            "rb-back",
            "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    rollback: {command: [\"/bin/true\"]}\n  - name: B\n    command: [\"/bin/true\"]\n    critical: true\n"
        );
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-back");
        await worker.AcceptNextAssignmentAsync();
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"));
        await tenant.Viewer.WaitForStateAsync(id, "waiting_for_approval");
        var response = await tenant.Operator.PostAsync($"{BasePath}/{id}/rollback", new { reason = "undo" });
        response.Status.ShouldBe(202, response.Text);
        response["session_id"].GetInt64().ShouldBe(id);
        var command = await worker.ReceiveFrameAsync("session.command");
        command["is_rollback"]!.GetValue<bool>().ShouldBeTrue();
        await worker.SendStepResultAsync(command);
        (await tenant.Viewer.WaitForStateAsync(id, "failed")).GetProperty("reason").GetString().ShouldBe("rolled_back");
    }

    private async Task<(TestTenant Tenant, TestWorker Worker, long Id)> StartSessionAwaitingApprovalAsync()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveGatedRunbookAsync();
        var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-gated");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(id, "waiting_for_approval");
        return (tenant, worker, id);
    }
}
