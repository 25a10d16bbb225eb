using Cavra.Actors.ApiHost.Tests.Support;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

[Collection(ApiCollection.Name)]
public sealed class UnattendedRunTests(ApiFixture fixture)
{
    [Theory]
    [InlineData("", "failed")]
    [InlineData(", retry: {max_attempts: 2}, idempotent: true, blast_radius: medium", "failed")]
    [InlineData(", on_failure: pause", "paused")]
    public async Task FailedJob_EndsAndFreesItsHosts_UnlessItsAuthorWantsAPause(string fields, string state)
    {
        await using var fleet = await CreateAsync(fields);
        await fleet.GrantAsync("backup");
        await fleet.GrantAsync("heal");

        await fleet.FireAsync("backup");
        (await fleet.AnswerAsync(failing: "pay-2")).State.ShouldBe(state);

        var repair = await fleet.FireAsync("heal", "pay-2");
        if (state == "failed") (await fleet.AnswerAsync()).ShouldBe(("pay-2", "completed"));
        else (await fleet.Approver.WaitForStateAsync(repair, "executing")).GetProperty("waits_for_lock").GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task StepWithoutALock_IsShownToApprovers_AndHoldsUpNoRepair()
    {
        await using var fleet = await CreateAsync(", lock: false");
        await fleet.GrantAsync("backup");
        await fleet.GrantAsync("heal");
        (await fleet.Approver.GetAsync("/api/v1/approvals?state=all")).Text.Split("\"name\":\"lock\"").Length.ShouldBe(2);

        await fleet.FireAsync("backup");
        await fleet.Scenario.Site.Worker.ReceiveFrameAsync("session.command");
        await fleet.FireAsync("heal", "pay-1");

        (await fleet.AnswerAsync()).ShouldBe(("pay-1", "completed"));
    }

    [Fact]
    public async Task NewHost_AsksOnlyForItself_UntilAVoteAddsIt()
    {
        await using var fleet = await CreateAsync();
        await fleet.GrantAsync("backup");
        await Expect(fleet.Teams.PutHostAsync("pay-3", "payments"));

        var asking = await fleet.FireDividedAsync();
        (await fleet.AnswerAsync()).ShouldBe(("pay-1 pay-2", "completed"));
        await fleet.FireAsync("backup");
        (await fleet.AnswerAsync()).Hosts.ShouldBe("pay-1 pay-2");
        await fleet.Scenario.ShouldAskAsync(asking, "pay-3");

        (await fleet.ExtendAsync(asking, fleet.Teams.Tenant.CreateClient("paula", "approver"))).Code.ShouldBe("self_approval");
        await Expect(fleet.ExtendAsync(asking));
        (await fleet.AnswerAsync()).Hosts.ShouldBe("pay-3");
        await fleet.FireAsync("backup");
        (await fleet.AnswerAsync()).Hosts.ShouldBe("pay-1 pay-2 pay-3");
    }

    [Fact]
    public async Task FailedRepair_SuspendsItsHost_AndOnlyAnExtendingVoteResumesIt()
    {
        await using var fleet = await CreateAsync();
        await fleet.GrantAsync("heal");
        await fleet.FireAsync("heal", "pay-2");
        await fleet.AnswerAsync(unreachable: "pay-2");
        await fleet.FireAsync("heal", "pay-1");
        await fleet.AnswerAsync(failing: "pay-1");

        await fleet.FireAsync("heal", "pay-2");
        (await fleet.AnswerAsync()).State.ShouldBe("completed");
        await fleet.Scenario.ShouldAskAsync(await fleet.FireAsync("heal", "web-1"), "web-1");
        await Expect(fleet.Scenario.Site.VoteAsync(await fleet.FireAsync("heal", "pay-1"), null));
        await fleet.AnswerAsync();
        await Expect(fleet.ExtendAsync(await fleet.FireAsync("heal", "pay-1")));
        await fleet.AnswerAsync();
        await fleet.FireAsync("heal", "pay-1");
        (await fleet.AnswerAsync()).State.ShouldBe("completed");
    }

    [Theory]
    [InlineData(false, "active")]
    [InlineData(true, "revoked")]
    public async Task FailedRollout_IsSuspendedAsAWhole_AndAVoteResumesItUnlessItWasRevoked(bool revokes, string state)
    {
        await using var fleet = await CreateAsync(", rollout: {canary: 1}");
        var grant = await fleet.GrantAsync("backup");
        await fleet.FireAsync("backup");
        await fleet.AnswerAsync(failing: "pay-2");
        var next = await fleet.FireAsync("backup");
        await fleet.Scenario.ShouldAskAsync(next, "suspended");

        if (revokes) await Expect(fleet.Scenario.Site.RevokeAsync(grant));
        await Expect(fleet.ExtendAsync(next));

        (await fleet.Scenario.GetStateAsync(grant)).ShouldBe(state);
    }

    [Fact]
    public async Task SelectorThatDropsOneStepOfAHost_DoesNotCoverItsOtherSteps()
    {
        const string Cleanup = "\n  - {hosts: team=payments, command: [touch, /srv/clean], irreversible: true, preview: none}";
        await using var fleet = await UnattendedFleet.CreateAsync(fixture.CreateTenant(), UnattendedFleet.Backup + Cleanup);
        await fleet.GrantAsync("backup");

        await Expect(SaveRunbookAsync(fleet.Teams.Lead, "rb-backup", OnFirstHost + Cleanup));

        await fleet.Scenario.ShouldAskAsync(await fleet.FireAsync("backup"), "pay-2");
    }

    [Fact]
    public async Task NarrowingEdits_KeepTheGrant_ButANewRuleIsNotCovered()
    {
        await using var fleet = await CreateAsync();
        await fleet.GrantAsync("backup");

        await Expect(SaveRunbookAsync(fleet.Teams.Lead, "rb-backup", OnFirstHost, "description: Every night\n"));
        await fleet.SaveHookAsync("other");

        await fleet.FireAsync("backup");
        (await fleet.AnswerAsync()).ShouldBe(("pay-1", "completed"));
        await fleet.Scenario.ShouldAskAsync(await fleet.FireAsync("other"), "hook:jobs");
    }

    [Fact]
    public async Task GrantOfRelease1_GainsNoSubsets()
    {
        await using var fleet = await CreateAsync();
        var grant = await fleet.GrantAsync("heal");
        await fixture.Host.ExecuteSqlAsync($"UPDATE grants SET item = (item::jsonb #- '{{scope,runs,bounds}}')::json WHERE grant_id = '{grant}'");

        await fleet.Scenario.ShouldAskAsync(await fleet.FireAsync("heal", "pay-1"), "inputs");
        await fleet.FireAsync("heal", "team=payments");
        (await fleet.AnswerAsync()).ShouldBe(("pay-1 pay-2", "completed"));
    }

    [Fact]
    public async Task EditThatEndsAGrant_IsRefusedOnRequest_AndAFreezeRefusesNoRenewal()
    {
        await using var fleet = await CreateAsync();
        await Expect(SaveScheduleAsync("sun"));
        await fleet.Teams.Tenant.AcceptPolicyAsync(StandingScenario.Policy + "requirements: [{id: freeze, when: environment == 'prod', deny: Frozen}]");
        var grant = await fleet.Scenario.GrantAsync(new { schedule = "nightly", seconds = 3600 });
        (await fleet.Approver.GetAsync("/api/v1/approvals?state=all")).Text.ShouldMention("0 3 1 * * ... sun ... Frozen");
        await fleet.Teams.Tenant.AcceptPolicyAsync(StandingScenario.Policy);

        await Expect(SaveScheduleAsync("sun sat"));
        (await SaveScheduleAsync("sat")).ShouldBeProblem(409, "grant_would_end").Text.ShouldContain(grant);
        await Expect(SaveAsync("rb-backup", OnFirstHost));
        (await SaveAsync("rb-backup", OnFirstHost.Replace("touch", "mkdir", StringComparison.Ordinal))).ShouldBeProblem(409, "grant_would_end");

        (await ListAsync(fleet.Approver, "schedules", "grant_offer")).ShouldHaveSingleItem().ShouldContain(grant);

        Task<TestApiResponse> SaveScheduleAsync(string quiet) => PutAsync(
            "schedules/nightly", JsonSerializer.Serialize(new { runbook_id = "rb-backup", cron = "0 3 1 * *", quiet = quiet.Split() }), "json");

        Task<TestApiResponse> SaveAsync(string id, string step) =>
            PutAsync("runbooks/" + id, $"runbook_id: {id}\ntitle: New\nenvironments: [prod]\nsteps: [{step}]", "yaml");

        async Task<TestApiResponse> PutAsync(string path, string text, string format)
        {
            using var body = new StringContent(text, null, "application/" + format);
            return await fleet.Teams.Lead.SendAsync(HttpMethod.Put, "/api/v1/" + path, body, ("Prefer", "keep-grants"));
        }
    }

    private static string OnFirstHost => UnattendedFleet.Backup.Replace("team=payments", "pay-1", StringComparison.Ordinal);

    private Task<UnattendedFleet> CreateAsync(string fields = "") =>
        UnattendedFleet.CreateAsync(fixture.CreateTenant(), UnattendedFleet.Backup[..^1] + fields + "}");
}
