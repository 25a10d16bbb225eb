using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Subjects;
using Microsoft.Extensions.DependencyInjection;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.UserAccounts;

/// <summary>Cat leaves a team of three, whose other members are Ada and Ben.</summary>
[Trait("Tier", "Slow")]
[Collection(BuiltInAccountsFixture.Name)]
public sealed class UserRemovalTests(BuiltInAccountsFixture fixture) : IAsyncLifetime
{
    private const string Change = "{name: Change, command: [touch, /tmp/a], critical: true, rollback: {command: [rm, /tmp/a]}}";

    private TwoAdmins _team = null!;
    private TestApiClient _cat = null!;

    public async ValueTask InitializeAsync()
    {
        _team = await TwoAdmins.CreateAsync(fixture.Host);
        _cat = await _team.EnrollAsync(await fixture.InviteAsync(_team["cat"], _team.Tenant, "operator", "approver", "admin"));
        await Expect(_team.Ada.GetAsync("/api/v1/users"));
        await SaveRunbookAsync(Change);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Disable_WithdrawsEverythingThatHasChangedNothing_AndListsIt()
    {
        await using var worker = await ConnectWorkerAsync();
        var changing = await StartAsync(_cat, worker);
        await Expect(ApproveAsync(changing, _team.Ben));
        await worker.SendStepStartedAsync(await worker.ReceiveFrameAsync("session.command"));
        var waiting = await StartAsync(_cat, worker);
        var ofAgent = await StartAsync(await AddAgentAsync(owner: _team["cat"]), worker);
        var ofAda = await StartAsync(_team.Ada, worker);
        var later = new { runbook_id = "rb-job", ticket_id = "INC-9", environment_profile = "dev-flex", start_at = DateTimeOffset.UtcNow.AddDays(1) };
        var delayed = await PostAsync(_cat, "executions", later);
        var proposal = await ProposePolicyAsync(_cat);
        var emergency = (await PostAsync(_cat, "break-glass", new { ticket_id = "INC-1", reason = "an outage" }))["break_glass_id"];

        var outcome = await Expect(_team.PostAsync("cat", "disable"));

        foreach (var run in new[] { waiting, ofAgent, delayed["session_id"].GetInt64() })
            (await GetAsync($"executions/{run}"))["state"].ToString().ShouldBe("cancelled");

        // The delayed run is not listed if it was still starting, because it then withdraws itself.
        outcome["ended"].ToString().ShouldMention($"run {waiting} of ... run {ofAgent} of ... {proposal} ... {emergency}");
        outcome["continuing_runs"].ToString().ShouldBe($"[{changing}]");
        (await GetAsync("approvals"))["items"].EnumerateArray().Select(item => item.GetProperty("session_id").GetInt64()).ShouldBe([ofAda]);
        (await GetAsync($"policy/proposals/{proposal}"))["state"].ToString().ShouldBe("declined");
        (await GetAsync($"break-glass/{emergency}"))["state"].ToString().ShouldBe("expired");
    }

    [Fact]
    public async Task DisabledWithoutWithdrawal_AsAfterACrash_NothingIsApprovedOrStarted()
    {
        await using var worker = await ConnectWorkerAsync();
        var waiting = await StartAsync(_cat, worker);
        var proposal = await ProposePolicyAsync(_cat);
        var emergency = (await PostAsync(_cat, "break-glass", new { ticket_id = "INC-1", reason = "an outage" }))["break_glass_id"];
        await SaveRunbookAsync("{name: Change, command: [touch, /tmp/b]}");
        var unasked = await PostAsync(_cat, "executions", new { runbook_id = "rb-job", ticket_id = "INC-9", environment_profile = "dev-flex" });

        await worker.AcceptNextAssignmentAsync(beforeAck: async () =>
        {
            await fixture.Host.ExecuteSqlAsync($"UPDATE user_accounts SET disabled_at = now() WHERE user_name = '{_team["cat"]}'");
            await fixture.Services.GetRequiredService<IRemovedSubjects>().RefreshAsync(CancellationToken.None);
        });

        (await ApproveAsync(waiting, _team.Ben)).Status.ShouldBe(409);
        (await _team.Ben.PostAsync($"/api/v1/policy/proposals/{proposal}/accept", new { })).ShouldBeProblem(409, "proposal_decided");
        (await _team.Ben.PostAsync($"/api/v1/break-glass/{emergency}/confirm", new { })).ShouldBeProblem(409, "break_glass_over");
        var ended = await _team.Ada.WaitForStateAsync(unasked["session_id"].GetInt64(), "cancelled", "executing");
        ended.GetProperty("detail").ToString().ShouldMention($"{_team["cat"]} ... withdrawn");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ServiceAccount_DeletedOrDisabled_LosesItsRequests(bool isDeleted)
    {
        await using var worker = await ConnectWorkerAsync();
        var run = await StartAsync(await AddAgentAsync(owner: _team["ada"]), worker);

        var outcome = isDeleted
            ? await Expect(_team.Ada.DeleteAsync("/api/v1/accounts/bot"))
            : await PostAsync(_team.Ada, "accounts/bot/disable", new { reason = "leaked" });

        outcome["ended"].ToString().ShouldContain($"run {run} ");
        (await ApproveAsync(run, _team.Ben)).Status.ShouldBe(409);
    }

    [Theory]
    [InlineData(1, "grant request --schedule backup")]
    [InlineData(2, "user invite ... grant request --schedule backup")]
    public async Task Disable_ApproverOfASchedule_NamesItBefore_AndShowsItBlockedAfter(int approvers, string remedy)
    {
        await PostAsync(_team.Ben, $"policy/proposals/{await ProposePolicyAsync(_team.Ada)}/accept", new { });
        await SaveRunbookAsync(Change.Replace("critical: true", $"approval: {{quorum: {approvers} of approver}}", StringComparison.Ordinal));
        await AddScheduleAsync(_team.Ada);
        await GrantAsync(new[] { _cat, _team.Ben }[..approvers]);
        (await GetAsync("schedules")).Text.ShouldNotContain("blocked");

        (await GetAsync($"users/{_team["cat"]}/removal"))["schedules"][0].GetProperty("remedy").ToString().ShouldMention(remedy);
        (await Expect(_team.PostAsync("cat", "disable")))["blocked_schedules"].GetArrayLength().ShouldBe(1);

        (await GetAsync("schedules"))["items"][0].GetProperty("blocked").GetProperty("remedy").ToString().ShouldMention(remedy);
        var dan = await _team.EnrollAsync(await fixture.InviteAsync(_team["dan"], _team.Tenant, "approver"));
        await GetAsync("users");
        await GrantAsync(new[] { dan, _team.Ben }[..approvers]);
        (await GetAsync("schedules/backup")).Text.ShouldNotContain("blocked");
    }

    [Fact]
    public async Task Disable_OwnerOfASchedule_BlocksItUntilSomeoneTakesItOver()
    {
        await AddScheduleAsync(_cat);
        (await GetAsync($"users/{_team["ben"]}/removal"))["schedules"].GetArrayLength().ShouldBe(0);
        (await GetAsync($"users/{_team["cat"]}/removal")).Text.ShouldMention("schedule pause backup ... schedule resume backup");

        await _team.ApplyAsync("cat", "disable");

        (await GetAsync("schedules/backup"))["blocked"].GetProperty("reason").ToString().ShouldContain(_team["cat"]);
        await PostAsync(_team.Ben, "schedules/backup/pause", new { reason = "takeover" });
        (await PostAsync(_team.Ben, "schedules/backup/resume", new { })).Text.ShouldNotContain("blocked");
    }

    private static Task<TestApiResponse> PostAsync(TestApiClient client, string path, object body) => Expect(client.PostAsync("/api/v1/" + path, body));

    private static Task<TestApiResponse> ApproveAsync(long run, TestApiClient approver) =>
        approver.PostAsync($"/api/v1/executions/{run}/approve", new { step_number = 1, approved = true });

    private static async Task<string> ProposePolicyAsync(TestApiClient admin)
    {
        var request = new { data = "preset: team\nsettings: {standing_approvals: offer}\n", reason = "grants" };
        return (await PostAsync(admin, "policy/proposals", request))["proposal_id"].ToString();
    }

    private static Task<TestApiResponse> AddScheduleAsync(TestApiClient owner) => Expect(owner.PutAsync(
        "/api/v1/schedules/backup", new { runbook_id = "rb-job", ticket_id = "OPS-1", cron = "0 3 1 1 *", environment_profile = "prod-standard" }));

    private Task<TestApiResponse> GetAsync(string path) => Expect(_team.Ada.GetAsync("/api/v1/" + path));

    private Task<TestWorker> ConnectWorkerAsync() => TestWorker.ConnectAsync(fixture.Host, "w-" + _team.Tenant, _team.Tenant);

    private Task<TestApiResponse> SaveRunbookAsync(string step) =>
        Expect(_team.Ada.PutAsync("/api/v1/runbooks/rb-job", $"runbook_id: rb-job\ntitle: Job\nsteps: [{step}]\n", "application/yaml"));

    private async Task GrantAsync(TestApiClient[] approvers)
    {
        var run = (await PostAsync(_team.Ada, "grants", new { schedule = "backup", seconds = 86_400 }))["session_id"].GetInt64();
        foreach (var approver in approvers) await Expect(ApproveAsync(run, approver));
    }

    [Fact]
    public async Task ServiceAccount_OwnerWhoIsNoUser_IsRefusedUntilInvited()
    {
        var account = new { kind = "account", owner = _team["dan"] };
        (await _team.Ada.PutAsync("/api/v1/accounts/ci", account))["errors"].GetProperty("owner").ToString().ShouldContain("is not a user");

        await fixture.InviteAsync(_team["dan"], _team.Tenant, "operator");
        await Expect(_team.Ada.GetAsync("/api/v1/users"));

        await Expect(_team.Ada.PutAsync("/api/v1/accounts/ci", account));
    }

    private async Task<TestApiClient> AddAgentAsync(string owner)
    {
        await Expect(_team.Ada.PutAsync("/api/v1/accounts/bot", new { kind = "agent", owner, roles = "operator".Split() }));
        return fixture.Host.CreateClient((await PostAsync(_team.Ada, "accounts/bot/tokens", new { }))["secret"].ToString());
    }

    private async Task<long> StartAsync(TestApiClient requester, TestWorker worker)
    {
        var request = new { runbook_id = "rb-job", ticket_id = $"{Guid.NewGuid():N}", environment_profile = "dev-flex" };
        var run = (await PostAsync(requester, "executions", request))["session_id"].GetInt64();
        await worker.AcceptNextAssignmentAsync();
        await _team.Ada.WaitForEventAsync(run, "approval.notified");
        return run;
    }
}
