using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>Tests that admins manage hooks and that anyone who can read runs can read them. See docs/guides/webhooks.md.</summary>
[Collection(ApiCollection.Name)]
public sealed class HookRouteTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/hooks";

    [Fact]
    public async Task SavedHook_KeepsItsAddressAndSecret_UntilTheSecretIsReplaced()
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook());

        var changed = await tenant.Admin.Put($"{Path}/alertmanager", Body(ticket: "INC-2"));

        (changed.Status, changed["secret"].ValueKind).ShouldBe((200, JsonValueKind.Null));
        changed["hook"].GetProperty("path").GetString().ShouldBe(hook.Path);
        (await hook.Deliver(HookSource.Alerts("firing", "a1")))["alerts"][0].GetProperty("ticket_id").GetString().ShouldBe("INC-2");
        var shown = await tenant.Viewer.Get($"{Path}/alertmanager");
        (shown["version"].GetInt32(), shown["owner"].GetString()).ShouldBe((2, "ada"));
        shown.Text.ShouldNotContain(hook.Secret);

        var replaced = await tenant.Admin.Post($"{Path}/alertmanager/secret", new { });

        (await hook.Deliver("""{"alerts": []}""")).ShouldBeProblem(401, "unauthorized");
        hook.Secret = replaced["secret"].GetString()!;
        (await hook.Deliver("""{"alerts": []}""")).Status.ShouldBe(202);
        (await tenant.Admin.Delete($"{Path}/alertmanager")).Status.ShouldBe(200);
        (await hook.Deliver("""{"alerts": []}""")).ShouldBeProblem(404, "not_found");
        var actions = (await tenant.Auditor.Get("/api/v1/audit"))["items"].EnumerateArray().Select(a => a.GetProperty("action").GetString());
        actions.Where(a => a!.StartsWith("hook.", StringComparison.Ordinal)).ShouldBe(["hook.remove", "hook.secret", "hook.put", "hook.put"]);
    }

    [Fact]
    public async Task PlainSecret_StandsNowhereInTheDatabase()
    {
        var tenant = fixture.NewTenant();
        var (hashed, signing) = (await HookSource.Add(tenant, "rb-none"), await HookSource.Add(tenant, "rb-none", "generic"));

        var rows = await fixture.Host.Read(
            $"SELECT string_agg(h::text || encode(secret, 'escape'), ' ') FROM hooks h WHERE tenant_id = '{tenant.Name}'");

        rows.ShouldContain("alertmanager");
        foreach (var secret in new[] { hashed.Secret, signing.Secret })
        {
            rows.ShouldNotContain(secret);
            rows.ShouldNotContain(Convert.ToHexStringLower(System.Text.Encoding.UTF8.GetBytes(secret)));
        }
    }

    [Fact]
    public async Task OtherTenantsHook_IsNotThere()
    {
        var (mine, theirs) = (fixture.NewTenant(), fixture.NewTenant());
        await HookSource.Add(mine, "rb-none");

        (await theirs.Viewer.Get(Path))["items"].GetArrayLength().ShouldBe(0);
        (await theirs.Viewer.Get($"{Path}/alertmanager/deliveries")).ShouldBeProblem(404, "not_found");
        (await theirs.Admin.Delete($"{Path}/alertmanager")).ShouldBeProblem(404, "not_found");
        (await theirs.Admin.Post($"{Path}/alertmanager/secret", new { })).ShouldBeProblem(404, "not_found");
    }

    [Theory]
    [InlineData("kind", "\"moon\"", "kind")]
    [InlineData("kind", "\"grafana\"", "kind")]
    [InlineData("rules", "[]", "rules")]
    [InlineData("rules", "[7]", "rules[0]")]
    [InlineData("rules", """[{"name": "r"}]""", "rules[0].ticket")]
    [InlineData("rules", """[{"name": "r", "ticket": "x", "tickets": "y"}]""", "rules[0].tickets")]
    [InlineData("rules", """[{"name": "r", "ticket": "x", "when": [{"pointer": "/a", "equal": "b"}]}]""", "rules[0].when[0].equal")]
    [InlineData("rules", """[{"name": "r", "ticket": "{{host}}"}]""", "rules[0].ticket")]
    [InlineData("starts_per_minute", "61", "starts_per_minute")]
    [InlineData("live_runs", "0", "live_runs")]
    [InlineData("secret", "\"short\"", "secret")]
    [InlineData("secret", "\"long enough, but of no use here\"", "secret")]
    [InlineData("unknown", "1", "unknown")]
    public async Task WrongField_IsNamed_AndNothingIsChanged(string field, string value, string named)
    {
        var tenant = fixture.NewTenant();
        await HookSource.Add(tenant, "rb-none");
        var body = JsonSerializer.SerializeToNode(Body())!.AsObject();
        body[field] = System.Text.Json.Nodes.JsonNode.Parse(value);

        (await tenant.Admin.Put($"{Path}/alertmanager", body)).ShouldName(named);

        (await tenant.Viewer.Get($"{Path}/alertmanager"))["version"].GetInt32().ShouldBe(1);
    }

    [Fact]
    public async Task RuleForARunbookOfSeveralEnvironments_MustNameOne()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-both", "  - name: Look\n    command: [\"/bin/true\"]\n", "environments: [dev, staging]\n");
        object Rule(string? profile) => new
        {
            kind = "alertmanager",
            rules = new[] { new { name = "all", ticket = "INC-{{/fingerprint}}", runbook = "rb-both", environment_profile = profile } },
        };

        (await tenant.Admin.Put($"{Path}/alertmanager", Rule(null))).ShouldName("rules[0].environment_profile");
        (await tenant.Admin.Put($"{Path}/alertmanager", Rule("dev-flex"))).Status.ShouldBe(201);
    }

    [Fact]
    public async Task ChangeOfAnotherVersion_IsRefused()
    {
        var tenant = fixture.NewTenant();
        (await tenant.Admin.Put($"{Path}/a", Body(version: 1))).ShouldBeProblem(412, "version_conflict");
        (await tenant.Admin.Put($"{Path}/a", Body(version: 0))).Status.ShouldBe(201);
        (await tenant.Admin.Put($"{Path}/a", Body(version: 0))).ShouldBeProblem(412, "version_conflict");
        (await tenant.Admin.Put($"{Path}/-a", Body())).ShouldName("name");
    }

    [Fact]
    public async Task TriedDelivery_SaysWhatItWouldDo_AndStartsNothing()
    {
        var tenant = fixture.NewTenant();
        await tenant.Approver.Get("/api/v1/executions");
        var hook = await HookSource.Add(tenant, await tenant.GatedRunbook());

        var trial = await tenant.Viewer.PostRaw($"{Path}/alertmanager/test", HookSource.Alerts("firing", "a1", "a2"));

        trial.Status.ShouldBe(200, trial.Text);
        trial["count"].GetInt32().ShouldBe(2);
        var alert = trial["alerts"][0];
        alert.GetProperty("outcome").GetString().ShouldBe("started");
        alert.GetProperty("runbook_id").GetString().ShouldBe("rb-gated");
        alert.GetProperty("approvals").GetInt32().ShouldBe(1);
        (await hook.Deliveries()).ShouldBeEmpty();
        (await tenant.Viewer.Get("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(0);
        (await tenant.Viewer.PostRaw($"{Path}/alertmanager/test", "{}")).ShouldBeProblem(400, "malformed_body");
        await tenant.Admin.Put($"{Path}/alertmanager", Body());
        var refused = (await tenant.Viewer.PostRaw($"{Path}/alertmanager/test", HookSource.Alerts("firing", "a1")))["alerts"][0];
        refused.GetProperty("code").GetString().ShouldBe("runbook_not_found");
    }

    private static object Body(string ticket = "INC-1", int? version = null) =>
        new { kind = "alertmanager", rules = new[] { new { name = "all", ticket, runbook = "rb-none" } }, version };
}
