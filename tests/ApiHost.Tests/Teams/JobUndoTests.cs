using Cavra.Actors.ApiHost.Tests.Approvals;
using Cavra.Actors.ApiHost.Tests.Support;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Cavra.Actors.ApiHost.Tests.Teams;

/// <summary>Tests which runs the undo of a job covers, and who can start it.</summary>
[Collection(ApiCollection.Name)]
public sealed class JobUndoTests(ApiFixture fixture)
{
    private const string Route = "/api/v1/executions/undo";
    private const string Ticket = "JOB-1";

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"ticket_id":"JOB-1","session_ids":[]}""")]
    [InlineData("""{"session_ids":[0]}""")]
    [InlineData("""{"session_ids":["1"]}""")]
    public async Task Undo_InvalidSelection_IsRefused(string body) =>
        (await fixture.CreateTenant().Operator.PostAsync(Route, JsonElement.Parse(body))).ShouldBeProblem(400, "validation_failed");

    [Fact]
    public async Task Undo_TicketOfOneTeam_StartsOnceAndOnlyForThatTeam()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), TwoTeams.Entries);
        var teams = site.Teams;
        var run = await ChangeAsync(site, "rm /srv/flag");
        var request = new { ticket_id = Ticket, idempotency_key = "key" };

        (await teams.Outsider.PostAsync(Route, request)).ShouldBeProblem(404, "not_found");
        (await teams.Outsider.PostAsync(Route, new { session_ids = new[] { run } })).ShouldBeProblem(404, "not_found");
        (await teams.Member.PostAsync(Route, new { ticket_id = "JOB-2", session_ids = new[] { run } })).ShouldBeProblem(404, "not_found");
        (await teams.Tenant.CreateClient("walt", "operator", "watchers").PostAsync(Route, request)).ShouldBeProblem(409, "nothing_to_undo");
        var undo = (await TwoTeams.Expect(teams.Member.PostAsync(Route, request)))["session_id"].GetInt64();

        (await teams.Member.PostAsync(Route, request))["session_id"].GetInt64().ShouldBe(undo);
        (await teams.Outsider.PostAsync(Route, request)).ShouldBeProblem(422, "idempotency_key_reused");
        (await teams.Member.PostAsync(Route, new { ticket_id = Ticket })).ShouldBeProblem(409, "ticket_busy");
        await TwoTeams.Expect(teams.Member.PostAsync($"/api/v1/executions/{undo}/cancel", new { reason = "not yet" }));
        await teams.Member.WaitForStateAsync(undo, "cancelled");
        await TwoTeams.Expect(teams.Member.PostAsync($"/api/v1/executions/{run}/undo", new { }));
    }

    [Fact]
    public async Task UndoTool_ListedRuns_ReversesOnlyThoseAndNamesWhatStays()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), TwoTeams.Entries);
        await ChangeAsync(site, "rm /srv/unrelated");
        long[] runs = [await ChangeAsync(site, "rm /srv/flag"), await ChangeAsync(site, "true")];
        await using var agent = await McpClient.CreateAsync(new HttpClientTransport(new()
        {
            Endpoint = new Uri(fixture.Host.Address, "/mcp"),
            AdditionalHeaders = new Dictionary<string, string> { ["Authorization"] = "Bearer " + site.Teams.Member.Token },
            TransportMode = HttpTransportMode.StreamableHttp,
        }));

        var result = await agent.CallToolAsync("undo_changes", new Dictionary<string, object?> { ["runs"] = runs, ["reason"] = "it did not help" });

        var text = result.Content.OfType<TextContentBlock>().Single().Text;
        result.IsError.ShouldNotBe(true, text);
        var answer = JsonElement.Parse(text);
        answer.GetProperty("not_undone").EnumerateArray().ShouldHaveSingleItem().GetProperty("session_id").GetInt64().ShouldBe(runs[1]);
        var undo = await site.Teams.Member.GetAsync($"/api/v1/executions/{answer.GetProperty("run")}");
        undo["steps"].EnumerateArray().ShouldHaveSingleItem().GetProperty("command").ToString().ShouldContain("/srv/flag");
    }

    [Fact]
    public async Task UndoRun_NothingToUndo_SaysWhy()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), TwoTeams.Entries);
        var reversible = await ChangeAsync(site, "rm /srv/flag");
        var irreversible = await ChangeAsync(site, "true");
        var undo = await TwoTeams.Expect(site.Teams.Member.PostAsync($"/api/v1/executions/{reversible}/undo", new { }));
        var waiting = await site.StartRequestAsync(
            new { command = "touch /srv/new", hosts = (string[])["pay-1"], ticket_id = "JOB-2", rollback = "rm /srv/new" });

        await ExpectRefusalAsync(irreversible, "its rollback changes nothing");
        await ExpectRefusalAsync(undo["session_id"].GetInt64(), "is itself an undo");
        await ExpectRefusalAsync(waiting, "nothing to undo yet");

        async Task ExpectRefusalAsync(long run, string reason)
        {
            var response = await site.Teams.Member.PostAsync($"/api/v1/executions/{run}/undo", new { });
            response.ShouldBeProblem(409, "nothing_to_undo");
            response["detail"].ToString().ShouldContain(reason);
        }
    }

    [Fact]
    public async Task UndoRun_IsPaused_CancelsItAndStartsTheUndoOnce()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), TwoTeams.Entries);
        var (member, hosts) = (site.Teams.Member, (string[])["pay-1"]);
        var then = new[] { new { command = "touch /srv/next", hosts, rollback = "rm /srv/next" } };
        var run = await site.StartRequestAsync(new { command = "touch /srv/flag", hosts, ticket_id = Ticket, rollback = "rm /srv/flag", then });
        await TwoTeams.Expect(site.VoteAsync(run, seconds: null));
        var command = await site.Worker.ReceiveFrameAsync("session.command");
        await TwoTeams.Expect(member.PostAsync($"/api/v1/executions/{run}/pause", new { reason = "wrong flag" }));
        await site.FinishAsync(command);
        await member.WaitForStateAsync(run, "paused");
        var (route, request) = ($"/api/v1/executions/{run}/undo", new { idempotency_key = "key" });

        (await site.Teams.Tenant.CreateClient("walt", "operator", "watchers").PostAsync(route, request)).Status.ShouldBe(403);
        await member.WaitForStateAsync(run, "paused");
        var undo = await TwoTeams.Expect(member.PostAsync(route, request));

        (await member.GetAsync($"/api/v1/executions/{run}"))["state"].GetString().ShouldBe("cancelled");
        undo["steps"].EnumerateArray().ShouldHaveSingleItem().GetProperty("command").ToString().ShouldContain("/srv/flag");
        (await member.PostAsync(route, request))["session_id"].GetInt64().ShouldBe(undo["session_id"].GetInt64());
        await site.Worker.AcceptNextAssignmentAsync();
        await site.ShouldAskAsync(undo["session_id"].GetInt64());
    }

    private static async Task<long> ChangeAsync(GrantScenario site, string rollback)
    {
        var run = await site.StartRequestAsync(new { command = "touch /srv/flag", hosts = (string[])["pay-1"], ticket_id = Ticket, rollback });
        await TwoTeams.Expect(site.VoteAsync(run, seconds: null));
        await site.CompleteAsync(run);
        return run;
    }
}
