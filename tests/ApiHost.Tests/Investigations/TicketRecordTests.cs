using System.IO.Compression;
using Cavra.Actors.ApiHost.Tests.Approvals;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;
using Cavra.Actors.Evidence.Bundles;

namespace Cavra.Actors.ApiHost.Tests.Investigations;

[Collection(ApiCollection.Name)]
public sealed class TicketRecordTests(ApiFixture fixture)
{
    private const string Probe = "uname" + Actors.Runbooks.AdHocCommand.HelperComment;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task MixedRuns_EveryChange_IsInTheTimelineTableAndBundle(int seed)
    {
        await using var site = await TicketScenario.CreateAsync(fixture);
        await site.Tenant.SaveRunbookAsync("rb-flag", "  - {name: Flag, command: [touch, flag], rollback: {command: [rm, flag]}}\n");
        await site.ReadAsync("uptime");
        string[] actions = ["command", "runbook", "rejection", "undo", "undo elsewhere", "probe"];
        new Random(seed).Shuffle(actions);
        var expected = new Dictionary<long, string>();
        foreach (var action in actions)
            await PerformAsync(site, action, expected);
        var foreign = await site.DecideAsync(await site.RequestChangeAsync("foreign", "INC-8"));

        var path = await site.FindInvestigationAsync();
        var listed = await TwoTeams.ListAsync(site.Tenant.Viewer, $"{path}/runs", "session_id");
        var timeline = (await site.Tenant.Viewer.GetAsync($"/api/v1/{path}/timeline")).Text;
        var (manifest, rows) = await DownloadAsync(site.Tenant.Operator, $"{path}/evidence");

        foreach (var (run, ending) in expected)
        {
            var isProbe = ending.EndsWith("probe", StringComparison.Ordinal);
            rows.Single(row => row.StartsWith($"{run},", StringComparison.Ordinal)).ShouldEndWith(ending + ",");
            manifest.Runs.Single(entry => entry.SessionId == run).IsProbe.ShouldBe(isProbe);
            manifest.Members.ShouldContain(member => member.Name == $"evidence-{run}.zip");
            listed.Contains($"{run}").ShouldBe(!isProbe);
            timeline.Contains($"(run {run})", StringComparison.Ordinal).ShouldBe(!isProbe);
        }

        manifest.Runs.ShouldNotContain(entry => entry.SessionId == foreign);
        manifest.HiddenRuns.ShouldBe(0);
        timeline = timeline.ReplaceLineEndings(" ");
        timeline.ShouldMention("touch rejection ... needs rejection ... Rejected by anna ... wrong file");
        timeline.ShouldMention("touch undo ... anna ... Undone ... Undo run");
    }

    [Fact]
    public async Task TicketWithOnlyARunbookRun_HasRunsATimelineAndEvidence()
    {
        const string Query = "?ticket_id=acme%2Fshop%2312";
        await using var site = await TicketScenario.CreateAsync(fixture);
        await site.Tenant.SaveHarmlessRunbookAsync();
        var run = await site.Tenant.StartSessionAsync("rb-harmless", "acme/shop#12");
        await site.Tenant.Operator.WaitForStateAsync(run, "completed");
        await site.ReadAsync("uptime");

        var (manifest, _) = await DownloadAsync(site.Tenant.Operator, "tickets/evidence" + Query);

        manifest.TicketId.ShouldBe("acme/shop#12");
        manifest.Runs.ShouldHaveSingleItem().SessionId.ShouldBe(run);
        (await TwoTeams.ListAsync(site.Tenant.Viewer, "tickets/runs" + Query, "session_id")).ShouldBe([$"{run}"]);
        (await site.Tenant.Viewer.GetAsync("/api/v1/tickets/timeline" + Query)).Text.ShouldContain($"## Run {run}");
        (await site.Tenant.Viewer.GetAsync("/api/v1/tickets/runs?ticket_id=other")).ShouldBeProblem(404, "not_found");
    }

    [Fact]
    public async Task ChangeWithTheProbesMarker_StaysInTheRecord()
    {
        await using var site = await TicketScenario.CreateAsync(fixture);
        var run = await site.DecideAsync(await site.RequestChangeAsync("flag" + Actors.Runbooks.AdHocCommand.HelperComment));

        var path = await site.FindInvestigationAsync();

        (await TwoTeams.ListAsync(site.Tenant.Viewer, $"{path}/runs", "session_id")).ShouldBe([$"{run}"]);
        (await site.Tenant.Viewer.GetAsync($"/api/v1/{path}/draft")).Text.ShouldContain("touch flag");
    }

    [Fact]
    public async Task ImplicitInvestigation_HasTheUndoOfItsCommand()
    {
        await using var site = await TicketScenario.CreateAsync(fixture);
        var run = await site.DecideAsync(await site.RequestChangeAsync("flag", ticket: null));
        var undo = await site.DecideAsync(await TicketScenario.StartAsync(site.Tenant.Operator, $"executions/{run}/undo", new { }));

        var parent = (await site.Tenant.Operator.GetAsync($"/api/v1/executions/{run}"))["parent_id"];

        (await TwoTeams.ListAsync(site.Tenant.Operator, $"investigations/{parent}/runs", "session_id")).ShouldBe([$"{undo}", $"{run}"]);
    }

    [Fact]
    public async Task PrivateRead_IsCountedInOthersBundles_AndInNobodysTimeline()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var run = await site.StartAsync("sudo ls /srv/192.0.2.7");
        var path = $"investigations/{(await site.Teams.Member.GetAsync($"/api/v1/executions/{run}"))["parent_id"]}";

        var (colleagues, _) = await DownloadAsync(site.Teams.Tenant.Operator, $"{path}/evidence");
        var (auditors, _) = await DownloadAsync(site.Teams.Tenant.Auditor, $"{path}/evidence");
        var timeline = (await site.Teams.Member.GetAsync($"/api/v1/{path}/timeline")).Text;

        (colleagues.Runs.Length, colleagues.HiddenRuns).ShouldBe((0, 1));
        (auditors.Runs.Length, auditors.HiddenRuns).ShouldBe((1, 0));
        timeline.ShouldContain("left out: 1");
        timeline.ShouldNotContain("192.0.2.7");
    }

    [Fact]
    public async Task Timeline_FileThatNoHostReportedAsPublic_HasNoCommand()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var run = await site.StartAsync("sed -i s/hunter/gatherer/ /etc/shop.conf");
        var parent = (await site.Teams.Member.GetAsync($"/api/v1/executions/{run}"))["parent_id"];

        var timeline = (await site.Teams.Member.GetAsync($"/api/v1/investigations/{parent}/timeline")).Text;

        timeline.ShouldContain($"(run {run})");
        timeline.ShouldNotContain("hunter");
    }

    [Fact]
    public async Task Timeline_UsersText_AddsNoStructure()
    {
        await using var site = await TicketScenario.CreateAsync(fixture);
        await site.ReadAsync("echo '\n```\n'");
        var path = await site.FindInvestigationAsync();
        await TwoTeams.Expect(site.Tenant.Operator.PostAsync($"/api/v1/{path}/comments", new { text = "a\n# Approved ![x](http://x.invalid) <b>" }));

        var timeline = (await site.Tenant.Viewer.GetAsync($"/api/v1/{path}/timeline")).Text;

        timeline.ShouldContain("``````sh\necho '\n```\n'\n``````");
        timeline.ShouldContain(@"a \# Approved \!\[x\](http://x.invalid) \<b\>");
    }

    [Fact]
    public async Task RejectedCommand_BlocksNeitherUndoNorClosing_AndCanBeRequestedAgain()
    {
        await using var site = await TicketScenario.CreateAsync(fixture);
        var client = site.Tenant.Operator;
        var rejected = await site.DecideAsync(await site.RequestChangeAsync("wrong"), isApproved: false, "wrong file");
        await site.DecideAsync(await site.RequestChangeAsync("right"));
        var waiting = await site.RequestChangeAsync("later");
        var close = $"/api/v1/{await site.FindInvestigationAsync()}/close";

        var refusal = (await client.PostAsync(close, new { outcome = "done" })).ShouldBeProblem(409, "commands_running");
        await TwoTeams.Expect(client.PostAsync($"/api/v1/executions/{waiting}/cancel", new { reason = "not needed" }));
        var undo = await TwoTeams.Expect(client.PostAsync("/api/v1/executions/undo", new { ticket_id = TicketScenario.Ticket }));
        await TwoTeams.Expect(client.PostAsync(close, new { outcome = "done" }));

        refusal["detail"].ToString().ShouldContain($"run {waiting}");
        undo.Json.TryGetProperty("not_undone", out _).ShouldBeFalse(undo.Text);
        var paused = await client.GetAsync($"/api/v1/executions/{rejected}");
        paused["state"].ToString().ShouldBe("paused");
        paused["directives"].GetArrayLength().ShouldBeGreaterThan(0);
    }

    [Fact]
    public async Task Report_OnlyChanges_HasChangesAndUndosButNoReads()
    {
        const string Query = "?since=2020-01-01T00:00:00Z&environment=prod&changes=true";
        await using var site = await TicketScenario.CreateAsync(fixture);
        await site.ReadAsync("uptime");
        var run = await site.DecideAsync(await site.RequestChangeAsync("flag"));
        var undo = await site.DecideAsync(await TicketScenario.StartAsync(site.Tenant.Operator, $"executions/{run}/undo", new { }));

        var (manifest, rows) = await DownloadAsync(site.Tenant.Auditor, "evidence/archive" + Query);
        var report = await site.Tenant.Auditor.GetAsync("/api/v1/evidence" + Query);

        manifest.OnlyChanges.ShouldBeTrue();
        manifest.Runs.Select(entry => entry.SessionId).ShouldBe([undo, run]);
        report["items"].GetArrayLength().ShouldBe(2);
        (await TwoTeams.ListAsync(site.Tenant.Viewer, "executions?changes=true", "session_id")).ShouldBe([$"{undo}", $"{run}"]);
        rows[0].ShouldEndWith(",record,file,hosts,command,target,reason,outcome,kind,become");
        var audit = await site.Tenant.Auditor.GetAsync($"/api/v1/audit?object=session:{run}&action=session.create");
        audit["items"][0].GetProperty("run_summary").ToString().ShouldBe("touch flag");
    }

    /// <param name="expected">Receives the end of each new run's row, before <c>become</c>.</param>
    private static async Task PerformAsync(TicketScenario site, string action, Dictionary<long, string> expected)
    {
        var client = site.Tenant.Operator;
        var file = action.Replace(' ', '-');
        switch (action)
        {
            case "probe":
                expected[await site.ReadAsync(Probe)] = "completed,probe";
                break;
            case "runbook":
                expected[await site.DecideAsync(await site.Tenant.StartSessionAsync("rb-flag", TicketScenario.Ticket, "prod-standard"))] = "applied,change";
                break;
            case "rejection":
                expected[await site.DecideAsync(await site.RequestChangeAsync(file), isApproved: false, "wrong file")] = "rejected,change";
                break;
            case "command":
                expected[await site.DecideAsync(await site.RequestChangeAsync(file))] = "touch command,,needs command,applied,change";
                break;
            default:
                var run = await site.DecideAsync(await site.RequestChangeAsync(file));
                var request = new { ticket_id = action == "undo" ? null : "CHG-1" };
                expected[run] = "undone,change";
                expected[await site.DecideAsync(await TicketScenario.StartAsync(client, $"executions/{run}/undo", request))] = "applied,undo";
                break;
        }
    }

    private static async Task<(ArchiveManifest Manifest, string[] Rows)> DownloadAsync(TestApiClient client, string path)
    {
        var bytes = await client.Http.GetByteArrayAsync(new Uri("/api/v1/" + path, UriKind.Relative));
        await using var zip = new ZipArchive(new MemoryStream(bytes));
        using var manifest = new StreamReader(await zip.GetEntry(EvidenceMemberNames.Manifest)!.OpenAsync());
        using var table = new StreamReader(await zip.GetEntry("runs.csv")!.OpenAsync());
        return (ArchiveManifest.Parse(Encoding.UTF8.GetBytes(await manifest.ReadToEndAsync()))!, (await table.ReadToEndAsync()).Split("\r\n"));
    }
}
