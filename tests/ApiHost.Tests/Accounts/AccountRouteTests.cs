using Cavra.Actors.ApiHost.Tests.Support;
using static Cavra.Actors.ApiHost.Tests.Accounts.ServiceAccounts;

namespace Cavra.Actors.ApiHost.Tests.Accounts;

/// <summary>Tests that admins manage accounts and that anyone who can read runs can read them. See docs/guides/service-accounts.md.</summary>
[Collection(ApiCollection.Name)]
public sealed class AccountRouteTests(ApiFixture fixture)
{
    [Fact]
    public async Task StoredAccount_IsShownWithItsDefaults_AndAudited()
    {
        var tenant = fixture.NewTenant();

        var stored = await tenant.Admin.Put(
            $"{Root}/triage",
            new
            {
                kind = "agent",
                runbooks = new[] { "rb-disk-*" },
                environments = new[] { "dev" },
            }
        );

        stored.Status.ShouldBe(201, stored.Text);
        var account = await tenant.Viewer.Get($"{Root}/triage");
        (account["owner"].GetString(), account["starts_per_day"].GetInt32(), account["enabled"].GetBoolean()).ShouldBe(("ada", 50, true));
        account["roles"][0].GetString().ShouldBe("operator");
        (await tenant.Admin.Put($"{Root}/triage", new { kind = "agent", owner = "olga", version = 0 })).ShouldBeProblem(412, "version_conflict");
        (await tenant.Admin.Put($"{Root}/triage", new { kind = "agent", owner = "olga", version = 1 })).Status.ShouldBe(200);
        (await tenant.Viewer.Get($"{Root}/triage"))["created_by"].GetString().ShouldBe("ada");
        (await tenant.Audited("account.put")).Select(r => (r.Actor, r.Object)).ShouldBe([("ada", "account:triage"), ("ada", "account:triage")]);
        (await tenant.Viewer.Get(Root))["items"].GetArrayLength().ShouldBe(1);
        (await tenant.Admin.Delete($"{Root}/triage")).Status.ShouldBe(200);
        (await tenant.Viewer.Get($"{Root}/triage")).ShouldBeProblem(404, "not_found");
    }

    [Theory]
    [InlineData("kind", "robot")]
    [InlineData("roles", new[] { "approver" })]
    [InlineData("roles", new[] { "operator", "admin" })]
    [InlineData("roles", new string[0])]
    [InlineData("runbooks", new[] { "rb-*-disk" })]
    [InlineData("environments", new[] { "moon" })]
    [InlineData("owner", "account:other")]
    [InlineData("owner", "System")]
    [InlineData("expires_at", "2001-01-01T00:00:00Z")]
    [InlineData("expires_at", "tomorrow")]
    [InlineData("starts_per_day", 0)]
    [InlineData("version", -1)]
    [InlineData("tokens", "x")]
    public async Task WrongField_IsNamed_AndNothingIsStored(string field, object value)
    {
        var tenant = fixture.NewTenant();
        var body = new Dictionary<string, object> { ["kind"] = "account", [field] = value };

        (await tenant.Admin.Put($"{Root}/ci", body)).ShouldName(field);

        (await tenant.Admin.Get(Root))["items"].GetArrayLength().ShouldBe(0);
    }

    [Theory]
    [InlineData("agents")]
    [InlineData("CI")]
    [InlineData("a%20b")]
    [InlineData("account:ci")]
    public async Task WrongName_IsRefused(string name) =>
        (await fixture.NewTenant().Admin.Put($"{Root}/{name}", new { kind = "account" })).ShouldName("name");

    [Fact]
    public async Task OtherTenantsAccount_IsNotThere()
    {
        var (mine, theirs) = (fixture.NewTenant(), fixture.NewTenant());
        await mine.Account("ci");

        (await theirs.Admin.Get($"{Root}/ci")).ShouldBeProblem(404, "not_found");
        (await theirs.Admin.Post($"{Root}/ci/tokens", null)).ShouldBeProblem(404, "not_found");
        (await theirs.Admin.Delete($"{Root}/ci")).ShouldBeProblem(404, "not_found");
        (await mine.Viewer.Get($"{Root}/ci")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task DisabledAccount_IsRefusedWithTheReason_UntilItIsEnabled()
    {
        var tenant = fixture.NewTenant();
        var account = await tenant.Account("ci");
        (await tenant.Admin.Post($"{Root}/ci/disable", new { })).ShouldName("reason");

        (await tenant.Admin.Post($"{Root}/ci/disable", new { reason = "seen in a log" }))["enabled"].GetBoolean().ShouldBeFalse();

        (await account.Get("/api/v1/executions")).ShouldBeProblem(403, "account_disabled")["detail"].GetString()!.ShouldContain("seen in a log");
        (await tenant.Audited("http.refused")).ShouldContain(("account:ci", "GET /api/v1/executions", "account_disabled", null));
        await tenant.Admin.Post($"{Root}/ci/enable", null);
        (await account.Get("/api/v1/executions")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task StoppedAgents_AreRefused_WhileTheirRunsStayVisibleAndProgramsGoOn()
    {
        var tenant = fixture.NewTenant();
        var gated = await tenant.GatedRunbook();
        await using var worker = await tenant.Worker();
        await tenant.Approver.Get("/api/v1/executions");
        var (agent, program) = (await tenant.Account("triage", "agent"), await tenant.Account("ci"));
        var run = await agent.Start(gated);
        run.Status.ShouldBe(201, run.Text);
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(run["session_id"].GetInt64(), "approval.notified");

        (await tenant.Operator.Post($"{Root}/agents/stop", new { reason = "r" })).ShouldBeProblem(403, "forbidden");
        (await tenant.Admin.Post($"{Root}/agents/stop", new { reason = "a loop" }))["stopped"].GetBoolean().ShouldBeTrue();

        (await agent.Get("/api/v1/me")).ShouldBeProblem(403, "agents_stopped")["detail"].GetString()!.ShouldContain("a loop");
        (await program.Get("/api/v1/me")).Status.ShouldBe(200);
        (await tenant.Viewer.Get($"{Root}/agents"))["by"].GetString().ShouldBe("ada");
        (await tenant.Approver.Get("/api/v1/approvals"))["items"].GetArrayLength().ShouldBe(1);
        (await tenant.Admin.Post($"{Root}/agents/resume", null))["stopped"].GetBoolean().ShouldBeFalse();
        (await agent.Get("/api/v1/me")).Status.ShouldBe(200);
        (await tenant.Audited("account.agents.stop")).Single().Detail.ShouldBe("a loop");
    }

    [Fact]
    public async Task Me_SaysWhoAsks_AndWhatAnAccountMayDo()
    {
        var tenant = fixture.NewTenant();

        var person = await tenant.Operator.Get("/api/v1/me");
        var agent = await (await tenant.Account("triage", "agent", ("runbooks", new[] { "rb-a" }))).Get("/api/v1/me");

        (person["subject"].GetString(), person["source"].GetString()).ShouldBe(("otto", "person"));
        (agent["subject"].GetString(), agent["source"].GetString(), agent["owner"].GetString()).ShouldBe(("account:triage", "agent", "olga"));
        agent["account"].GetProperty("runbooks")[0].GetString().ShouldBe("rb-a");
    }
}
