using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.UserAccounts;
using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.SinglePerson;
using Cavra.Actors.Testing;
using Microsoft.Extensions.DependencyInjection;
using ModelContextProtocol.Client;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

/// <summary>Follows one installation from its creation to its second admin. The mode needs a new database, so the stages share a test.</summary>
[Trait("Tier", "Slow")]
public sealed class SinglePersonTests(BuiltInAccountsFixture fixture) : IClassFixture<BuiltInAccountsFixture>
{
    private const string Tenant = BuiltInAccountsFixture.AdminTenant;

    private const string Policy = """
        preset: team
        settings: {read_grant_scope: command}
        access: [{id: web, group: web, targets: team=web, can: [view]}]

        """;

    private AccountBrowser _browser = null!;
    private TestApiClient _owner = null!;
    private TestWorker _worker = null!;

    [Fact]
    public async Task Owner_ConfirmsEveryKindOfRequest_UntilThereIsASecondAdmin()
    {
        (await TryBeginAsync()).ShouldBeTrue();
        using var browser = await fixture.EnrollAsync("olga", Tenant, "operator", "approver", "admin", "auditor", "sre");
        await using var worker = await TestWorker.ConnectAsync(fixture.Host, "w-1", Tenant, hasSsh: true);
        _browser = browser;
        _worker = worker;
        _owner = fixture.Host.CreateClient(await browser.GetConsoleTokenAsync());

        await ConfirmProposalsAsync();
        (await RequestRunAsync("prod-critical")).ShouldBeProblem(422, "quorum_unsatisfiable");
        await RefuseEverythingButAFreshSignInAsync();
        await ConfirmAgentRequestAsync();
        await ConfirmGrantsAsync();
        await VerifyEvidenceAsync();
        await AddSecondAdminAsync();
    }

    private async Task ConfirmProposalsAsync()
    {
        var key = ArtifactTestSession.CreateBinaryContent("not a key"u8.ToArray());
        await Expect(_owner.SendAsync(HttpMethod.Put, "/api/v1/credentials/cred-ssh?scope=prod", key));
        var policy = await PostAsync("policy/proposals", new { data = Policy, reason = "a test" });
        // The host changes the proposal's warnings, which must not invalidate its confirmation.
        await Expect(PutHostAsync("web"));
        await AcceptAsync("policy/proposals", policy.Json, "+preset: team");
        await AcceptAsync("target-proposals", (await PutHostAsync("open")).ShouldBeProblem(409, "second_admin_required").Json, "web-1");
        const string source = """
            runbook_id: rb-restart
            title: Restart
            environments: [prod]
            steps:
              - {hosts: web-1, command: [systemctl, restart, app], rollback: {command: [systemctl, start, app]}, approval: {quorum: 2 of dba}}
            """;
        var runbook = await PostAsync("runbook-proposals", new { runbook_id = "rb-restart", source, reason = "a test" });
        await AcceptAsync("runbook-proposals", runbook.Json, "2 of dba");
    }

    private async Task RefuseEverythingButAFreshSignInAsync()
    {
        var run = await AssignAsync(RequestRunAsync());
        var link = await GetLinkAsync(run);
        var page = (await _browser.GetAsync(link)).Expect(200);
        page.Text.ReplaceLineEndings(" ").ShouldMention("&lt;b&gt;\\u200d ... systemctl restart app ... web-1");
        using var withToken = _browser.OpenAnother();
        withToken.Headers["Authorization"] = "Bearer " + _owner.Token;
        (await withToken.PostAsync(link, ("ticket", page.Ticket))).Location!.AbsolutePath.ShouldBe("/auth/sign-in");
        (await _browser.PostAsync(link, ("ticket", page.Ticket), ("password", _browser.Password))).Location.ShouldBeNull();
        using var colleague = await fixture.EnrollAsync("otto", Tenant, "operator");
        (await colleague.GetAsync(link)).Expect(404);

        var other = await AssignAsync(RequestRunAsync());
        var otherLink = await GetLinkAsync(other);
        var swapped = await _browser.PostAsync(otherLink, ("ticket", page.Ticket), ("password", _browser.Password), ("code", await GetCodeAsync()));
        swapped.Location.ShouldBeNull();
        var rejected = await PostAsync($"executions/{other}/approve", new { step_number = 1, approved = false });
        rejected["state"].ToString().ShouldBe("paused");
        rejected.Text.ShouldNotContain("self_approved");
        (await _browser.GetAsync(otherLink)).Expect(404);
        await PostAsync($"executions/{other}/cancel", new { reason = "a test" });

        await fixture.Host.ExecuteSqlAsync("UPDATE confirmations SET expires_at = now() - interval '1 minute'");
        (await _browser.GetAsync(link)).Expect(404);
        await ConfirmAsync(await GetLinkAsync(run), "systemctl start app");
        (await CompleteAsync(run)).GetProperty("approvals").ToString().ShouldMention("2 of dba ... self_approved");
    }

    private async Task ConfirmAgentRequestAsync()
    {
        await Expect(_owner.PutAsync("/api/v1/accounts/bot", new { kind = "agent", owner = "olga", environments = "prod".Split() }));
        var token = (await PostAsync("accounts/bot/tokens", null))["secret"].ToString();
        await using var agent = await McpClient.CreateAsync(new HttpClientTransport(new()
        {
            Endpoint = new Uri(fixture.Url + "/mcp"),
            AdditionalHeaders = new Dictionary<string, string> { ["Authorization"] = "Bearer " + token },
        }));
        var run = await AssignAsync(RequestRunAsync(client: fixture.Host.CreateClient(token)));
        var link = await GetLinkAsync(run);

        var status = await agent.CallToolAsync("get_run", new Dictionary<string, object?> { ["run"] = run });

        status.StructuredContent!.Value.GetProperty("confirmation_url").ToString().ShouldBe($"{fixture.Url}/executions/{run}");
        (await VoteAsync(run, client: fixture.Host.CreateClient(token))).Code.ShouldBe("person_required");
        await ConfirmAsync(link, "AI agent ... bot");
        await CompleteAsync(run);
    }

    private async Task ConfirmGrantsAsync()
    {
        var read = await AssignAsync(RequestAsync(_owner, "sudo ls /srv", "web-1"));
        await ConfirmAsync(await GetLinkAsync(read, 3600), "Also approves ... root ... ls /srv");
        await CompleteAsync(read);
        var nextRead = await AssignAsync(RequestAsync(_owner, "sudo ls /opt", "web-1"));
        (await CompleteAsync(nextRead)).GetProperty("grant").ToString().ShouldContain("self_approved");

        var standing = await PostAsync("grants", new { group = "sre", runbook_id = "rb-restart", seconds = 3600 });
        await ConfirmAsync(await GetLinkAsync(standing["session_id"].GetInt64()), "Also approves ... rb-restart");
        (await CompleteAsync(await AssignAsync(RequestRunAsync()))).GetProperty("grant").ToString().ShouldContain("self_approved");
    }

    private async Task VerifyEvidenceAsync()
    {
        using var archive = new MemoryStream(await _owner.Http.GetByteArrayAsync("/api/v1/evidence/archive?since=2020-01-01T00:00:00Z"));
        using var key = EvidencePublicKey.FromPem((await _owner.GetAsync("/api/v1/keys"))["keys"][0].GetProperty("pem").ToString());
        var controls = AuditControl.Factories.Select(create => create(null)).ToList();

        var result = EvidenceVerifier.Verify(archive, [key], [], new(run => controls.ForEach(control => control.ProcessSession(run))));

        result.Verdict.ShouldBe(EvidenceVerdict.Intact);
        result.Warnings.Count(warning => warning.Contains("self-approved by olga", StringComparison.Ordinal)).ShouldBe(6);
        foreach (var control in controls.Where(control => control.Name is "two-people" or "no-self-approval" or "pre-approved" or "policy-changes"))
        {
            control.CompleteEvaluation(result);
            control.Findings.First(finding => finding.Result == ControlResult.Exception).Reason.ShouldContain("self-approved");
        }
    }

    private async Task AddSecondAdminAsync()
    {
        var run = await AssignAsync(RequestAsync(_owner, "sudo -u app ls /srv", "web-1"));
        var link = await GetLinkAsync(run);

        var invited = await PostAsync("users", new { name = "adam", roles = "admin".Split() });
        await AcceptAsync("user-proposals", invited["proposal"], "adam ... for good");

        (await _browser.GetAsync(link)).Expect(404);
        (await VoteAsync(run)).Code.ShouldBe("self_approval");
        (await ListAsync(_owner, "grants?all=true", "state")).ShouldBe(["ended", "ended"]);
        (await RequestRunAsync()).ShouldBeProblem(422, "quorum_unsatisfiable");
        await fixture.Host.ExecuteSqlAsync("SET ROLE cavra_writer; UPDATE single_person SET ended_at = NULL");
        (await TryBeginAsync()).ShouldBeFalse();
        (await fixture.Services.GetRequiredService<ISinglePersonStore>().FindOwnerAsync(new(Tenant))).ShouldBeNull();
    }

    private Task<bool> TryBeginAsync() =>
        fixture.Services.GetRequiredService<ISinglePersonStore>().TryBeginAsync(new(Tenant), "olga", DateTimeOffset.UtcNow);

    private Task<TestApiResponse> PostAsync(string path, object? body) => Expect(_owner.PostAsync("/api/v1/" + path, body));

    private Task<TestApiResponse> PutHostAsync(string team) => _owner.PutAsync("/api/v1/hosts/web-1", new
    {
        address = "127.0.0.1",
        user = "deploy",
        environment = "prod",
        key_credential = "cred-ssh",
        labels = new { team },
        host_keys = new[] { CreateHostKey("web-1") },
    });

    private Task<TestApiResponse> RequestRunAsync(string profile = "prod-standard", TestApiClient? client = null) =>
        (client ?? _owner).PostAsync("/api/v1/executions", new { runbook_id = "rb-restart", environment_profile = profile, reason = "<b>\u200d!" });

    private async Task<long> AssignAsync(Task<TestApiResponse> request)
    {
        var started = await Expect(request);
        await _worker.AcceptNextAssignmentAsync();
        return started["session_id"].GetInt64();
    }

    private async Task<JsonElement> CompleteAsync(long run)
    {
        var command = await _worker.ReceiveFrameAsync("session.command");
        await _worker.SendStepStartedAsync(command);
        var result = TestWorker.CreateResultFrame(command);
        result["hosts"] = JsonSerializer.SerializeToNode(new[] { new { host = "web-1", state = "succeeded", outcome = "succeeded" } });
        await _worker.SendFramesAsync(result);
        return await _owner.WaitForStateAsync(run, "completed");
    }

    private Task<TestApiResponse> VoteAsync(long run, int? seconds = null, TestApiClient? client = null) =>
        (client ?? _owner).PostAsync($"/api/v1/executions/{run}/approve", new { step_number = 1, approved = true, grant_seconds = seconds });

    private async Task<string> GetLinkAsync(long run, int? seconds = null)
    {
        await _owner.WaitForEventAsync(run, "approval.notified");
        return (await VoteAsync(run, seconds)).ShouldBeProblem(403, "confirmation_required")["confirmation_url"].ToString();
    }

    private async Task AcceptAsync(string collection, JsonElement proposal, string shownText)
    {
        var path = $"/api/v1/{collection}/{proposal.GetProperty("proposal_id")}";
        var refused = (await _owner.PostAsync(path + "/accept", new { })).ShouldBeProblem(403, "confirmation_required");
        await ConfirmAsync(refused["confirmation_url"].ToString(), shownText);
        (await _owner.GetAsync(path))["self_approved"].GetBoolean().ShouldBeTrue();
    }

    private async Task ConfirmAsync(string link, string shownText)
    {
        (await _browser.GetAsync(link)).Text.ReplaceLineEndings(" ").ShouldMention(shownText);
        (await _browser.ConfirmAsync(link, code: await GetCodeAsync())).Expect(303);
        (await _browser.GetAsync(link)).Expect(404);
    }

    // Forgets the used codes, because a new one takes 30 seconds.
    private async Task<string> GetCodeAsync()
    {
        await fixture.Host.ExecuteSqlAsync("DELETE FROM user_attempts");
        return _browser.Authenticator.GetCode(AuthenticatorApp.CurrentStep);
    }
}
