using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Approvals;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;

namespace Cavra.Actors.ApiHost.Tests.OnCall;

[Trait("Tier", "Slow")]
public sealed class OnCallReadTests : IAsyncLifetime
{
    private const string Policy = "preset: team\nsettings: {read_grants: offer, read_grant_scope: ticket, on_call_reads: granted}\n";

    private readonly string _schedules = Path.GetTempFileName();
    private TestApiServer _host = null!;

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(
            _schedules, """[{"name": "ops", "tenant": "acme", "rotation": ["paula"], "start": "2020-01-01T09:00", "days": 7, "zone": "UTC"}]""");
        _host = await TestApiServer.StartAsync(new() { ["ON_CALL:SCHEDULES"] = _schedules });
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        File.Delete(_schedules);
    }

    [Fact]
    public async Task PrivilegedRead_NeedsNoApproval_OnlyOnCallAndUnderTheSetting()
    {
        await using var site = await GrantScenario.CreateAsync(new TestTenant(_host, "acme"));
        await TwoTeams.Wait.UntilAsync(async () => (await site.Approver.GetAsync("/api/v1/on-call")).Text.Contains("paula", StringComparison.Ordinal));
        await site.ShouldAskAsync(await site.StartAsync());
        await site.Teams.Tenant.AcceptPolicyAsync(Policy);

        var run = await site.StartAsync();
        await site.CompleteAsync(run);

        (await site.Approver.GetAsync($"/api/v1/executions/{run}/events")).Text.ShouldMention("auto.on-call ... paula ... ops");
        (await site.Teams.Tenant.Viewer.GetAsync($"/api/v1/executions/{run}")).Status.ShouldBe(404);
        await site.ShouldAskAsync(await site.StartAsync(client: site.Teams.Outsider));
        await site.ShouldAskAsync(await site.StartAsync("sudo cat /etc/shadow"));
        await site.Approver.WaitForStateAsync(await site.StartAsync("sed -i s/a/b/ /etc/shop.conf"), "waiting_for_approval");
        var agent = await site.Teams.Tenant.CreateAccountClientAsync("helper", "agent", ("owner", "paula"));
        await site.ShouldAskAsync(await site.StartAsync(client: agent));
    }
}
