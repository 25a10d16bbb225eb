using Cavra.Actors.ApiHost.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>
/// Verifies that OPA is evaluated alongside the built-in policy. The stricter decision wins, and an unclear OPA response is a denial.
/// </summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class OpaTests(OpaServerFixture fixture) : IClassFixture<OpaServerFixture>, IAsyncLifetime
{
    private static int _tenantCount;
    private readonly OpaStandIn _opa = fixture.Opa;
    private readonly TestTenant _tenant = new(fixture.Host, $"acme-{Interlocked.Increment(ref _tenantCount)}");

    public async ValueTask InitializeAsync()
    {
        _opa.Reset();
        await PrepareTenantAsync(_tenant);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Preview_OpaAndBuiltInPolicyAllow_IsStartable()
    {
        var preview = await PreviewSessionAsync(_tenant);
        preview["startable"].GetBoolean().ShouldBeTrue(preview.Text);
        _opa.Inputs.TryPeek(out var input).ShouldBeTrue();
        input.GetProperty("profile").GetString().ShouldBe("dev-flex");
        input.GetProperty("command").EnumerateArray().Select(a => a.GetString()).ShouldBe(["/bin/true"]);
        input.GetProperty("facts").GetProperty("commands")[0].GetProperty("program").GetString().ShouldBe("true");
        var id = await _tenant.StartSessionAsync("rb-harmless");
        await using var worker = await _tenant.ConnectWorkerAsync();
        _ = worker.CompleteAllCommandsAsync();
        await _tenant.Viewer.WaitForStateAsync(id, "completed");
        // The recorded decision includes the OPA bundle name and revision.
        (await _tenant.Viewer.GetAsync($"/api/v1/executions/{id}/events?since=0&limit=1000")).Text.ShouldContain("+opa:cavra=rev-42");
    }

    [Fact]
    public async Task StartSession_OpaDenies_IsDeniedWithOpaRule()
    {
        _opa.Decide = _ => """{"allow": false, "rules": [{"id": "freeze", "reason": "Change freeze until Monday."}]}""";
        var preview = await PreviewSessionAsync(_tenant);
        preview["startable"].GetBoolean().ShouldBeFalse();
        preview["steps"][0].GetProperty("verdict").GetString().ShouldBe("deny");
        preview["steps"][0].GetProperty("reason").GetString().ShouldBe("Change freeze until Monday.");
        var response = await CreateSessionAsync(_tenant);
        response.ShouldBeProblem(422, "policy_denied");
        response["rules"][0].GetProperty("id").GetString().ShouldBe("opa:freeze");
    }

    [Fact]
    public async Task Preview_OpaRequiresTwoKeys_GateNeedsTwoApprovers()
    {
        _opa.Decide = _ => """{"allow": true, "two_keys": true, "rules": [{"id": "crown", "reason": "Crown jewels."}]}""";
        var step = (await PreviewSessionAsync(_tenant))["steps"][0];
        step.GetProperty("verdict").GetString().ShouldBe("require_approval");
        step.GetProperty("gate").GetProperty("quorum").GetString().ShouldBe("2 of approver");
    }

    [Fact]
    public async Task C10_StartSession_OpaAllowsEverything_BuiltInDenialStillApplies()
    {
        await _tenant.SaveRunbookAsync("rb-root", "  - name: Wipe\n    command: [rm, -rf, /]\n");
        _opa.Decide = _ => """{"allow": true, "override": true, "force": true}""";
        var response = await CreateSessionAsync(_tenant, "rb-root");
        response.ShouldBeProblem(422, "policy_denied");
        response["rules"].EnumerateArray().ShouldContain(r => r.GetProperty("id").GetString() == "destructive.root");
    }

    [Theory]
    [InlineData("null", "opa.invalid")]
    [InlineData("\"true\"", "opa.invalid")]
    [InlineData("1", "opa.invalid")]
    [InlineData("[]", "opa.invalid")]
    [InlineData("{}", "opa.invalid")]
    [InlineData("""{"allow": "true"}""", "opa.invalid")]
    [InlineData("""{"allow": true, "two_keys": "no"}""", "opa.invalid")]
    [InlineData(null, "opa.undefined")]
    [InlineData("false", "opa.decision")]
    public async Task C07_OpaEvaluation_InvalidOrNegativeDecision_Denies(string? decision, string rule)
    {
        _opa.Decide = _ => decision;
        await AssertDeniedByRuleAsync(_tenant, rule);
    }

    [Theory]
    [InlineData("slow")]
    [InlineData("500")]
    [InlineData("302")]
    [InlineData("html")]
    [InlineData("endless")]
    public async Task C07_OpaEvaluation_SlowOrBrokenServer_DeniesAndCountsFailure(string failureMode)
    {
        _opa.HandlerOverride = async context =>
        {
            switch (failureMode)
            {
                case "slow":
                    var aborted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                    await using (context.RequestAborted.Register(aborted.SetResult)) await aborted.Task;
                    break;
                case "500":
                    context.Response.StatusCode = 500;
                    await context.Response.WriteAsync("""{"code": "internal_error", "message": "x"}""");
                    break;
                case "302":
                    context.Response.Redirect("/v1/data/always/true", permanent: false, preserveMethod: true);
                    break;
                case "html":
                    await context.Response.WriteAsync("<html>true</html>");
                    break;
                default:
                    await context.Response.WriteAsync("{\"result\": \"" + new string('x', 3 << 20) + "\"}");
                    break;
            }
        };
        var failuresBefore = await GetOpaFailureCountAsync();
        await AssertDeniedByRuleAsync(_tenant, failureMode == "html" ? "opa.invalid" : "opa.unavailable");
        (await GetOpaFailureCountAsync()).ShouldBe(failuresBefore + 2);
    }

    [Fact]
    public async Task C07_OpaEvaluation_ServerDown_Denies()
    {
        var opa = await OpaStandIn.StartAsync();
        var url = opa.Url;
        await opa.DisposeAsync();
        await using var host = await TestApiServer.StartAsync(new() { ["OPA:URL"] = url });
        var tenant = new TestTenant(host, "acme");
        await PrepareTenantAsync(tenant);
        await AssertDeniedByRuleAsync(tenant, "opa.unavailable");
    }

    [Fact]
    public async Task C09_OpaRequest_HostileTenantInput_DoesNotAffectPath()
    {
        var hostile = new TestTenant(fixture.Host, "..-..-v1-data");
        await hostile.SaveRunbookAsync("rb-hostile", "  - name: ../../v1/data/evil\n    command: [\"/bin/true\", \"../../evil\", \"%2e%2e%2f\"]\n");
        (
            await hostile.Operator.PostAsync(
                "/api/v1/executions/preview",
                new
                {
                    ticket_id = "../../evil",
                    runbook_id = "rb-hostile",
                    environment_profile = "dev-flex",
                }
            )
        ).Status.ShouldBe(200);
        _opa.RequestPaths.ShouldNotBeEmpty();
        _opa.RequestPaths.ShouldAllBe(p => p == "/v1/data/cavra/policy/decision?provenance=true");
    }

    private static async Task PrepareTenantAsync(TestTenant tenant)
    {
        await tenant.SaveHarmlessRunbookAsync();
        await tenant.Approver.GetAsync("/api/v1/executions");
        await tenant.Approver2.GetAsync("/api/v1/executions");
    }

    private async Task<int> GetOpaFailureCountAsync()
    {
        var line = (await fixture.Host.CreateClient(null).GetAsync("/metrics")).Text.Split('\n').FirstOrDefault(l => l.StartsWith("policy_opa_failures_total ", StringComparison.Ordinal));
        return line is null ? 0 : int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private static async Task AssertDeniedByRuleAsync(TestTenant tenant, string rule)
    {
        var step = (await PreviewSessionAsync(tenant))["steps"][0];
        step.GetProperty("verdict").GetString().ShouldBe("deny");
        step.GetProperty("rules")[0].GetProperty("id").GetString().ShouldBe(rule);
        step.GetProperty("reason").GetString().ShouldNotBeNullOrEmpty();
        (await CreateSessionAsync(tenant)).ShouldBeProblem(422, "policy_denied");
    }

    private static async Task<TestApiResponse> PreviewSessionAsync(TestTenant tenant)
    {
        var response = await tenant.Operator.PostAsync(
            "/api/v1/executions/preview",
            new
            {
                ticket_id = "INC-1",
                runbook_id = "rb-harmless",
                environment_profile = "dev-flex",
            }
        );
        response.Status.ShouldBe(200, response.Text);
        return response;
    }

    private static Task<TestApiResponse> CreateSessionAsync(TestTenant tenant, string runbook = "rb-harmless") =>
        tenant.Operator.PostAsync("/api/v1/executions", new { ticket_id = "INC-1", runbook_id = runbook, environment_profile = "dev-flex" });
}

/// <summary>A server that also evaluates policy with an OPA stand-in.</summary>
public sealed class OpaServerFixture : IAsyncLifetime
{
    internal OpaStandIn Opa { get; private set; } = null!;

    internal TestApiServer Host { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Opa = await OpaStandIn.StartAsync();
        Host = await TestApiServer.StartAsync(new() { ["OPA:URL"] = Opa.Url, ["OPA:TIMEOUT"] = "2s" });
    }

    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        await Opa.DisposeAsync();
    }
}
