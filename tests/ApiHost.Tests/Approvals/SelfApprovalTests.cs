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
    private const string Path = "/api/v1/executions";

    [Fact]
    public async Task RequesterCannotApprove_ByAnyEndpointServiceAccountOrReplayedToken()
    {
        var tenant = fixture.NewTenant();
        await tenant.GatedRunbook();
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-gated");
        await worker.TakeAssignment();
        await tenant.Viewer.Until(id, "waiting_for_approval");
        var vote = new { step_number = 1, approved = true };

        // A second token of the same user, with every role.
        (await tenant.As("otto", "operator", "approver", "admin", "auditor", "sre").Post($"{Path}/{id}/approve", vote)).ShouldBeProblem(
            403,
            "self_approval"
        );
        // A service account owned by the same user.
        (await Owned(tenant, "svc-otto", "otto").Post($"{Path}/{id}/approve", vote)).ShouldBeProblem(403, "self_approval");
        // The token that started the session cannot approve, directly or through another command.
        (await tenant.Operator.Post($"{Path}/{id}/approve", vote)).ShouldBeProblem(403, "forbidden");
        (await tenant.Operator.Post($"{Path}/{id}/directive", new { directive = "resume", reason = "r" })).ShouldBeProblem(409, "not_paused");
        // The requester cannot replay another user's vote. Idempotency keys are scoped to the tenant, but the caller is always authorized.
        var key = ("Idempotency-Key", "vote-1");
        (
            await tenant.Approver.Post(
                $"{Path}/{id}/approve",
                new
                {
                    step_number = 1,
                    approved = true,
                    approver_role = "dba",
                },
                key
            )
        ).ShouldBeProblem(403, "role_not_held");
        (await tenant.Operator.Post($"{Path}/{id}/approve", vote, key)).ShouldBeProblem(403, "forbidden");

        // Pausing and resuming, like retrying, requests approval again instead of granting it.
        (await tenant.Operator.Post($"{Path}/{id}/pause", new { reason = "r" })).Status.ShouldBe(200);
        (await tenant.Operator.Post($"{Path}/{id}/directive", new { directive = "resume", reason = "r" }))["state"]
            .GetString()
            .ShouldBe("waiting_for_approval");
        var outcomes = (await tenant.Auditor.Get("/api/v1/audit?limit=200"))["items"]
            .EnumerateArray()
            .Where(r => r.GetProperty("action").GetString() is "approval.vote" or "session.approve")
            .Select(r => r.GetProperty("outcome").GetString())
            .ToList();
        outcomes.Count(o => o == "self_approval").ShouldBe(2);
        outcomes.Count(o => o == "forbidden").ShouldBe(2);
    }

    [Fact]
    public async Task C03_SessionOfAServiceAccount_ItsOwnerCannotApprove()
    {
        var tenant = fixture.NewTenant();
        await tenant.GatedRunbook();
        await using var worker = await tenant.Worker();
        await tenant.Approver.Get(Path);
        var started = await Owned(tenant, "svc-bot", "otto", "operator")
            .Post(
                Path,
                new
                {
                    ticket_id = "INC-1",
                    runbook_id = "rb-gated",
                    environment_profile = "dev-flex",
                }
            );
        started.Status.ShouldBe(201, started.Text);
        var id = started["session_id"].GetInt64();
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(id, "approval.notified");
        var address = $"{Path}/{id}/approve";
        (await tenant.As("otto", "approver").Post(address, new { step_number = 1, approved = true })).ShouldBeProblem(403, "self_approval");
        (await Owned(tenant, "svc-other", "otto").Post(address, new { step_number = 1, approved = true })).ShouldBeProblem(403, "self_approval");
        (await tenant.As("otto", "approver").Get("/api/v1/approvals"))["items"]
            [0]
            .GetProperty("ineligible_reason")
            .GetString()
            .ShouldBe("self_approval");
        (await tenant.Approver.Post(address, new { step_number = 1, approved = true })).Status.ShouldBe(200);
    }

    [Fact]
    public async Task ApprovalsWithoutIdentityQuorumOrContext_AreRefused()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook(
            "rb-two",
            "  - name: A\n    command: [\"/bin/true\"]\n    critical: true\n    approval: {quorum: \"1 of sre and 1 of dba\"}\n"
        );
        await using var worker = await tenant.Worker();

        // The session does not start if the known users cannot meet the quorum.
        await tenant.Operator.Get(Path);
        (
            await tenant.Operator.Post(
                Path,
                new
                {
                    ticket_id = "INC-1",
                    runbook_id = "rb-two",
                    environment_profile = "dev-flex",
                }
            )
        ).ShouldBeProblem(422, "quorum_unsatisfiable");
        var id = await tenant.Start("rb-two");
        await worker.TakeAssignment();
        var waiting = await tenant.Viewer.Until(id, "waiting_for_approval");
        var address = $"{Path}/{id}/approve";

        // Identity: reject a missing token, a user who is not an approver, and a role that the user does not hold.
        (await fixture.Host.Client(null).Post(address, new { step_number = 1, approved = true })).ShouldBeProblem(401, "unauthorized");
        (await tenant.Admin.Post(address, new { step_number = 1, approved = true })).ShouldBeProblem(403, "forbidden");
        (await tenant.Approver.Post(address, new { step_number = 1, approved = true, approver_role = "dba" })).ShouldBeProblem(403, "role_not_held");
        (await tenant.Approver.Post(address, new { step_number = 1, approved = true, approver = "boss" })).ShouldName("approver");

        // Context: the step and the decision are required. The digest and approval ID must match if given.
        (await tenant.Approver.Post(address, new { approved = true })).ShouldName("step_number");
        (await tenant.Approver.Post(address, new { step_number = 1 })).ShouldName("approved");
        (
            await tenant.Approver.Post(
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
            await tenant.Approver.Post(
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
            await tenant.Approver.Post(
                address,
                new
                {
                    step_number = 1,
                    approved = true,
                    digest = approval.GetProperty("digest").GetString(),
                }
            )
        )["state"].GetString().ShouldBe("waiting_for_approval");
        (await tenant.Approver.Post(address, new { step_number = 1, approved = true })).ShouldBeProblem(409, "already_voted");
        (await tenant.As("sam", "approver", "sre").Post(address, new { step_number = 1, approved = true })).ShouldBeProblem(403, "not_eligible");
        (await tenant.Approver2.Post(address, new { step_number = 1, approved = true }))["approvals"]
            [0]
            .GetProperty("state")
            .GetString()
            .ShouldBe("approved");
    }

    private ApiClient Owned(Tenant tenant, string subject, string owner, params string[] roles) =>
        fixture.Host.Client(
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
