using Cavra.Actors.ApiHost.Tests.Support;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.Teams;

[Collection(ApiCollection.Name)]
public sealed class TeamAccessTests(ApiFixture fixture)
{
    private const string ReadStep = "{name: Look, command: [uptime], hosts: [pay-1]}";
    private const string GatedRead = "sudo tail /var/log/syslog";

    [Fact]
    public async Task Command_OnOtherTeamsHost_NamesTheGroup()
    {
        var teams = await CreateAsync(fixture);

        var refused = (await RequestAsync(teams.OutsideAdmin, "uptime", "pay-1 lb-1")).ShouldBeProblem(403, "access_denied");

        refused["cause"].GetProperty("names")[0].GetString().ShouldBe("payments");
        await RunAsync(teams.Member, "uptime", "pay-1 lb-1");
        await RunAsync(teams.Outsider, "uptime", "lb-1");
        var inBoth = teams.Tenant.CreateClient("bo", "operator", "payments", "web");
        (await RequestAsync(inBoth, "uptime", "pay-1 web-1")).ShouldBeProblem(403, "access_denied");
        (await RequestAsync(teams.Tenant.CreateClient("vi", "viewer", "payments"), "uptime", "pay-1")).ShouldBeProblem(403, "forbidden");
    }

    [Fact]
    public async Task Run_OfViewOnlyGroup_CannotBeApprovedOrControlled()
    {
        var teams = await CreateAsync(fixture);
        var watcher = teams.Tenant.CreateClient("walt", "operator", "approver", "watchers");
        await using var worker = await TestWorker.ConnectAsync(fixture.Host, "w-" + teams.Tenant.Name, teams.Tenant.Name, hasSsh: true);
        _ = worker.CompleteAllCommandsAsync();
        await Expect(SaveRunbookAsync(teams.Lead, "rb-pay-gated", "{name: Look, command: [uptime], hosts: [pay-1], critical: true}"));
        var run = (await Expect(teams.Member.PostAsync("/api/v1/executions", new { runbook_id = "rb-pay-gated" })))["session_id"].GetInt64();
        await Wait.UntilAsync(async () => (await ListAsync(watcher, "approvals", "session_id")).Count == 1);
        var vote = new { step_number = 1, approved = true };

        (await ListAsync(watcher, "approvals", "ineligible_reason")).ShouldBe(["access_denied"]);
        (await ListAsync(watcher, "approvals", "may_decide")).ShouldBe(["[\"petra\"]"]);
        (await watcher.PostAsync($"/api/v1/executions/{run}/approve", vote)).ShouldBeProblem(403, "access_denied");
        foreach (var action in new[] { "cancel", "pause", "rollback", "undo", "directive", "takeover", "answer" })
            (await watcher.PostAsync($"/api/v1/executions/{run}/{action}", new { reason = "r" })).ShouldBeProblem(403, "access_denied");
        await Expect(teams.Lead.PostAsync($"/api/v1/executions/{run}/approve", vote));
    }

    [Fact]
    public async Task Run_BehindOtherTeamsLock_IsNotToldWhyThatRunPaused()
    {
        const string Step = "command: [/bin/touch, /tmp/a], targets: [db-1], confidence_score: 0.99, on_failure: pause";
        var teams = await CreateAsync(fixture);
        await teams.Tenant.SaveRunbookAsync("rb-pay-lock", $"  - {{name: {MarkedTeam.RunMarker}, {Step}}}\n");
        await teams.Tenant.SaveRunbookAsync("rb-lock", $"  - {{{Step}}}\n");
        await using var worker = await teams.Tenant.ConnectWorkerAsync();
        var holder = await Expect(teams.Member.PostAsync("/api/v1/executions", new { runbook_id = "rb-pay-lock", environment = "dev" }));
        await worker.AcceptNextAssignmentAsync();
        await worker.SendStepResultAsync(await worker.ReceiveFrameAsync("session.command"), "failed", 1);
        await teams.Member.WaitForStateAsync(holder["session_id"].GetInt64(), "paused");
        _ = worker.CompleteAllCommandsAsync();
        var path = $"/api/v1/executions/{await teams.Tenant.StartSessionAsync("rb-lock")}/why";
        await Wait.UntilAsync(async () => (await teams.Member.GetAsync(path)).Text.Contains(MarkedTeam.RunMarker, StringComparison.Ordinal));

        var why = await Expect(teams.Outsider.GetAsync(path));

        why.Text.ShouldNotContain(MarkedTeam.RunMarker);
        why.Text.ShouldNotContain("takeover_offers");
    }

    [Fact]
    public async Task RunsOfEarlierRelease_AreFilteredInFullPages()
    {
        var teams = await CreateAsync(fixture, "preset: team\n");
        var open = await RunAsync(teams.Member, "uptime", "lb-1");
        var own = await RunAsync(teams.Member, "uptime", "web-1");
        var hidden = await RunAsync(teams.Member, "uptime", "pay-1");
        var ofTenant = $"WHERE tenant_id = '{teams.Tenant.Name}'";
        await fixture.Host.ExecuteSqlAsync($"UPDATE execution_sessions SET scope_id = NULL {ofTenant}; DELETE FROM access_scopes {ofTenant}");

        await teams.Tenant.AcceptPolicyAsync(Entries);

        (await teams.Outsider.GetAsync($"/api/v1/executions/{hidden}")).Status.ShouldBe(404);
        (await ListAsync(teams.Outsider, "executions?limit=2", "session_id")).ShouldBe([$"{own}", $"{open}"]);
        (await ListAsync(teams.Outsider, "executions/counts", "count")).Sum(int.Parse).ShouldBe(2);
        (await ListAsync(teams.Outsider, "executions/histogram", "live")).Sum(int.Parse).ShouldBe(2);
        (await ListAsync(teams.Tenant.Auditor, "executions", "session_id")).Count.ShouldBe(3);
        var later = await RunAsync(teams.Outsider, "uptime", "web-1 lb-1");
        (await ListAsync(teams.Outsider, "executions?limit=1", "session_id")).ShouldBe([$"{later}"]);
    }

    [Fact]
    public async Task Relabel_ToAnotherTeam_NeedsSecondAdmin()
    {
        var teams = await CreateAsync(fixture);
        await Expect(teams.PutHostAsync("pay-1", "payments", user: "ops"));
        await Expect(teams.PutHostAsync("lb-1", "payments"));

        var id = (await teams.PutHostAsync("pay-1", "web")).ShouldBeProblem(409, "second_admin_required")["proposal_id"].GetString();
        var outdated = (await teams.PutHostAsync("pay-1", "edge"))["proposal_id"];

        (await teams.PutHostAsync("pay-1", "web"))["proposal_id"].GetString().ShouldBe(id);
        (await ListAsync(teams.Outsider, "hosts", "name")).ShouldBe(["web-1"]);
        (await teams.OutsideAdmin.PostAsync($"/api/v1/target-proposals/{id}/accept", new { })).Code.ShouldBe("self_confirm");
        await Expect(teams.Lead.PostAsync($"/api/v1/target-proposals/{id}/accept", new { }));
        (await teams.Lead.PostAsync($"/api/v1/target-proposals/{outdated}/accept", new { })).Code.ShouldBe("version_conflict");
        await RunAsync(teams.Outsider, "uptime", "pay-1");
    }

    [Fact]
    public async Task DeletedHost_KeepsItsRunsHiddenAndCannotReturnOpen()
    {
        var teams = await CreateAsync(fixture);
        var run = await RunAsync(teams.Member, "uptime", "pay-1");
        (await teams.PutHostAsync("twin", "web", machine: "pay-1")).Code.ShouldBe("second_admin_required");

        await Expect(teams.OutsideAdmin.DeleteAsync("/api/v1/hosts/pay-1"));

        (await teams.OutsideAdmin.GetAsync($"/api/v1/executions/{run}")).Status.ShouldBe(404);
        await Expect(teams.Member.GetAsync($"/api/v1/executions/{run}"));
        (await teams.PutHostAsync("pay-1", "edge", machine: "other")).Code.ShouldBe("second_admin_required");
        (await teams.PutHostAsync("twin", "web", machine: "pay-1")).Code.ShouldBe("second_admin_required");
        await Expect(teams.PutHostAsync("pay-1", "payments"));
    }

    [Fact]
    public async Task Import_HoldsBackOnlyTheWidenedHosts()
    {
        var teams = await CreateAsync(fixture);
        await ImportAsync("", ("pay-2", "payments"));

        var dryRun = await ImportAsync("&dry_run=true", ("pay-2", "web"));
        var imported = await ImportAsync("", ("pay-2", "web"), ("web-2", "web"));

        dryRun["warnings"].ToString().ShouldContain("pay-2");
        imported["changed"].GetArrayLength().ShouldBe(0);
        imported["warnings"].ToString().ShouldContain((await ListAsync(teams.Lead, "target-proposals", "proposal_id")).ShouldHaveSingleItem());
        (await ListAsync(teams.Outsider, "hosts", "name")).ShouldBe(["lb-1", "web-1", "web-2"]);

        Task<TestApiResponse> ImportAsync(string query, params (string Name, string Team)[] hosts)
        {
            var rows = hosts.Select(host => new { name = host.Name, address = host.Name + ".invalid", user = "u", labels = new { team = host.Team } });
            var file = ArtifactTestSession.CreateBinaryContent(JsonSerializer.SerializeToUtf8Bytes(rows));
            return Expect(teams.OutsideAdmin.SendAsync(HttpMethod.Post, "/api/v1/hosts/import?source=cmdb&environment=prod" + query, file));
        }
    }

    [Fact]
    public async Task Team_EditsOnlyItsRunbooksWithoutAdminFields()
    {
        var teams = await CreateAsync(fixture);

        await Expect(SaveRunbookAsync(teams.Member, "rb-pay-look", ReadStep));

        (await SaveRunbookAsync(teams.Member, "rb-open", ReadStep)).ShouldBeProblem(403, "access_denied");
        (await SaveRunbookAsync(teams.Outsider, "rb-web-copy", "{name: Use, use: rb-pay-look}")).ShouldBeProblem(403, "access_denied");
        (await teams.Outsider.DeleteAsync("/api/v1/runbooks/rb-pay-look")).ShouldBeProblem(403, "access_denied");
        foreach (var field in new[] { "credentials: [{id: cred-ssh}]", "network: ['a.invalid:80']", "confidence_score: 1", "auto_approve_threshold: 0" })
            (await SaveRunbookAsync(teams.Member, "rb-pay-look", $"{{name: A, command: [uptime], {field}}}")).ShouldBeProblem(403, "forbidden");
        await Expect(teams.Member.PostAsync("/api/v1/runbooks/rb-pay-look/retire", new { }));
    }

    [Fact]
    public async Task OpenRunbook_ThatUsesRestrictedOne_IsRestricted()
    {
        var teams = await CreateAsync(fixture);
        await Expect(SaveRunbookAsync(teams.Member, "rb-pay-look", "{name: Look, command: [uptime], hosts: [lb-1]}"));
        await Expect(SaveRunbookAsync(teams.Lead, "rb-wrapper", "{name: Use, use: rb-pay-look}"));
        var start = new { runbook_id = "rb-wrapper" };

        await Expect(teams.Member.PostAsync("/api/v1/executions", start));

        (await teams.Outsider.PostAsync("/api/v1/executions", start)).ShouldBeProblem(403, "access_denied");
        (await teams.Outsider.GetAsync("/api/v1/runbooks/rb-wrapper")).Status.ShouldBe(404);
        (await ListAsync(teams.Outsider, "executions", "session_id")).ShouldBeEmpty();
    }

    [Fact]
    public async Task SchedulesAndWebhooks_WorkOnlyForTheirTeam()
    {
        var teams = await CreateAsync(fixture);
        await Expect(SaveRunbookAsync(teams.Lead, "rb-look", ReadStep));
        var schedule = new { runbook_id = "rb-look", cron = "0 3 1 1 *" };
        var hook = new { kind = "alertmanager", rules = new[] { new { name = "r", ticket = "ALERT-1", runbook = "rb-look" } } };

        var scheduled = await Expect(teams.Member.PutAsync("/api/v1/schedules/nightly", schedule));
        var saved = await Expect(teams.Lead.PutAsync("/api/v1/hooks/alerts", hook));

        scheduled["outlook"].GetProperty("problem").GetString().ShouldBeNull();
        const string Alert = """{"alerts":[{"status":"firing","labels":{"alertname":"A"},"startsAt":"2026-01-31T12:00:00Z"}]}""";
        await Expect(fixture.Host.CreateClient(saved["secret"].GetString()).PostRawAsync(saved["hook"].GetProperty("path").GetString()!, Alert));
        (await ListAsync(teams.Member, "executions", "requested_by")).ShouldBe(["hook:alerts"]);
        (await teams.OutsideAdmin.PutAsync("/api/v1/schedules/mine", schedule)).ShouldBeProblem(403, "access_denied");
        (await teams.OutsideAdmin.PutAsync("/api/v1/hooks/mine", hook)).ShouldBeProblem(403, "access_denied");
        foreach (var path in new[] { "schedules/nightly/run", "schedules/nightly/resume", "hooks/alerts/secret" })
            (await teams.OutsideAdmin.PostAsync("/api/v1/" + path, new { })).ShouldBeProblem(403, "access_denied");
    }

    [Fact]
    public async Task SharedTicket_LetsBothTeamsWorkWithoutSharingNotes()
    {
        var teams = await CreateAsync(fixture);
        await RunAsync(teams.Member, GatedRead, "pay-1", "INC-1");
        var id = (await ListAsync(teams.Member, "investigations", "investigation_id")).Single();
        await Expect(teams.Member.PostAsync($"/api/v1/investigations/{id}/comments", new { text = "ours" }));
        (await ListAsync(teams.Outsider, "investigations", "reason")).ShouldBeEmpty();

        var run = await RunAsync(teams.Outsider, "uptime", "web-1", "INC-1");

        (await ListAsync(teams.Outsider, "investigations", "reason")).ShouldBeEmpty();
        (await ListAsync(teams.Outsider, "investigations?ticket_id=INC-1", "reason")).ShouldBe([""]);
        (await ListAsync(teams.Outsider, $"investigations/{id}/comments", "text")).ShouldBeEmpty();
        (await ListAsync(teams.Outsider, $"executions?parent_id={id}", "session_id")).ShouldBe([$"{run}"]);
        (await ListAsync(teams.Lead, $"investigations/{id}/comments", "text")).ShouldBe(["ours"]);
        (await Expect(teams.Lead.GetAsync($"/api/v1/investigations/{id}/draft"))).Text.ShouldNotContain("uptime");
    }

    [Fact]
    public async Task ProposedEntry_WarnsAboutLikelyMistakes()
    {
        var teams = await CreateAsync(fixture, "preset: team\n");
        await Expect(SaveRunbookAsync(teams.Lead, "rb-look", ReadStep));
        await Expect(teams.Outsider.PutAsync("/api/v1/schedules/theirs", new { runbook_id = "rb-look", cron = "0 3 1 1 *" }));

        var typo = await Expect(teams.Lead.PostAsync("/api/v1/access", new { group = "pyments", targets = "team=paymnets" }));
        var narrow = await Expect(teams.Lead.PostAsync("/api/v1/access", new { group = "payments", targets = "pay-*", can = new[] { "view" } }));

        typo["warnings"].ToString().ShouldMention("paymnets ... pyments");
        narrow["warnings"].ToString().ShouldMention("approve ... pay-1 ... schedule:theirs");
        await Expect(teams.OutsideAdmin.PostAsync($"/api/v1/policy/proposals/{narrow["proposal_id"]}/accept", new { }));
        (await ListAsync(teams.Outsider, "access-explanation?target=pay-1&user=paula", "allowed")).ShouldBe(["True", "False", "False"]);
        (await Expect(teams.Lead.PostAsync("/api/v1/access/payments/remove", new { })))["warnings"].ToString().ShouldMention("pay-1 ... everyone");
    }
}
