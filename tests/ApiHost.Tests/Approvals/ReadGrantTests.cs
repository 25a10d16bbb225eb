using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

[Collection(ApiCollection.Name)]
public sealed class ReadGrantTests(ApiFixture fixture)
{
    private static readonly string[] Hosts = ["pay-1"];

    [Fact]
    public async Task LaterRead_RunsUnderTheGrant_AndAuditorsSeeIt()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var id = await site.GrantAsync();

        var run = await site.CompleteAsync(await site.StartAsync("sudo journalctl -u nginx -n 20"));

        run.GetProperty("approvals").GetArrayLength().ShouldBe(0);
        run.GetProperty("grant").GetProperty("grant_id").ToString().ShouldBe(id);
        var grant = await site.Teams.Member.GetAsync("/api/v1/grants/" + id);
        grant["expires_at"].GetDateTimeOffset().ShouldBe(grant["votes"][0].GetProperty("at").GetDateTimeOffset().AddHours(1));
        var auditor = site.Teams.Tenant.CreateClient("aud", "auditor");
        (await auditor.GetAsync("/api/v1/audit")).Text.ShouldContain("grant.create");
        (await auditor.GetAsync("/api/v1/evidence?since=2020-01-01T00:00:00Z")).Text.ShouldContain("granted_at");
    }

    [Fact]
    public async Task VoteWithoutAPeriod_ApprovesOnlyTheCommand()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var run = await site.StartAsync();

        (await site.VoteAsync(run, 14401)).ShouldBeProblem(409, "grant_not_offered");
        await TwoTeams.Expect(site.VoteAsync(run, null));
        await site.CompleteAsync(run);

        await site.ShouldAskAsync(await site.StartAsync());
    }

    [Theory]
    [InlineData("preset: team\nsettings: {read_grants: never}", GrantScenario.Read)]
    [InlineData(GrantScenario.Policy, "sudo cat /etc/shadow")]
    [InlineData(GrantScenario.Policy + "requirements: [{id: root, when: \"step.as == 'root'\", approval: 1 of approver}]", GrantScenario.Read)]
    public async Task PeriodThatWasNotOffered_IsRefused(string policy, string command)
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), policy);

        (await site.VoteAsync(await site.StartAsync(command), 3600)).ShouldBeProblem(409, "grant_not_offered");
    }

    [Fact]
    public async Task AnythingOutsideTheScope_Asks()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var id = await site.GrantAsync();

        await site.ShouldAskAsync(await site.StartAsync(client: site.Teams.Outsider));
        await site.ShouldAskAsync(await site.StartAsync(hosts: "pay-1 web-1"));
        await site.ShouldAskAsync(await site.StartAsync("sudo -u app ls /srv"));
        await site.ShouldAskAsync(await site.StartAsync("sudo cat /etc/shadow"));
        await TwoTeams.Expect(site.Teams.PutHostAsync("pay-1", "payments", machine: "another"));
        await site.ShouldAskAsync(await site.StartAsync());
        await TwoTeams.Expect(site.Teams.PutHostAsync("pay-1", "payments"));
        await site.Teams.Tenant.AcceptPolicyAsync(GrantScenario.Policy + "credential_files: [/opt/keys/]");
        await site.ShouldAskAsync(await site.StartAsync());
        (await site.Approver.GetAsync("/api/v1/grants/" + id))["state"].ToString().ShouldBe("suspended");
    }

    [Theory]
    [InlineData(3600, "revoked")]
    [InlineData(1, "expired")]
    public async Task GrantEndsAfterPlanning_RunAsks(int seconds, string state)
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var id = await site.GrantAsync(seconds);
        var run = await TwoTeams.RunAsync(site.Teams.Member, GrantScenario.Read, "pay-1");

        if (state == "revoked") await TwoTeams.Expect(site.RevokeAsync(id));
        await TwoTeams.Wait.UntilAsync(async () => (await site.Approver.GetAsync("/api/v1/grants/" + id))["state"].ToString() == state);
        await site.Worker.AcceptNextAssignmentAsync();

        await site.ShouldAskAsync(run);
        (await TwoTeams.ListAsync(site.Approver, "grants", "grant_id")).ShouldBeEmpty();
        (await TwoTeams.ListAsync(site.Approver, "grants?all=true", "grant_id")).ShouldBe([id]);
    }

    [Theory]
    [InlineData(false, "executing")]
    [InlineData(true, "waiting_for_approval")]
    public async Task PrivilegedList_StartsOnlyWhileItsGrantLasts(bool isRevoked, string state)
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var id = await site.GrantAsync();
        var request = new { command = "sudo kill 4312", hosts = Hosts, diff = true, reason = "a test" };
        var run = (await TwoTeams.Expect(site.Teams.Member.PostAsync("/api/v1/commands", request)))["session_id"].GetInt64();

        if (isRevoked) await TwoTeams.Expect(site.RevokeAsync(id));
        await site.Worker.AcceptNextAssignmentAsync();

        (await site.Approver.WaitForStateAsync(run, "waiting_for_approval", "executing")).GetProperty("state").ToString().ShouldBe(state);
        if (isRevoked) await TwoTeams.Expect(site.VoteAsync(run, null));
        (await site.Worker.ReceiveFrameAsync("session.command"))["step_number"]!.GetValue<int>().ShouldBe(1);
    }

    [Fact]
    public async Task RevokedDuringABatch_NextStepAsks()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var id = await site.GrantAsync();
        var read = new { command = GrantScenario.Read, hosts = Hosts };
        var run = await site.StartRequestAsync(new { read.command, read.hosts, reason = "a test", then = new[] { read, read } });
        await site.FinishAsync(await site.Worker.ReceiveFrameAsync("session.command"));
        var second = await site.Worker.ReceiveFrameAsync("session.command");

        await TwoTeams.Expect(site.RevokeAsync(id));
        await site.FinishAsync(second);

        var waiting = await site.Approver.WaitForStateAsync(run, "waiting_for_approval");
        waiting.GetProperty("approvals")[0].GetProperty("step_numbers").ToString().ShouldBe("[3]");
        await TwoTeams.Expect(site.Approver.PostAsync($"/api/v1/executions/{run}/approve", new { step_number = 3, approved = true }));
        await site.CompleteAsync(run);
    }

    [Fact]
    public async Task RevokedWhileTheStepWaitsOnItsWorker_NoCredentialIsIssued()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var id = await site.GrantAsync();
        var run = await site.StartAsync();
        var command = await site.Worker.ReceiveFrameAsync("session.command");

        await TwoTeams.Expect(site.RevokeAsync(id));

        var attempt = new { session_id = run, assignment_id = command["assignment_id"]!.ToString(), step_number = 1, attempt = 1 };
        (await site.Worker.Http.PostAsync($"/api/v1/agent/{site.Worker.Id}/credentials", attempt)).Code.ShouldBe("approval_expired");
    }

    [Fact]
    public async Task AnotherTeamsApprover_CannotSeeOrRevokeTheGrant()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), TwoTeams.Entries + GrantScenario.Setting);
        var id = await site.GrantAsync();

        (await TwoTeams.ListAsync(site.Teams.Outsider, "grants", "grant_id")).ShouldBeEmpty();
        (await site.RevokeAsync(id, site.Teams.Outsider)).ShouldBeProblem(404, "not_found");
        (await site.RevokeAsync(id))["revoked_by"].ToString().ShouldBe("petra");
        (await site.RevokeAsync(id, site.Approver))["revoked_by"].ToString().ShouldBe("petra");
    }

    [Fact]
    public async Task BreakGlassAdmin_ApprovesOnlyTheCommand()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var admin = site.Teams.Tenant.CreateClient("ada", "admin");
        var run = await site.StartAsync();
        (await admin.GetAsync($"/api/v1/executions/{run}")).ShouldBeProblem(404, "not_found");
        var request = await TwoTeams.Expect(admin.PostAsync("/api/v1/break-glass", new { ticket_id = MarkedTeam.Ticket, reason = "a test" }));
        await TwoTeams.Expect(site.Teams.Lead.PostAsync($"/api/v1/break-glass/{request["break_glass_id"]}/confirm", new { }));

        await TwoTeams.Expect(site.VoteAsync(run, 3600, admin));

        (await TwoTeams.ListAsync(site.Approver, "grants", "grant_id")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Database_GrantCoversProvenQueries_AndItsApproverMaySeeResults()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var password = ArtifactTestSession.CreateBinaryContent("not a password"u8.ToArray());
        await TwoTeams.Expect(site.Teams.Lead.SendAsync(HttpMethod.Put, "/api/v1/credentials/cred-db?scope=prod", password));
        var database = new { environment = "prod", url = "postgresql://db.invalid/pay", read_credential = "cred-db" };
        await TwoTeams.Expect(site.Teams.Lead.PutAsync("/api/v1/databases/pay-db", database));
        var first = await QueryAsync("SELECT 1");
        await TwoTeams.Expect(site.VoteAsync(first, 3600));
        await site.CompleteAsync(first, host: null);

        var second = await QueryAsync("SELECT count(*) FROM pg_stat_activity");
        await site.CompleteAsync(second, host: null);

        var result = $"/api/v1/executions/{second}/steps/1/result";
        (await site.Approver.GetAsync(result)).Code.ShouldBe("no_result");
        (await site.Teams.Tenant.CreateClient("bea", "approver").GetAsync(result)).Code.ShouldBe("database_forbidden");
        (await site.Teams.Tenant.Operator.GetAsync(result)).Code.ShouldBe("not_found");
        await site.ShouldAskAsync(await QueryAsync("SELECT close_accounts()"));

        Task<long> QueryAsync(string sql) => site.StartRequestAsync(new { command = sql, database = "pay-db", reason = "a test" });
    }
}
