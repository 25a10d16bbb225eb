using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Policy.Workers;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>Follows a policy addition from the suggestion to the worker that enforces it.</summary>
[Collection(ApiCollection.Name)]
public sealed class WorkerPolicyTests(ApiFixture fixture)
{
    private const string SuggestPath = "/api/v1/policy/suggest";

    private static readonly object RunRequest = new { ticket_id = "INC-1", runbook_id = "rb-pools", environment_profile = "staging-standard" };

    [Fact]
    public async Task Assignment_WorkerFollowsAcceptedPolicy_CarriesThePolicy()
    {
        var (tenant, policy) = await AcceptSuggestionAsync();
        // The step needs an approver whom the server has seen.
        await tenant.Approver.GetAsync("/api/v1/executions");
        (await tenant.Operator.PostAsync("/api/v1/executions/preview", RunRequest))["awaits_worker"].GetBoolean().ShouldBeTrue();
        await using var worker = await TestWorker.ConnectWithPolicyAsync(tenant.Host, "w-" + tenant.Name, tenant.Name, WorkerPolicyLabel.Accepted);

        await tenant.StartSessionAsync("rb-pools", profile: "staging-standard");

        (await worker.ReceiveFrameAsync("session.assign"))["policy"]!.GetValue<string>().ShouldBe(policy);
        var preview = await tenant.Operator.PostAsync("/api/v1/executions/preview", RunRequest);
        (preview["startable"].GetBoolean(), preview["warnings"].GetArrayLength()).ShouldBe((true, 0));
    }

    [Theory]
    [InlineData(true, "worker_policy_denied")]
    [InlineData(false, "cannot confirm")]
    public async Task Preview_WorkerEnforcesOwnPolicy_DoesNotPromiseTheRun(bool hasDefaultPolicy, string expected)
    {
        var (tenant, _) = await AcceptSuggestionAsync();
        await using var worker = await TestWorker.ConnectWithPolicyAsync(
            tenant.Host, "w-" + tenant.Name, tenant.Name, hasDefaultPolicy ? WorkerPolicyLabel.Default : "file:other");
        await tenant.StartSessionAsync("rb-pools", profile: "staging-standard");
        (await worker.ReceiveFrameAsync("session.assign")).ContainsKey("policy").ShouldBeFalse();

        var preview = await tenant.Operator.PostAsync("/api/v1/executions/preview", RunRequest);

        preview["startable"].GetBoolean().ShouldBe(!hasDefaultPolicy);
        preview.Text.ShouldContain(expected);
    }

    [Fact]
    public async Task Suggest_MutatingCommandInProd_ReportsMissingRollbackToAdminsOnly()
    {
        var tenant = fixture.CreateTenant();
        var body = new
        {
            draft = "runbook_id: rb-x\ntitle: X\nsteps: [{name: A, command: [poolctl, status]}, {name: B, command: [poolctl, osd, set, noout]}]\n",
            environment_profile = "prod-standard",
            read_only = new[] { "poolctl status" },
        };

        var suggestion = await tenant.Admin.PostAsync(SuggestPath, body);

        suggestion["problems"].EnumerateArray().Select(p => p.GetString()!)
            .ShouldContain(p => p.StartsWith("No rollback is defined for step 2.", StringComparison.Ordinal));
        suggestion["addition"].GetString()!.ShouldContain("arguments: [[osd, set, noout]]");
        suggestion["also_allows"][0].GetString()!.ShouldContain("every runbook");
        (await tenant.Operator.PostAsync(SuggestPath, body)).Status.ShouldBe(403);
        (await tenant.Admin.PostAsync(SuggestPath, new { environment_profile = "prod-standard" })).Status.ShouldBe(400);
    }

    private async Task<(TestTenant Tenant, string Policy)> AcceptSuggestionAsync()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-pools", "  - {name: List, command: [poolctl, list]}\n");
        var suggestion = await tenant.Admin.PostAsync(SuggestPath, new { runbook_id = "rb-pools", environment_profile = "staging-standard" });
        var data = suggestion["data"].GetString()!;
        var proposal = await tenant.Admin.PostAsync("/api/v1/policy/proposals", new { data, reason = "pools" });
        var accepted = await tenant.CreateClient("adam", "admin").PostAsync($"/api/v1/policy/proposals/{proposal["proposal_id"]}/accept", new { });
        accepted.Status.ShouldBe(200, accepted.Text);
        return (tenant, data);
    }
}
