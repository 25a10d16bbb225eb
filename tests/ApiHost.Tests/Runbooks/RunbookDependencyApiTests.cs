using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

/// <summary>Tests runbooks that include others with <c>use</c>: version pinning, and reporting the dependents of a changed runbook.</summary>
[Collection(ApiCollection.Name)]
public sealed class RunbookDependencyApiTests(ApiFixture fixture)
{
    private const string RunbooksPath = "/api/v1/runbooks";
    private const string Inputs = "inputs: [{name: server, required: true, pattern: \"[a-z0-9-]+\"}]\n";
    private const string RestartStep = "  - {name: Restart, command: [/bin/echo, \"{{inputs.server}}\"], confidence_score: 0.99}\n";
    private const string UseRestartStep = "  - {name: Web, use: rb-restart, with: {server: web-1}}\n";

    [Fact]
    public async Task PutRunbook_UsedRunbookChanges_DependentsStayPinnedUntilResaved()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-restart", RestartStep, Inputs);
        await tenant.SaveRunbookAsync("rb-deploy", UseRestartStep);

        var changed = await tenant.Admin.PutAsync(
            $"{RunbooksPath}/rb-restart", $"runbook_id: rb-restart\ntitle: Other\n{Inputs}steps:\n{RestartStep}{RestartStep}", "application/yaml");
        var before = await tenant.Viewer.GetAsync($"{RunbooksPath}/rb-deploy");
        var source = before["source"].GetString()!;
        var refreshed = await tenant.Admin.PutAsync($"{RunbooksPath}/rb-deploy", source, "application/yaml");
        var after = await tenant.Viewer.GetAsync($"{RunbooksPath}/rb-deploy");

        changed["used_by"].GetRawText().ShouldBe("""["runbook rb-deploy"]""");
        before["uses"].GetRawText().ShouldBe("""[{"runbook_id":"rb-restart","version":1,"newest_version":2,"through":[]}]""");
        before["runbook"].GetProperty("steps").GetArrayLength().ShouldBe(1);
        before["runbook"].TryGetProperty("inputs", out _).ShouldBeFalse();
        refreshed["version"].GetInt32().ShouldBe(2);
        refreshed["uses"][0].GetProperty("version").GetInt32().ShouldBe(2);
        after["source"].GetString().ShouldBe(source);
        after["runbook"].GetProperty("steps").GetArrayLength().ShouldBe(2);
        (await tenant.Admin.PutAsync($"{RunbooksPath}/rb-deploy", source, "application/yaml"))["unchanged"].GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task StartSession_UsedRunbookRetiredOrDeleted_DependentStillStarts()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-restart", RestartStep, Inputs);
        await tenant.SaveRunbookAsync("rb-deploy", UseRestartStep);

        var retired = await tenant.Admin.PostAsync($"{RunbooksPath}/rb-restart/retire", new { reason = "use rb-roll" });
        var refused = await tenant.Admin.PutAsync($"{RunbooksPath}/rb-other", $"runbook_id: rb-other\ntitle: T\nsteps:\n{UseRestartStep}", "application/yaml");
        var removed = await tenant.Admin.DeleteAsync($"{RunbooksPath}/rb-restart");

        retired["used_by"].GetRawText().ShouldBe("""["runbook rb-deploy"]""");
        refused.ShouldBeProblem(400, "validation_failed");
        var problem = refused["problems"][0];
        (problem.GetProperty("line").GetInt32(), problem.GetProperty("path").GetString()).ShouldBe((4, "steps[0].use"));
        problem.GetProperty("message").GetString()!.ShouldContain("rb-restart was archived by ada");
        removed["used_by"].GetRawText().ShouldBe("""["runbook rb-deploy"]""");
        (await tenant.Viewer.GetAsync($"{RunbooksPath}/rb-deploy"))["uses"][0].GetProperty("newest_version").ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Null);
        await tenant.StartSessionAsync("rb-deploy");
    }

    [Fact]
    public async Task Preview_DraftUsesAnotherRunbook_IncludesItsSteps()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-restart", RestartStep, Inputs);
        const string draft = """
            runbook_id: rb-draft
            title: Draft
            inputs: [{name: where, required: true}]
            steps:
              - {name: Any, use: rb-restart, with: {server: "{{ inputs.where }}"}}
              - {name: Web, use: rb-restart, with: {server: web-1}}
            """;

        var valid = await tenant.Viewer.PostRawAsync($"{RunbooksPath}/validate", draft, "application/yaml");
        var invalid = await tenant.Viewer.PostRawAsync($"{RunbooksPath}/validate", draft.Replace("web-1", "WEB 1", StringComparison.Ordinal), "application/yaml");
        await tenant.Approver.GetAsync("/api/v1/executions");
        var plan = await tenant.Operator.PostAsync("/api/v1/executions/preview", new { ticket_id = "INC-1", environment_profile = "dev-flex", draft });

        valid["valid"].GetBoolean().ShouldBeTrue(valid.Text);
        invalid["problems"][0].GetProperty("path").GetString().ShouldBe("steps[1].with.server");
        plan.Status.ShouldBe(200, plan.Text);
        plan["steps"].EnumerateArray().Select(s => s.GetProperty("command").GetRawText())
            .ShouldBe(["""["/bin/echo","<where>"]""", """["/bin/echo","web-1"]"""]);
    }

    [Fact]
    public async Task StartSession_ValueInvalidForUsedRunbook_ReportsOuterInput()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-restart", RestartStep, Inputs);
        await tenant.SaveRunbookAsync("rb-deploy", "  - {name: Web, use: rb-restart, with: {server: \"{{inputs.where}}\"}}\n", "inputs: [{name: where}]\n");

        var invalid = await StartWithInputsAsync(new { where = "a b" });
        var forged = await StartWithInputsAsync(new { where = "web-1", use1_server = "web-2" });

        invalid["errors"].GetProperty("inputs.where")[0].GetString().ShouldMention("server ... rb-restart ... [a-z0-9-]+");
        forged["errors"].GetProperty("inputs.use1_server")[0].GetString()!.ShouldContain("is not an input");

        Task<TestApiResponse> StartWithInputsAsync(object inputs) =>
            tenant.Operator.PostAsync("/api/v1/executions", new { ticket_id = "INC-1", runbook_id = "rb-deploy", environment_profile = "dev-flex", inputs });
    }

    [Fact]
    public async Task AcceptProposal_UsesAnotherRunbook_SavesDependency()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-restart", RestartStep, Inputs);
        var source = $"runbook_id: rb-deploy\ntitle: T\nsteps:\n{UseRestartStep}";

        var mismatched = await tenant.Operator.PostAsync("/api/v1/runbook-proposals", new { runbook_id = "rb-else", source, reason = "needed" });
        var proposal = await tenant.Operator.PostAsync("/api/v1/runbook-proposals", new { runbook_id = "rb-deploy", source, reason = "needed" });
        await tenant.Admin.PostAsync($"/api/v1/runbook-proposals/{proposal["proposal_id"].GetString()}/accept", new { });

        mismatched.ShouldHaveFieldError("runbook_id");
        (await tenant.Viewer.GetAsync($"{RunbooksPath}/rb-deploy"))["uses"].GetArrayLength().ShouldBe(1);
    }

    [Fact]
    public async Task ValidateRunbook_StepOutputNeededBeforeStart_ReturnsErrorCode()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-lock", "  - {name: Lock, command: [/bin/true], targets: [\"host:{{inputs.server}}\"]}\n", Inputs);
        const string dependentYaml = """
            runbook_id: rb-user
            title: T
            steps:
              - {name: Find, id: find, command: [/bin/hostname], outputs: [{name: host}]}
              - {name: Use, use: rb-lock, with: {server: "{{steps.find.host}}"}}
            """;

        var response = await tenant.Viewer.PostRawAsync($"{RunbooksPath}/validate", dependentYaml, "application/yaml");
        var refused = await tenant.Admin.PutAsync($"{RunbooksPath}/rb-user", dependentYaml, "application/yaml");

        var problem = response["problems"].EnumerateArray().ShouldHaveSingleItem();
        problem.GetProperty("code").GetString().ShouldBe("value_needed_before_start");
        (problem.GetProperty("line").GetInt32(), problem.GetProperty("path").GetString()).ShouldBe((5, "steps[1].with.server"));
        refused.ShouldBeProblem(400, "validation_failed");
        refused["problems"][0].GetProperty("code").GetString().ShouldBe("value_needed_before_start");
    }

    [Fact]
    public async Task Preview_ValuesPassedThroughUsedRunbook_ShowsStepReferences()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync(
            "rb-count",
            "  - {name: Count, id: count, command: [/bin/echo, \"{{inputs.server}}\"], outputs: [{name: n}]}\noutputs: {n: \"{{steps.count.n}}\"}\n",
            Inputs);
        await tenant.SaveRunbookAsync("rb-user", """
              - {name: Find, id: find, command: [/bin/hostname], outputs: [{name: host}]}
              - {name: Use, id: used, use: rb-count, with: {server: "{{steps.find.host}}"}}
              - {name: Tell, command: [/bin/echo, "{{steps.used.n}}"], when: steps.used.n != ''}

            """);
        await tenant.Approver.GetAsync("/api/v1/executions");

        var plan = await tenant.Operator.PostAsync("/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = "rb-user", environment_profile = "dev-flex" });

        plan.Status.ShouldBe(200, plan.Text);
        plan["steps"].EnumerateArray().Skip(1).Select(s => s.GetProperty("command")[1].GetString()).ShouldBe(["steps.find.host", "steps.used_count.n"]);
        plan["steps"][2].GetProperty("when").GetString().ShouldBe("steps.used_count.n != ''");
    }
}
