using Cavra.Actors.ApiHost.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>
/// Verifies that OPA is evaluated alongside the built-in policy. The stricter decision wins, and an unclear OPA response is a denial.
/// </summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class OpaTests(OpaHost given) : IClassFixture<OpaHost>, IAsyncLifetime
{
    private static int tenants;
    private readonly OpaStandIn _opa = given.Opa;
    private readonly Tenant _tenant = new(given.Host, $"acme-{Interlocked.Increment(ref tenants)}");

    public async ValueTask InitializeAsync()
    {
        _opa.Forget();
        await MakeReady(_tenant);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task BothAllow_TheSheetIsStartable_AndOpaWasToldWhatWouldRun()
    {
        var sheet = await Preview(_tenant);
        sheet["startable"].GetBoolean().ShouldBeTrue(sheet.Text);
        _opa.Inputs.TryPeek(out var input).ShouldBeTrue();
        input.GetProperty("profile").GetString().ShouldBe("dev-flex");
        input.GetProperty("command").EnumerateArray().Select(a => a.GetString()).ShouldBe(["/bin/true"]);
        input.GetProperty("facts").GetProperty("commands")[0].GetProperty("program").GetString().ShouldBe("true");
        var id = await _tenant.Start("rb-harmless");
        await using var worker = await _tenant.Worker();
        _ = worker.RunAll();
        await _tenant.Viewer.Until(id, "completed");
        // The recorded decision includes the OPA bundle name and revision.
        (await _tenant.Viewer.Get($"/api/v1/executions/{id}/events?since=0&limit=1000")).Text.ShouldContain("+opa:cavra=rev-42");
    }

    [Fact]
    public async Task OpaDenies_PreviewSaysWhy_AndNothingStarts()
    {
        _opa.Decide = _ => """{"allow": false, "rules": [{"id": "freeze", "reason": "Change freeze until Monday."}]}""";
        var sheet = await Preview(_tenant);
        sheet["startable"].GetBoolean().ShouldBeFalse();
        sheet["steps"][0].GetProperty("verdict").GetString().ShouldBe("deny");
        sheet["steps"][0].GetProperty("reason").GetString().ShouldBe("Change freeze until Monday.");
        var answer = await Create(_tenant);
        answer.ShouldBeProblem(422, "policy_denied");
        answer["rules"][0].GetProperty("id").GetString().ShouldBe("opa:freeze");
    }

    [Fact]
    public async Task OpaWantsTwoKeys_TheGateNeedsTwo()
    {
        _opa.Decide = _ => """{"allow": true, "two_keys": true, "rules": [{"id": "crown", "reason": "Crown jewels."}]}""";
        var step = (await Preview(_tenant))["steps"][0];
        step.GetProperty("verdict").GetString().ShouldBe("require_approval");
        step.GetProperty("gate").GetProperty("quorum").GetString().ShouldBe("2 of approver");
    }

    [Fact]
    public async Task C10_OpaThatAllowsEverything_BeatsNoBuiltInDenial()
    {
        await _tenant.Runbook("rb-root", "  - name: Wipe\n    command: [rm, -rf, /]\n");
        _opa.Decide = _ => """{"allow": true, "override": true, "force": true}""";
        var answer = await Create(_tenant, "rb-root");
        answer.ShouldBeProblem(422, "policy_denied");
        answer["rules"].EnumerateArray().ShouldContain(r => r.GetProperty("id").GetString() == "destructive.root");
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
    public async Task C07_AnswerThatIsNoDecision_Denies(string? decision, string rule)
    {
        _opa.Decide = _ => decision;
        await IsDenied(_tenant, rule);
    }

    [Theory]
    [InlineData("slow")]
    [InlineData("500")]
    [InlineData("302")]
    [InlineData("html")]
    [InlineData("endless")]
    public async Task C07_OpaThatIsSlowOrBroken_Denies_AndIsCounted(string how)
    {
        _opa.Instead = async context =>
        {
            switch (how)
            {
                case "slow":
                    var gone = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                    await using (context.RequestAborted.Register(gone.SetResult)) await gone.Task;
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
        var before = await Failures();
        await IsDenied(_tenant, how == "html" ? "opa.invalid" : "opa.unavailable");
        (await Failures()).ShouldBe(before + 2);
    }

    [Fact]
    public async Task C07_OpaThatIsDown_Denies()
    {
        var opa = await OpaStandIn.Start();
        var address = opa.Url;
        await opa.DisposeAsync();
        await using var host = await TestHost.Start(new() { ["OPA:URL"] = address });
        var tenant = new Tenant(host, "acme");
        await MakeReady(tenant);
        await IsDenied(tenant, "opa.unavailable");
    }

    [Fact]
    public async Task C09_NothingThatATenantSays_ComesIntoThePath()
    {
        var hostile = new Tenant(given.Host, "..-..-v1-data");
        await hostile.Runbook("rb-hostile", "  - name: ../../v1/data/evil\n    command: [\"/bin/true\", \"../../evil\", \"%2e%2e%2f\"]\n");
        (
            await hostile.Operator.Post(
                "/api/v1/executions/preview",
                new
                {
                    ticket_id = "../../evil",
                    runbook_id = "rb-hostile",
                    environment_profile = "dev-flex",
                }
            )
        ).Status.ShouldBe(200);
        _opa.Asked.ShouldNotBeEmpty();
        _opa.Asked.ShouldAllBe(p => p == "/v1/data/cavra/policy/decision?provenance=true");
    }

    private static async Task MakeReady(Tenant tenant)
    {
        await tenant.HarmlessRunbook();
        await tenant.Approver.Get("/api/v1/executions");
        await tenant.Approver2.Get("/api/v1/executions");
    }

    private async Task<int> Failures()
    {
        var line = (await given.Host.Client(null).Get("/metrics")).Text.Split('\n').FirstOrDefault(l => l.StartsWith("policy_opa_failures_total ", StringComparison.Ordinal));
        return line is null ? 0 : int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private static async Task IsDenied(Tenant tenant, string rule)
    {
        var step = (await Preview(tenant))["steps"][0];
        step.GetProperty("verdict").GetString().ShouldBe("deny");
        step.GetProperty("rules")[0].GetProperty("id").GetString().ShouldBe(rule);
        step.GetProperty("reason").GetString().ShouldNotBeNullOrEmpty();
        (await Create(tenant)).ShouldBeProblem(422, "policy_denied");
    }

    private static async Task<ApiAnswer> Preview(Tenant tenant)
    {
        var answer = await tenant.Operator.Post(
            "/api/v1/executions/preview",
            new
            {
                ticket_id = "INC-1",
                runbook_id = "rb-harmless",
                environment_profile = "dev-flex",
            }
        );
        answer.Status.ShouldBe(200, answer.Text);
        return answer;
    }

    private static Task<ApiAnswer> Create(Tenant tenant, string runbook = "rb-harmless") =>
        tenant.Operator.Post("/api/v1/executions", new { ticket_id = "INC-1", runbook_id = runbook, environment_profile = "dev-flex" });
}

/// <summary>A server that also evaluates policy with an OPA stand-in.</summary>
public sealed class OpaHost : IAsyncLifetime
{
    internal OpaStandIn Opa { get; private set; } = null!;

    internal TestHost Host { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Opa = await OpaStandIn.Start();
        Host = await TestHost.Start(new() { ["OPA:URL"] = Opa.Url, ["OPA:TIMEOUT"] = "2s" });
    }

    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        await Opa.DisposeAsync();
    }
}
