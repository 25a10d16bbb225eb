using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

[Collection(ApiCollection.Name)]
public sealed class TicketGrantTests(ApiFixture fixture)
{
    private const string Setting = "settings: {read_grants: offer, read_grant_scope: ticket, unknown_changes: one_approval}\n";
    private const string Policy = "preset: team\n" + Setting;

    [Theory]
    [InlineData("sudo -u postgres ls /srv", "lb-1", MarkedTeam.Ticket, "executing")]
    [InlineData("sudo ls /srv", "pay-1", "OTHER-1", "executing")]
    [InlineData("sudo ls /srv", "lb-1", "OTHER-1", "waiting_for_approval")]
    [InlineData("sudo ls /srv", "web-1", MarkedTeam.Ticket, "waiting_for_approval")]
    public async Task Grant_CoversTheHostsThatItsTicketHasNamed(string command, string host, string ticket, string state)
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), Policy);
        await site.CompleteAsync(await site.StartAsync("uptime", "lb-1"), "lb-1");
        await site.GrantAsync();

        var run = await site.StartRequestAsync(new { command, hosts = new[] { host }, ticket_id = ticket });

        (await GetStateAsync(site, run)).ShouldBe(state);
    }

    [Fact]
    public async Task AccessRules_KeepOtherHostsOutOfTheGrant()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), TwoTeams.Entries + "\n" + Setting);
        await site.CompleteAsync(await site.StartAsync("uptime", "lb-1"), "lb-1");
        await site.GrantAsync();

        await site.ShouldAskAsync(await site.StartAsync(hosts: "lb-1"));
    }

    [Theory]
    [InlineData(true, "paula", "executing")]
    [InlineData(false, "paula", "waiting_for_approval")]
    [InlineData(true, "wim", "waiting_for_approval")]
    public async Task Agent_IsCoveredOnlyIfTheApproverAgreesForItsOwner(bool extends, string owner, string state)
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), Policy);
        var agent = await site.Teams.Tenant.CreateAccountClientAsync("bot", "agent", ("owner", owner), ("environments", (string[])["prod"]));
        await ApproveAsync(site, await site.StartAsync(), extends, 600);

        (await GetStateAsync(site, await site.StartAsync(client: agent))).ShouldBe(state);
    }

    [Theory]
    [InlineData(true, MarkedTeam.Ticket, "executing")]
    [InlineData(true, "OTHER-1", "waiting_for_approval")]
    [InlineData(false, MarkedTeam.Ticket, "waiting_for_approval")]
    public async Task WrappedAgent_GetsAnHourForItsTicket_IfTheApproverAgrees(bool extends, string ticket, string state)
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), Policy);
        var token = await TwoTeams.Expect(site.Teams.Member.PostAsync("/api/v1/agent-tokens", new { agent = "claude" }));
        var agent = fixture.Host.CreateClient(token["secret"].ToString());
        await ApproveAsync(site, await site.StartAsync(client: agent), extends, null);

        var run = await site.StartRequestAsync(new { command = "sudo ls /opt", hosts = (string[])["pay-1"], ticket_id = ticket }, agent);

        (await GetStateAsync(site, run)).ShouldBe(state);
    }

    [Theory]
    [InlineData(true, "sudo qshape deferred", "executing")]
    [InlineData(false, "sudo qshape deferred", "waiting_for_approval")]
    [InlineData(true, "sudo qshape active", "waiting_for_approval")]
    [InlineData(true, GrantScenario.Read, "waiting_for_approval")]
    public async Task UnprovenCommand_IsGrantedOnlyOnRequest_AndOnlyExactly(bool extends, string next, string state)
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), Policy);
        await ApproveAsync(site, await site.StartAsync("sudo qshape deferred"), extends, null);

        var run = await site.StartAsync(next);

        // The run also executes during its inspection.
        if (state == "executing")
            await site.CompleteAsync(run);
        else
            await site.Approver.WaitForStateAsync(run, state);
    }

    [Theory]
    [InlineData("sudo qshape deferred", true)]
    [InlineData("sudo truncate -s 0 /var/log/debug.log", false)]
    [InlineData("sudo nginx -s reload", false)]
    [InlineData("sudo -u postgres psql -c 'SELECT queue_depth()'", true)]
    [InlineData("sudo -u postgres psql -c 'INSERT INTO refunds VALUES (7)'", false)]
    [InlineData("sudo mysql -e 'UPDATE orders SET total = total - 1 WHERE id = 7'", false)]
    public async Task KnownChange_IsNotOfferedAsARead(string command, bool isOffered)
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), Policy);

        var run = await site.Approver.WaitForStateAsync(await site.StartAsync(command), "waiting_for_approval");

        run.GetProperty("approvals")[0].TryGetProperty("grant_extension", out _).ShouldBe(isOffered);
    }

    private static async Task ApproveAsync(GrantScenario site, long run, bool extends, int? seconds)
    {
        await site.Approver.WaitForStateAsync(run, "waiting_for_approval");
        var vote = new { step_number = 1, approved = true, extend_grant = extends, grant_seconds = seconds };
        await TwoTeams.Expect(site.Approver.PostAsync($"/api/v1/executions/{run}/approve", vote));
        await site.CompleteAsync(run);
    }

    private static async Task<string> GetStateAsync(GrantScenario site, long run) =>
        (await site.Approver.WaitForStateAsync(run, "waiting_for_approval", "executing")).GetProperty("state").ToString();
}
