using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

/// <summary>
/// Tests that a requester cannot approve through any endpoint, service account or replayed token, and that an approval requires identity,
/// quorum and context.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class SelfApprovalTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";

    [Fact]
    public async Task Approve_RequesterViaAnyEndpointAccountOrToken_IsRejected()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveGatedRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-gated");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(id, "waiting_for_approval");
        var vote = new { step_number = 1, approved = true };

        // A second token of the same user, with every role.
        (await tenant.CreateClient("otto", "operator", "approver", "admin", "auditor", "sre").PostAsync($"{BasePath}/{id}/approve", vote)).ShouldBeProblem(
            403,
            "self_approval"
        );
        // A service account owned by the same user.
        (await CreateOwnedAccountClient(tenant, "svc-otto", "otto").PostAsync($"{BasePath}/{id}/approve", vote)).ShouldBeProblem(403, "self_approval");
        // The token that started the session cannot approve, directly or through another command.
        (await tenant.Operator.PostAsync($"{BasePath}/{id}/approve", vote)).ShouldBeProblem(403, "forbidden");
        (await tenant.Operator.PostAsync($"{BasePath}/{id}/directive", new { directive = "resume", reason = "r" })).ShouldBeProblem(409, "not_paused");
        // The requester cannot replay another user's vote. Idempotency keys are scoped to the tenant, but the caller is always authorized.
        var key = ("Idempotency-Key", "vote-1");
        (
            await tenant.Approver.PostAsync(
                $"{BasePath}/{id}/approve",
                new
                {
                    step_number = 1,
                    approved = true,
                    approver_role = "dba",
                },
                key
            )
        ).ShouldBeProblem(403, "role_not_held");
        (await tenant.Operator.PostAsync($"{BasePath}/{id}/approve", vote, key)).ShouldBeProblem(403, "forbidden");

        // Pausing and resuming, like retrying, requests approval again instead of granting it.
        (await tenant.Operator.PostAsync($"{BasePath}/{id}/pause", new { reason = "r" })).Status.ShouldBe(200);
        (await tenant.Operator.PostAsync($"{BasePath}/{id}/directive", new { directive = "resume", reason = "r" }))["state"]
            .GetString()
            .ShouldBe("waiting_for_approval");
        var outcomes = (await tenant.Auditor.GetAsync("/api/v1/audit?limit=200"))["items"]
            .EnumerateArray()
            .Where(r => r.GetProperty("action").GetString() is "approval.vote" or "session.approve")
            .Select(r => r.GetProperty("outcome").GetString())
            .ToList();
        outcomes.Count(o => o == "self_approval").ShouldBe(2);
        outcomes.Count(o => o == "forbidden").ShouldBe(2);
    }

    [Fact]
    public async Task C03_Approve_ByOwnerOfStartingAccount_Returns403()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveGatedRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        await tenant.Approver.GetAsync(BasePath);
        var started = await CreateOwnedAccountClient(tenant, "svc-bot", "otto", "operator")
            .PostAsync(
                BasePath,
                new
                {
                    ticket_id = "INC-1",
                    runbook_id = "rb-gated",
                    environment_profile = "dev-flex",
                }
            );
        started.Status.ShouldBe(201, started.Text);
        var id = started["session_id"].GetInt64();
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(id, "approval.notified");
        var address = $"{BasePath}/{id}/approve";
        (await tenant.CreateClient("otto", "approver").PostAsync(address, new { step_number = 1, approved = true })).ShouldBeProblem(403, "self_approval");
        (await CreateOwnedAccountClient(tenant, "svc-other", "otto").PostAsync(address, new { step_number = 1, approved = true })).ShouldBeProblem(403, "self_approval");
        (await tenant.CreateClient("otto", "approver").GetAsync("/api/v1/approvals"))["items"]
            [0]
            .GetProperty("ineligible_reason")
            .GetString()
            .ShouldBe("self_approval");
        (await tenant.Approver.PostAsync(address, new { step_number = 1, approved = true })).Status.ShouldBe(200);
    }

    [Fact]
    public async Task Approve_WithoutIdentityQuorumOrContext_IsRejected()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync(
            "rb-two",
            "  - name: A\n    command: [\"/bin/true\"]\n    critical: true\n    approval: {quorum: \"1 of sre and 1 of dba\"}\n"
        );
        await using var worker = await tenant.ConnectWorkerAsync();

        // The session does not start if the known users cannot meet the quorum.
        await tenant.Operator.GetAsync(BasePath);
        (
            await tenant.Operator.PostAsync(
                BasePath,
                new
                {
                    ticket_id = "INC-1",
                    runbook_id = "rb-two",
                    environment_profile = "dev-flex",
                }
            )
        ).ShouldBeProblem(422, "quorum_unsatisfiable");
        var id = await tenant.StartSessionAsync("rb-two");
        await worker.AcceptNextAssignmentAsync();
        var waiting = await tenant.Viewer.WaitForStateAsync(id, "waiting_for_approval");
        var address = $"{BasePath}/{id}/approve";

        // Identity: reject a missing token, a user who is not an approver, and a role that the user does not hold.
        (await fixture.Host.CreateClient(null).PostAsync(address, new { step_number = 1, approved = true })).ShouldBeProblem(401, "unauthorized");
        (await tenant.Admin.PostAsync(address, new { step_number = 1, approved = true })).ShouldBeProblem(403, "forbidden");
        (await tenant.Approver.PostAsync(address, new { step_number = 1, approved = true, approver_role = "dba" })).ShouldBeProblem(403, "role_not_held");
        (await tenant.Approver.PostAsync(address, new { step_number = 1, approved = true, approver = "boss" })).ShouldHaveFieldError("approver");

        // Context: the step and the decision are required. The digest and approval ID must match if given.
        (await tenant.Approver.PostAsync(address, new { approved = true })).ShouldHaveFieldError("step_number");
        (await tenant.Approver.PostAsync(address, new { step_number = 1 })).ShouldHaveFieldError("approved");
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
        (
            await tenant.Approver.PostAsync(
                address,
                new
                {
                    step_number = 1,
                    approved = true,
                    approval_id = "appr-1-99",
                }
            )
        ).Status.ShouldBe(409);

        // Quorum: one of two votes leaves the approval open, even if it is repeated.
        var approval = waiting.GetProperty("approvals")[0];
        (
            await tenant.Approver.PostAsync(
                address,
                new
                {
                    step_number = 1,
                    approved = true,
                    digest = approval.GetProperty("digest").GetString(),
                }
            )
        )["state"].GetString().ShouldBe("waiting_for_approval");
        (await tenant.Approver.PostAsync(address, new { step_number = 1, approved = true })).ShouldBeProblem(409, "already_voted");
        (await tenant.CreateClient("sam", "approver", "sre").PostAsync(address, new { step_number = 1, approved = true })).ShouldBeProblem(403, "not_eligible");
        (await tenant.Approver2.PostAsync(address, new { step_number = 1, approved = true }))["approvals"]
            [0]
            .GetProperty("state")
            .GetString()
            .ShouldBe("approved");
    }

    private TestApiClient CreateOwnedAccountClient(TestTenant tenant, string subject, string owner, params string[] roles) =>
        fixture.Host.CreateClient(
            fixture.Host.Issuer.CreateToken(
                new DevelopmentTokenRequest
                {
                    Subject = subject,
                    Tenant = tenant.Name,
                    Roles = roles.Length > 0 ? [.. roles] : ["approver", "sre"],
                    Owner = owner,
                },
                TimeProvider.System
            )
        );
}
