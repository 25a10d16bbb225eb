using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>Tests that admins manage hooks and that anyone who can read runs can read them. See docs/guides/webhooks.md.</summary>
[Collection(ApiCollection.Name)]
public sealed class HookEndpointsTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/hooks";

    [Fact]
    public async Task PutHook_ExistingHook_KeepsUrlAndSecretUntilSecretIsReplaced()
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync());

        var changed = await tenant.Admin.PutAsync($"{BasePath}/alertmanager", CreateHookBody(ticket: "INC-2"));

        (changed.Status, changed["secret"].ValueKind).ShouldBe((200, JsonValueKind.Null));
        changed["hook"].GetProperty("path").GetString().ShouldBe(hook.Path);
        (await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1")))["alerts"][0].GetProperty("ticket_id").GetString().ShouldBe("INC-2");
        var stored = await tenant.Viewer.GetAsync($"{BasePath}/alertmanager");
        (stored["version"].GetInt32(), stored["owner"].GetString()).ShouldBe((2, "ada"));
        stored.Text.ShouldNotContain(hook.Secret);

        var replaced = await tenant.Admin.PostAsync($"{BasePath}/alertmanager/secret", new { });

        (await hook.DeliverWithBearerTokenAsync("""{"alerts": []}""")).ShouldBeProblem(401, "unauthorized");
        hook.Secret = replaced["secret"].GetString()!;
        (await hook.DeliverWithBearerTokenAsync("""{"alerts": []}""")).Status.ShouldBe(202);
        (await tenant.Admin.DeleteAsync($"{BasePath}/alertmanager")).Status.ShouldBe(200);
        (await hook.DeliverWithBearerTokenAsync("""{"alerts": []}""")).ShouldBeProblem(404, "not_found");
        var actions = (await tenant.Auditor.GetAsync("/api/v1/audit"))["items"].EnumerateArray().Select(a => a.GetProperty("action").GetString());
        actions.Where(a => a!.StartsWith("hook.", StringComparison.Ordinal)).ShouldBe(["hook.remove", "hook.secret", "hook.put", "hook.put"]);
    }

    [Fact]
    public async Task PutHook_NewHook_DoesNotStorePlaintextSecret()
    {
        var tenant = fixture.CreateTenant();
        var (hashed, signing) = (await HookTestSender.CreateHookAsync(tenant, "rb-none"), await HookTestSender.CreateHookAsync(tenant, "rb-none", "generic"));

        var rows = await fixture.Host.QueryScalarAsync(
            $"SELECT string_agg(h::text || encode(secret, 'escape'), ' ') FROM hooks h WHERE tenant_id = '{tenant.Name}'");

        rows.ShouldContain("alertmanager");
        foreach (var secret in new[] { hashed.Secret, signing.Secret })
        {
            rows.ShouldNotContain(secret);
            rows.ShouldNotContain(Convert.ToHexStringLower(System.Text.Encoding.UTF8.GetBytes(secret)));
        }
    }

    [Fact]
    public async Task HookEndpoints_HookOfOtherTenant_Return404()
    {
        var (mine, theirs) = (fixture.CreateTenant(), fixture.CreateTenant());
        await HookTestSender.CreateHookAsync(mine, "rb-none");

        (await theirs.Viewer.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(0);
        (await theirs.Viewer.GetAsync($"{BasePath}/alertmanager/deliveries")).ShouldBeProblem(404, "not_found");
        (await theirs.Admin.DeleteAsync($"{BasePath}/alertmanager")).ShouldBeProblem(404, "not_found");
        (await theirs.Admin.PostAsync($"{BasePath}/alertmanager/secret", new { })).ShouldBeProblem(404, "not_found");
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
    public async Task PutHook_InvalidField_Returns400AndChangesNothing(string field, string value, string expectedField)
    {
        var tenant = fixture.CreateTenant();
        await HookTestSender.CreateHookAsync(tenant, "rb-none");
        var body = JsonSerializer.SerializeToNode(CreateHookBody())!.AsObject();
        body[field] = System.Text.Json.Nodes.JsonNode.Parse(value);

        (await tenant.Admin.PutAsync($"{BasePath}/alertmanager", body)).ShouldHaveFieldError(expectedField);

        (await tenant.Viewer.GetAsync($"{BasePath}/alertmanager"))["version"].GetInt32().ShouldBe(1);
    }

    [Fact]
    public async Task PutHook_RuleForMultiEnvironmentRunbook_RequiresProfile()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-both", "  - name: Look\n    command: [\"/bin/true\"]\n", "environments: [dev, staging]\n");
        object CreateBodyWithProfile(string? profile) => new
        {
            kind = "alertmanager",
            rules = new[] { new { name = "all", ticket = "INC-{{/fingerprint}}", runbook = "rb-both", environment_profile = profile } },
        };

        (await tenant.Admin.PutAsync($"{BasePath}/alertmanager", CreateBodyWithProfile(null))).ShouldHaveFieldError("rules[0].environment_profile");
        (await tenant.Admin.PutAsync($"{BasePath}/alertmanager", CreateBodyWithProfile("dev-flex"))).Status.ShouldBe(201);
    }

    [Fact]
    public async Task PutHook_VersionMismatch_Returns412()
    {
        var tenant = fixture.CreateTenant();
        (await tenant.Admin.PutAsync($"{BasePath}/a", CreateHookBody(version: 1))).ShouldBeProblem(412, "version_conflict");
        (await tenant.Admin.PutAsync($"{BasePath}/a", CreateHookBody(version: 0))).Status.ShouldBe(201);
        (await tenant.Admin.PutAsync($"{BasePath}/a", CreateHookBody(version: 0))).ShouldBeProblem(412, "version_conflict");
        (await tenant.Admin.PutAsync($"{BasePath}/-a", CreateHookBody())).ShouldHaveFieldError("name");
    }

    [Fact]
    public async Task TestHook_SampleDelivery_ReportsOutcomesWithoutStartingSessions()
    {
        var tenant = fixture.CreateTenant();
        await tenant.Approver.GetAsync("/api/v1/executions");
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveGatedRunbookAsync());

        var trial = await tenant.Viewer.PostRawAsync($"{BasePath}/alertmanager/test", HookTestSender.BuildAlertmanagerPayload("firing", "a1", "a2"));

        trial.Status.ShouldBe(200, trial.Text);
        trial["count"].GetInt32().ShouldBe(2);
        var alert = trial["alerts"][0];
        alert.GetProperty("outcome").GetString().ShouldBe("started");
        alert.GetProperty("runbook_id").GetString().ShouldBe("rb-gated");
        alert.GetProperty("approvals").GetInt32().ShouldBe(1);
        (await hook.ListDeliveriesAsync()).ShouldBeEmpty();
        (await tenant.Viewer.GetAsync("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(0);
        (await tenant.Viewer.PostRawAsync($"{BasePath}/alertmanager/test", "{}")).ShouldBeProblem(400, "malformed_body");
        await tenant.Admin.PutAsync($"{BasePath}/alertmanager", CreateHookBody());
        var refused = (await tenant.Viewer.PostRawAsync($"{BasePath}/alertmanager/test", HookTestSender.BuildAlertmanagerPayload("firing", "a1")))["alerts"][0];
        refused.GetProperty("code").GetString().ShouldBe("runbook_not_found");
    }

    private static object CreateHookBody(string ticket = "INC-1", int? version = null) =>
        new { kind = "alertmanager", rules = new[] { new { name = "all", ticket, runbook = "rb-none" } }, version };
}
