using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using static Cavra.Actors.ApiHost.Tests.Accounts.ServiceAccountTestExtensions;

namespace Cavra.Actors.ApiHost.Tests.Accounts;

/// <summary>Tests the token that an auditor creates for scripts.</summary>
[Collection(ApiCollection.Name)]
public sealed class AuditTokenTests(ApiFixture fixture)
{
    private const string TokenPath = "/api/v1/audit/token";
    private const string LogPath = "/api/v1/audit";

    [Fact]
    public async Task Token_OnlyReads_AndIsReplacedByTheNext()
    {
        var tenant = fixture.CreateTenant();
        var first = await IssueAsync(tenant.Auditor);

        (await first.GetAsync(LogPath)).Text.ShouldContain("account.token.create");
        (await first.GetAsync("/api/v1/evidence/controls?since=2020-01-01T00:00:00Z")).Status.ShouldBe(200);
        (await first.PostAsync("/api/v1/break-glass/1/review", new { notes = "fine" })).ShouldBeProblem(403, "account_scope");
        (await first.PostAsync(TokenPath, null)).ShouldBeProblem(403, "account_scope");

        var second = await IssueAsync(tenant.Auditor);
        ((await first.GetAsync(LogPath)).Status, (await second.GetAsync(LogPath)).Status).ShouldBe((401, 200));
        (await tenant.Auditor.DeleteAsync(TokenPath)).Status.ShouldBe(200);
        (await second.GetAsync(LogPath)).Status.ShouldBe(401);
    }

    [Fact]
    public async Task Admin_CanDisableTheAccount_ButGetsNoToken()
    {
        var tenant = fixture.CreateTenant();
        var issued = await tenant.Auditor.PostAsync(TokenPath, null);
        var path = $"{AccountsPath}/{issued["account"].GetProperty("name")}";

        (await tenant.Admin.PostAsync(path + "/tokens", null)).ShouldBeProblem(403, "forbidden");
        (await tenant.Admin.PostAsync($"{path}/tokens/{issued["id"]}/rotate", null)).ShouldBeProblem(403, "forbidden");
        (await tenant.Admin.PutAsync(path, new { kind = "account" })).ShouldBeProblem(403, "forbidden");
        (await tenant.Admin.PostAsync(path + "/disable", new { reason = "leaked" })).Status.ShouldBe(200);
        (await tenant.Auditor.PostAsync(TokenPath, null)).ShouldBeProblem(403, "account_disabled");
    }

    [Fact]
    public async Task Token_OwnerLosesTheRole_IsRejected()
    {
        var tenant = fixture.CreateTenant();
        var script = await IssueAsync(tenant.CreateClient("aud", "auditor"));
        (await script.GetAsync(LogPath)).Status.ShouldBe(200);

        await tenant.CreateClient("aud", "viewer").GetAsync("/api/v1/me");

        await new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(100)).UntilAsync(
            async () => (await script.GetAsync(LogPath)).Status == 401);
    }

    private async Task<TestApiClient> IssueAsync(TestApiClient auditor)
    {
        var issued = await auditor.PostAsync(TokenPath, null);
        issued.Status.ShouldBe(201, issued.Text);
        return fixture.Host.CreateClient(issued["secret"].GetString());
    }
}
