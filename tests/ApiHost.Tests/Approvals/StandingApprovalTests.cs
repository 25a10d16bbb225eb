using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Approvals;
using Microsoft.Extensions.DependencyInjection;
using static Cavra.Actors.ApiHost.Tests.Approvals.StandingScenario;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

[Collection(ApiCollection.Name)]
public sealed class StandingApprovalTests(ApiFixture fixture)
{
    private const string Delete = """{hosts: pay-1, command: [rm, -f, "/var/log/{{inputs.unit}}.old"], destructive: true, irreversible: true}""";

    private const string FromOutput = """
        {hosts: pay-1, id: find, command: [hostname], outputs: [{name: unit, pattern: '([a-z]+)'}]}
          - {hosts: pay-1, command: [systemctl, restart, "{{steps.find.unit}}"], irreversible: true}
        """;

    [Fact]
    public async Task Request_ShowsEveryCommand_AndNeverRunsOne()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        var lead = scenario.Teams.Lead;
        var run = (await Expect(lead.PostAsync("/api/v1/grants", ForGroup())))["session_id"].GetInt64();

        var item = (await scenario.Site.Approver.GetAsync("/api/v1/approvals"))["items"][0];
        item.GetProperty("commands").ToString().ShouldMention("app ... queue");
        item.GetProperty("rules")[0].ToString().ShouldMention("grant.request ... not a diff");
        (await scenario.Site.VoteAsync(run, null, lead)).Code.ShouldBe("self_approval");
        (await scenario.Site.VoteAsync(run, 3601)).Code.ShouldBe("grant_not_offered");
        await Expect(lead.PostAsync($"/api/v1/executions/{run}/pause", new { reason = "a test" }));
        await Expect(lead.PostAsync($"/api/v1/executions/{run}/directive", new { directive = "resume", reason = "a test" }));
        var approved = await Expect(scenario.Site.VoteAsync(run, 600));

        approved["steps"].EnumerateArray().Select(step => step.GetProperty("state").ToString()).ShouldBe(["skipped", "skipped"]);
        var grant = await lead.GetAsync($"/api/v1/grants/grant-{run}-2");
        grant["expires_at"].GetDateTimeOffset().ShouldBe(grant["granted_at"].GetDateTimeOffset().AddSeconds(600));
    }

    [Fact]
    public async Task Request_DoesNotCountAsARunOfItsRunbook()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);

        var grant = await scenario.GrantAsync();
        await scenario.ShouldRunAsync(await scenario.StartAsync(), grant);

        (await scenario.Teams.Member.GetAsync($"/api/v1/runbooks/{Runbook}/statistics"))["total"].GetProperty("runs").GetInt32().ShouldBe(1);
    }

    [Fact]
    public async Task Preview_WarnsOnlyIfTheRunWouldNotWait()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        var grant = await scenario.GrantAsync(ForGroup(limit: 1));

        (await PreviewAsync("app"))["warnings"].ToString().ShouldContain(grant);
        (await PreviewAsync("cron")).Text.ShouldNotContain(grant);
        await scenario.ShouldRunAsync(await scenario.StartAsync(), grant);
        (await PreviewAsync("app")).Text.ShouldNotContain(grant);

        Task<TestApiResponse> PreviewAsync(string unit) =>
            Expect(scenario.Teams.Member.PostAsync("/api/v1/executions/preview", new { runbook_id = Runbook, inputs = new { unit } }));
    }

    [Fact]
    public async Task DeniedStepIsSkipped_TheRestAsks()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture, string.Join("\n  - ", Restart, Restart));
        var (tenant, member) = (scenario.Teams.Tenant, scenario.Teams.Member);
        await scenario.GrantAsync();
        var queued = await Expect(member.PostAsync("/api/v1/executions", new { runbook_id = Runbook, inputs = new { unit = "app" } }));
        await tenant.AcceptPolicyAsync(StandingScenario.Policy + "requirements: [{id: freeze, when: environment == 'prod', deny: Frozen}]");
        var run = await scenario.AssignAsync(queued.Json);
        await member.WaitForStateAsync(run, "paused");
        await tenant.AcceptPolicyAsync(StandingScenario.Policy);

        await Expect(member.PostAsync($"/api/v1/executions/{run}/directive", new { directive = "resume", reason = "without step 1" }));

        await scenario.ShouldAskAsync(run, "Step 1 ... skipped");
    }

    [Fact]
    public async Task RejectedRequest_EndsWithoutAGrant()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        var run = await scenario.OpenRequestAsync(ForGroup());

        var rejected = await Expect(scenario.Site.Approver.PostAsync($"/api/v1/executions/{run}/approve", new { step_number = 1, approved = false }));

        rejected["state"].ToString().ShouldBe("cancelled");
        (await ListAsync(scenario.Site.Approver, "grants?all=true", "grant_id")).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(Restart, "preset: team\nsettings: {standing_approvals: never}", "grant_not_offered")]
    [InlineData(Restart, "preset: strict", "grant_not_offered")]
    [InlineData(Restart, "preset: team\nsettings: {standing_approvals: offer, prod_only_runbooks: prod-critical}", "grant_not_offered")]
    [InlineData(Delete, StandingScenario.Policy, "grant_unbounded")]
    [InlineData(FromOutput, StandingScenario.Policy, "grant_unbounded")]
    public async Task RunsThatNoGrantCanCover_AreRefused(string steps, string policy, string code)
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture, steps, policy);

        var response = await scenario.RequestAsync(ForGroup());

        response.Code.ShouldBe(code, response.Text);
    }

    [Fact]
    public async Task UnboundedOrForeignRequest_IsRefused()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture, policy: Entries + Setting);

        (await scenario.RequestAsync(ForGroup(seconds: null))).ShouldBeProblem(422, "grant_unbounded");
        (await scenario.RequestAsync(ForGroup(seconds: (90 * 86_400) + 1))).ShouldBeProblem(422, "grant_unbounded");
        (await AllowAsync(null)).ShouldBeProblem(422, "grant_unbounded").Text.ShouldContain("--allow unit=");
        (await AllowAsync(new { unit = Enumerable.Repeat("app", 51) })).ShouldBeProblem(422, "grant_unbounded");
        (await AllowAsync(new { unit = "app" })).ShouldHaveFieldError("allowed_inputs");
        (await AllowAsync(new { unit = "APP".Split() })).Code.ShouldBe("inputs_invalid");
        (await scenario.RequestAsync(new { schedule = "a", hook = "b", seconds = 60 })).ShouldHaveFieldError("schedule");
        (await scenario.RequestAsync(new { schedule = "a", seconds = 60 })).ShouldBeProblem(404, "not_found");
        (await scenario.Teams.Outsider.PostAsync("/api/v1/grants", ForGroup())).ShouldBeProblem(403, "access_denied");

        Task<TestApiResponse> AllowAsync(object? values) =>
            scenario.RequestAsync(new { group = "payments", runbook_id = Runbook, seconds = 60, allowed_inputs = values });
    }

    [Fact]
    public async Task FixedDestructiveCommand_NeedsTwoApprovers_AndAFreezeStillApplies()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture, Delete);
        var inputs = new { unit = "app" };
        var run = await scenario.OpenRequestAsync(new { group = "payments", runbook_id = Runbook, inputs, seconds = 3600 });

        (await Expect(scenario.Site.VoteAsync(run, null)))["state"].ToString().ShouldBe("waiting_for_approval");
        await Expect(scenario.Site.VoteAsync(run, null, scenario.Teams.Lead));

        await scenario.ShouldRunAsync(await scenario.StartAsync(), $"grant-{run}-1");
        var queued = await Expect(scenario.Teams.Member.PostAsync("/api/v1/executions", new { runbook_id = Runbook, inputs }));
        await scenario.Teams.Tenant.AcceptPolicyAsync(StandingScenario.Policy + "requirements: [{id: freeze, when: environment == 'prod', deny: Frozen}]");
        var stopped = await scenario.Site.Approver.WaitForStateAsync(await scenario.AssignAsync(queued.Json), "paused", "executing");
        stopped.GetProperty("reason").ToString().ShouldBe("policy_denied");
    }

    [Fact]
    public async Task Failure_SuspendsItsHost_AndANewOneReplacesAllEarlierOnes()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        var older = await scenario.GrantAsync();
        var grant = await scenario.GrantAsync();
        var run = await scenario.StartAsync();
        var command = await scenario.Site.Worker.ReceiveFrameAsync("session.command");
        var failure = TestWorker.CreateResultFrame(command, "failed", 1);
        failure["hosts"] = JsonSerializer.SerializeToNode(new[] { new { host = "pay-1", state = "failed", outcome = "failed" } });

        await scenario.Site.Worker.SendStepStartedAsync(command);
        await scenario.Site.Worker.SendFramesAsync(failure);

        var rollback = await scenario.Site.Worker.ReceiveFrameAsync("session.command");
        await scenario.Site.Worker.SendStepStartedAsync(rollback);
        await scenario.Site.Worker.SendStepResultAsync(rollback);
        await scenario.Site.Approver.WaitForStateAsync(run, "failed", "paused");
        await scenario.ShouldAskAsync(await scenario.StartAsync(), $"suspended ... {run}");
        (await scenario.GetStateAsync(older), await scenario.GetStateAsync(grant)).ShouldBe(("ended", "active"));
        await scenario.Teams.Member.PostAsync($"/api/v1/executions/{run}/cancel", new { reason = "to release its lock" });
        var renewed = await scenario.GrantAsync();
        await scenario.ShouldRunAsync(await scenario.StartAsync(), renewed);
    }

    [Fact]
    public async Task RevokedBetweenSteps_AsksOnceForTheRest_AndTheRollbackGetsItsCredentials()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture, string.Join("\n  - ", Restart, Restart, Restart));
        var site = scenario.Site;
        var grant = await scenario.GrantAsync();
        var run = await scenario.StartAsync();
        var first = await site.Worker.ReceiveFrameAsync("session.command");

        await Expect(site.RevokeAsync(grant));
        await site.FinishAsync(first);

        var waiting = await site.Approver.WaitForStateAsync(run, "waiting_for_approval");
        waiting.GetProperty("approvals")[0].GetProperty("step_numbers").ToString().ShouldBe("[2,3]");
        await Expect(scenario.Teams.Member.PostAsync($"/api/v1/executions/{run}/rollback", new { reason = "revoked" }));
        var rollback = await site.Worker.ReceiveFrameAsync("session.command");
        var attempt = new { session_id = run, assignment_id = rollback["assignment_id"]!.ToString(), step_number = 1, attempt = 1, is_rollback = true };
        await Expect(site.Worker.Http.PostAsync($"/api/v1/agent/{site.Worker.Id}/credentials", attempt));
    }

    [Fact]
    public async Task RunThatWaitedForALock_IsStillCovered()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        var grant = await scenario.GrantAsync();
        await scenario.StartAsync();
        var command = await scenario.Site.Worker.ReceiveFrameAsync("session.command");
        var second = await scenario.StartAsync("queue");
        (await scenario.Site.Approver.WaitForStateAsync(second, "executing")).GetProperty("waits_for_lock").GetBoolean().ShouldBeTrue();

        await scenario.Site.FinishAsync(command);

        await scenario.ShouldRunAsync(second, grant);
    }

    [Fact]
    public async Task ConcurrentTransactions_NeverBothTakeTheLastUse()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        var grant = await scenario.GrantAsync(ForGroup(seconds: 86_400));
        var updater = fixture.Host.Api.Services.GetRequiredService<GrantUpdater>();
        var now = DateTimeOffset.UtcNow;

        var results = await Task.WhenAll(Enumerable.Range(1, 16).Select(run => TakeAsync(run, now)));

        results.Count(isTaken => isTaken).ShouldBe(3);
        (await TakeAsync(Array.IndexOf(results, true) + 1, now)).ShouldBeTrue();
        (await TakeAsync(17, now.AddMinutes(59))).ShouldBeFalse();
        (await TakeAsync(17, now.AddMinutes(61))).ShouldBeTrue();
        (await scenario.Site.Approver.GetAsync("/api/v1/grants/" + grant))["uses"].GetProperty("total").GetInt32().ShouldBe(4);

        Task<bool> TakeAsync(int run, DateTimeOffset at) => updater.TryTakeUseAsync(new(scenario.Teams.Tenant.Name), grant, new(run), at);
    }

    [Fact]
    public async Task RestoredGrant_IsSuspended()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture);
        var grant = await scenario.GrantAsync();

        await fixture.Host.ExecuteSqlAsync($"UPDATE grants SET restored_at = now() WHERE grant_id = '{grant}'");

        await scenario.ShouldAskAsync(await scenario.StartAsync(), "suspended ... backup");
    }
}
