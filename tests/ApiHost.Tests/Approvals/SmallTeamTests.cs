using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.UserAccounts;
using Cavra.Actors.Testing;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

/// <summary>Teams of two and three, also after someone leaves. <see cref="SinglePersonTests"/> has the team of one.</summary>
[Trait("Tier", "Slow")]
[Collection(BuiltInAccountsFixture.Name)]
public sealed class SmallTeamTests(BuiltInAccountsFixture fixture) : IAsyncLifetime
{
    private const string Runbook = """
        runbook_id: rb-stop
        title: Stop
        steps: [{name: Stop, command: [echo, stop], destructive: true, rollback: {command: [echo, start]}}]
        """;

    private readonly string _tenant = $"small{Guid.NewGuid():N}"[..16];
    private readonly Dictionary<string, (AccountBrowser Browser, TestApiClient Client)> _people = [];
    private TestWorker _worker = null!;

    public async ValueTask InitializeAsync()
    {
        await JoinAsync("ann");
        await JoinAsync("bob");
        await Expect(_people["ann"].Client.PutAsync("/api/v1/runbooks/rb-stop", Runbook, "application/yaml"));
        _worker = await TestWorker.ConnectAsync(fixture.Host, "w-" + _tenant, _tenant);
    }

    public ValueTask DisposeAsync()
    {
        foreach (var person in _people.Values) person.Browser.Dispose();
        return _worker.DisposeAsync();
    }

    [Theory]
    [NightlyData(true)]
    [InlineData(false)]
    public async Task TeamOfTwo_NeedsAFreshConfirmationAndTheColleague(bool confirmsFirst)
    {
        (await RequestAsync()).ShouldBeProblem(422, "quorum_unsatisfiable").Text.ShouldContain("--team-of-two");
        await PairAsync();
        (await RequestAsync("prod-critical")).ShouldBeProblem(422, "quorum_unsatisfiable");
        var run = await StartAsync();

        await (confirmsFirst ? ConfirmAsync(run) : Expect(VoteAsync("bob", run)));
        (await GetAsync($"executions/{run}"))["state"].ToString().ShouldBe("waiting_for_approval");
        await (confirmsFirst ? Expect(VoteAsync("bob", run)) : ConfirmAsync(run));

        (await _people["ann"].Client.WaitForStateAsync(run, "executing")).GetProperty("approvals").ToString().ShouldContain("team_of_two");
    }

    [Fact]
    public async Task ThirdApprover_EndsTheTeamOfTwo_AlsoAfterLeaving()
    {
        await PairAsync();
        await fixture.InviteAsync(NameOf("dan"), _tenant, "approver");
        await GetAsync("users");
        var run = await StartAsync();
        await ConfirmAsync(run);

        await JoinAsync("cat");
        (await Expect(VoteAsync("bob", run)))["state"].ToString().ShouldBe("waiting_for_approval");
        await Expect(PostAsync("ann", $"users/{NameOf("cat")}/disable", new { }));

        (await VoteAsync("ann", run)).Code.ShouldBe("self_approval");
        (await RequestAsync()).Code.ShouldBe("quorum_unsatisfiable");
    }

    [Fact]
    public async Task DisabledVoter_LosesThePendingVote()
    {
        await JoinAsync("cat");
        var run = await StartAsync();
        await Expect(VoteAsync("cat", run));

        (await Expect(PostAsync("ann", $"users/{NameOf("cat")}/disable", new { })))["ended"].ToString().ShouldContain($"appr-{run}-1");

        (await Expect(VoteAsync("bob", run)))["state"].ToString().ShouldBe("waiting_for_approval");
    }

    [Fact]
    public async Task ReviewThatNobodyCanDo_BlocksNoEmergency_UntilAReviewerJoins()
    {
        foreach (var ticket in new[] { "INC-1", "INC-2" })
            await Expect(PostAsync("bob", $"break-glass/{(await Expect(BreakGlassAsync(ticket)))["break_glass_id"]}/confirm", new { }));

        await JoinAsync("cat");

        (await BreakGlassAsync("INC-3")).Code.ShouldBe("review_open");

        Task<TestApiResponse> BreakGlassAsync(string ticket) => PostAsync("ann", "break-glass", new { ticket_id = ticket, reason = "an outage" });
    }

    [Fact]
    public async Task LastAdmin_IsToldThatNobodyCanAccept_AndRootPromotesAColleagueWhoStaysSignedIn()
    {
        await Expect(PostAsync("ann", $"users/{NameOf("bob")}/edit", new { remove_roles = "admin".Split() }));
        (await GetAsync("me"))["proposal_problem"].ToString().ShouldContain("--keep-sign-in");
        (await GetAsync("diagnostics")).Text.ShouldContain("--keep-sign-in");

        var recovery = new { name = NameOf("bob"), reason = "a second admin", admin = true, keep_sign_in = true };
        await Expect(new TwoAdmins(fixture.Host).Root.PostAsync("/api/v1/user-recoveries", recovery));

        (await Expect(_people["bob"].Client.GetAsync("/api/v1/me")))["roles"].ToString().ShouldContain("admin");
        (await GetAsync("me")).Text.ShouldNotContain("proposal_problem");
    }

    private string NameOf(string person) => $"{person}@{_tenant}";

    private async Task JoinAsync(string person)
    {
        var browser = await fixture.EnrollAsync(NameOf(person), _tenant, "operator", "approver", "admin", "auditor");
        _people[person] = (browser, fixture.Host.CreateClient(await browser.GetConsoleTokenAsync()));
    }

    private async Task PairAsync()
    {
        var proposed = await Expect(PostAsync("ann", $"users/{NameOf("bob")}/edit", new { team_of_two = true }));
        await Expect(PostAsync("bob", $"user-proposals/{proposed["proposal"].GetProperty("proposal_id")}/accept", new { }));
    }

    private Task<TestApiResponse> GetAsync(string path) => Expect(_people["ann"].Client.GetAsync("/api/v1/" + path));

    private Task<TestApiResponse> PostAsync(string person, string path, object body) => _people[person].Client.PostAsync("/api/v1/" + path, body);

    private Task<TestApiResponse> RequestAsync(string profile = "prod-standard") =>
        PostAsync("ann", "executions", new { runbook_id = "rb-stop", ticket_id = $"{Guid.NewGuid():N}", environment_profile = profile });

    private async Task<long> StartAsync()
    {
        var run = (await Expect(RequestAsync()))["session_id"].GetInt64();
        await _worker.AcceptNextAssignmentAsync();
        await _people["ann"].Client.WaitForEventAsync(run, "approval.notified");
        return run;
    }

    private Task<TestApiResponse> VoteAsync(string person, long run) =>
        PostAsync(person, $"executions/{run}/approve", new { step_number = 1, approved = true });

    private async Task ConfirmAsync(long run)
    {
        var link = (await VoteAsync("ann", run)).ShouldBeProblem(403, "confirmation_required")["confirmation_url"].ToString();
        (await _people["bob"].Browser.GetAsync(link)).Expect(404);
        var browser = _people["ann"].Browser;
        // Forgets the used codes, because a new one takes 30 seconds.
        await fixture.Host.ExecuteSqlAsync("DELETE FROM user_attempts");
        (await browser.ConfirmAsync(link, code: browser.Authenticator.GetCode(AuthenticatorApp.CurrentStep))).Expect(303);
    }
}
