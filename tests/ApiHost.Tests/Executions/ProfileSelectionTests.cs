using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>Tests that one rule selects the profile for drafts, previews, runs and schedules.</summary>
[Collection(ApiCollection.Name)]
public sealed class ProfileSelectionTests(ApiFixture fixture)
{
    private const string Runs = "/api/v1/executions";
    private const string ProdOnly = "environments: [prod]\n";
    private const string Read = "  - {name: Load, command: [uptime]}\n";
    private const string Query = "  - {name: Query, connector: sql, command: ['postgresql://app@127.0.0.1:2432/shop', 'SELECT 1']}\n";

    private static readonly string[] Environments = ["dev", "staging", "prod"];
    private static readonly string[] Headers = ["", ProdOnly, "environments: [staging, prod]\n", "profile: prod-critical\n"];

    private static readonly string[] Steps =
    [
        Read, Query, "  - {name: Pipe, command: 'df -h | sort', shell: true}\n",
        "  - {name: Restart, command: [systemctl, restart, nginx], irreversible: true}\n",
    ];

    /// <summary>The CLI's <c>validate</c> previews the draft before it is saved, and <c>apply</c> afterward.</summary>
    [Theory]
    [NightlyData("strict", false)]
    [NightlyData("team", false)]
    [InlineData("team", true)]
    [Trait("Tier", "Slow")]
    public async Task DraftPreview_EveryRunbookAndEnvironment_PredictsTheStart(string preset, bool isSavedBeforeSwitch)
    {
        var tenant = fixture.CreateTenant();
        await tenant.IntroduceApproversAsync();
        var runbooks = Headers.SelectMany(_ => Steps, (header, steps) => (Header: header, Steps: steps)).Index().ToList();
        foreach (var (index, (header, steps)) in isSavedBeforeSwitch ? runbooks : []) await tenant.SaveRunbookAsync($"rb-{index}", steps, header);
        await tenant.AcceptPolicyAsync($"preset: {preset}\n");
        var outcomes = new HashSet<string?>();

        foreach (var (index, (header, steps)) in runbooks)
        {
            var draft = $"runbook_id: rb-{index}\ntitle: Test rb-{index}\n{header}steps:\n{steps}";
            var validated = await Task.WhenAll(Environments.Select(environment => PreviewAsync(tenant, new { ticket_id = "PLAN", draft, environment })));
            await tenant.SaveRunbookAsync($"rb-{index}", steps, header);
            foreach (var (environment, predicted) in Environments.Zip(validated))
            {
                var applied = await PreviewAsync(tenant, new { ticket_id = "PLAN", draft, environment });
                var run = await tenant.Operator.PostAsync(Runs, new { ticket_id = $"T-{index}-{environment}", runbook_id = $"rb-{index}", environment });

                var place = $"{environment}\n{draft}{run.Text}";
                var isCritical = header.StartsWith("profile", StringComparison.Ordinal) || (header == ProdOnly && (preset == "strict" || isSavedBeforeSwitch));
                (predicted["environment_profile"].GetString() == "prod-critical").ShouldBe(environment == "prod" && isCritical, place);
                Describe(applied).ShouldBe(Describe(predicted), place);
                predicted["problems"].EnumerateArray().Select(p => p.GetProperty("code").GetString()).FirstOrDefault().ShouldBe(run.Code, place);
                if (run.Status == 201) Describe(run).ShouldBe(Describe(predicted), place);
                outcomes.Add(run.Code);
            }
        }

        outcomes.ShouldBe([null, "environment_not_allowed", "policy_denied"], ignoreOrder: true);
    }

    [Theory]
    [InlineData("team", false, null, "automatic")]
    [InlineData("team", true, null, "once")]
    [InlineData("team", false, "per_step", null)]
    [InlineData("team", true, "per_step", null)]
    [InlineData("strict", true, null, null)]
    public async Task Start_InProd_ReportsHowTheRunAsksForApproval(string preset, bool isChange, string? validation_mode, string? expected)
    {
        var tenant = fixture.CreateTenant();
        await tenant.IntroduceApproversAsync();
        await tenant.AcceptPolicyAsync($"preset: {preset}\n");
        var runbook_id = await tenant.SaveRunbookAsync("rb-mode", isChange ? Read + Steps[^1] : Read, "");

        var run = await tenant.Operator.PostAsync(Runs, new { ticket_id = "T-1", runbook_id, environment = "prod", validation_mode });

        run["validation_mode"].GetString().ShouldBe("per_step");
        if (expected is null) run.Text.ShouldNotContain("effective_approval_mode");
        else run["effective_approval_mode"].GetString().ShouldBe(expected);
    }

    [Fact]
    public async Task SwitchToTeam_StoredRunbookAndSchedule_KeepCriticalUntilEachIsChanged()
    {
        var tenant = fixture.CreateTenant();
        await tenant.IntroduceApproversAsync();
        var runbook_id = await tenant.SaveRunbookAsync("rb-prod", Read, ProdOnly);
        var schedule = new { runbook_id, every = "1d" };
        (await tenant.Operator.PutAsync("/api/v1/schedules/old", schedule)).Status.ShouldBe(201);
        await tenant.AcceptPolicyAsync("preset: team\n");
        (await GetProfileAsync(tenant, new { runbook_id })).ShouldBe("prod-critical");

        await tenant.SaveRunbookAsync(runbook_id, Read + Read, ProdOnly);

        (await GetProfileAsync(tenant, new { runbook_id })).ShouldBe("prod-standard");
        var started = await tenant.Operator.PostAsync("/api/v1/schedules/old/run", new { });
        (await tenant.Viewer.GetAsync($"{Runs}/{started["session_id"]}"))["environment_profile"].GetString().ShouldBe("prod-critical");
        (await tenant.Operator.PutAsync("/api/v1/schedules/old", schedule))["environment_profile"].GetString().ShouldBe("prod-standard");
        (await tenant.Host.QueryScalarAsync(
            $"SELECT string_agg(allows_standard_profile::text, ',' ORDER BY version) FROM runbook_versions WHERE tenant_id = '{tenant.Name}'"))
            .ShouldBe("false,true");
        await tenant.AcceptPolicyAsync("preset: strict\n");
        (await GetProfileAsync(tenant, new { runbook_id })).ShouldBe("prod-critical");
    }

    [Theory]
    [InlineData("rb-db-failover", "", Read, "prod-critical")]
    [InlineData("rb-dbx", "", Read, "prod-standard")]
    [InlineData("rb-named", "profile: prod-critical\n", Read, "prod-critical")]
    [InlineData("rb-outer", "", "  - {name: Use, use: rb-db-inner}\n", "prod-critical")]
    [InlineData("rb-outer", "", "  - {name: Use, use: rb-inner}\n", "prod-critical")]
    public async Task NamedCriticalProfile_AppliesEvenIfTheRequestNamesStandard(string runbook_id, string header, string steps, string expected)
    {
        var tenant = fixture.CreateTenant();
        await tenant.AcceptPolicyAsync("preset: team\ncritical_runbooks: [db-*]\n");
        await tenant.SaveRunbookAsync("rb-db-inner", Read);
        await tenant.SaveRunbookAsync("rb-inner", Read, "profile: prod-critical\n");
        await tenant.SaveRunbookAsync(runbook_id, steps, header);

        (await GetProfileAsync(tenant, new { runbook_id, environment = "prod" })).ShouldBe(expected);
        (await GetProfileAsync(tenant, new { runbook_id, environment_profile = "prod-standard" })).ShouldBe(expected);
        (await GetProfileAsync(tenant, new { runbook_id, environment = "staging" })).ShouldBe("staging-standard");
    }

    [Theory]
    [InlineData("  - {name: Load, hosts: [web-1], command: [uptime]}\n", "prod-standard")]
    [InlineData("  - {name: Load, hosts: ['{{inputs.target}}'], command: [uptime]}\n", "staging-standard")]
    [InlineData("  - {name: Load, hosts: [role=web], command: [uptime]}\n", null)]
    [InlineData("  - {name: Load, hosts: [web-9], command: [uptime]}\n", null)]
    [InlineData("  - {name: Load, hosts: [web-1], command: [uptime], when: \"inputs.target == 'x'\"}\n", null)]
    public async Task InferredEnvironment_IsTheOnlyOneWithTheHosts_ForRunsAndSchedules(string steps, string? expected)
    {
        var tenant = fixture.CreateTenant();
        await tenant.AddHostAsync("web-1", "prod");
        await tenant.AddHostAsync("stage-1", "staging");
        var runbook_id = await tenant.SaveRunbookAsync("rb-load", steps, "inputs: [{name: target, type: hosts, default: stage-1}]\n");

        var preview = await tenant.Operator.PostAsync(Runs + "/preview", new { runbook_id, infer_environment = true });
        var schedule = await tenant.Operator.PutAsync("/api/v1/schedules/s", new { runbook_id, every = "1d" });

        foreach (var response in new[] { preview, schedule })
            (response.Code is null ? response["environment_profile"].GetString() : null).ShouldBe(expected, response.Text);
        (await tenant.Operator.PostAsync(Runs + "/preview", new { runbook_id })).ShouldBeProblem(422, "environment_profile_not_derivable");
    }

    [Fact]
    public async Task Start_ProfileOfAnotherEnvironment_IsRefused() =>
        (await fixture.CreateTenant().Operator.PostAsync(Runs, new { runbook_id = "rb-x", environment = "dev", environment_profile = "prod-standard" }))
            .ShouldHaveFieldError("environment");

    private static string Describe(TestApiResponse plan) =>
        $"{plan["environment_profile"]} {plan["validation_mode"]} " + string.Join(',', plan["steps"].EnumerateArray().Select(step =>
            step.TryGetProperty("approval_policy", out var policy) ? policy.GetString()
            : step.TryGetProperty("gate", out var gate) && gate.ValueKind == JsonValueKind.Object
                ? gate.GetProperty("automatic").GetBoolean() ? "automatic" : gate.GetProperty("quorum").GetString()
                : "none"));

    private static async Task<string?> GetProfileAsync(TestTenant tenant, object request) =>
        (await PreviewAsync(tenant, request))["environment_profile"].GetString();

    private static async Task<TestApiResponse> PreviewAsync(TestTenant tenant, object request)
    {
        var preview = await tenant.Operator.PostAsync(Runs + "/preview", request);
        preview.Status.ShouldBe(200, preview.Text);
        return preview;
    }
}
