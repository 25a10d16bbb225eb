using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

/// <summary>Tests runbooks that include others with <c>use</c>: version pinning, and reporting the dependents of a changed runbook.</summary>
[Collection(ApiCollection.Name)]
public sealed class UsedRunbookTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/runbooks";
    private const string Inputs = "inputs: [{name: server, required: true, pattern: \"[a-z0-9-]+\"}]\n";
    private const string Restart = "  - {name: Restart, command: [/bin/echo, \"{{inputs.server}}\"], confidence_score: 0.99}\n";
    private const string Use = "  - {name: Web, use: rb-restart, with: {server: web-1}}\n";

    [Fact]
    public async Task UsedRunbookThatChanges_ChangesNobody_UntilTheSameSourceIsStoredAgain()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-restart", Restart, Inputs);
        await tenant.Runbook("rb-deploy", Use);

        var changed = await tenant.Admin.Put(
            $"{Path}/rb-restart", $"runbook_id: rb-restart\ntitle: Other\n{Inputs}steps:\n{Restart}{Restart}", "application/yaml");
        var before = await tenant.Viewer.Get($"{Path}/rb-deploy");
        var source = before["source"].GetString()!;
        var refreshed = await tenant.Admin.Put($"{Path}/rb-deploy", source, "application/yaml");
        var after = await tenant.Viewer.Get($"{Path}/rb-deploy");

        changed["used_by"].GetRawText().ShouldBe("""["runbook rb-deploy"]""");
        before["uses"].GetRawText().ShouldBe("""[{"runbook_id":"rb-restart","version":1,"newest_version":2,"through":[]}]""");
        before["runbook"].GetProperty("steps").GetArrayLength().ShouldBe(1);
        before["runbook"].TryGetProperty("inputs", out _).ShouldBeFalse();
        refreshed["version"].GetInt32().ShouldBe(2);
        refreshed["uses"][0].GetProperty("version").GetInt32().ShouldBe(2);
        after["source"].GetString().ShouldBe(source);
        after["runbook"].GetProperty("steps").GetArrayLength().ShouldBe(2);
        (await tenant.Admin.Put($"{Path}/rb-deploy", source, "application/yaml"))["unchanged"].GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task UsedRunbook_RetiredOrRemoved_HarmsNobodyWhoHoldsItsSteps()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-restart", Restart, Inputs);
        await tenant.Runbook("rb-deploy", Use);

        var retired = await tenant.Admin.Post($"{Path}/rb-restart/retire", new { reason = "use rb-roll" });
        var refused = await tenant.Admin.Put($"{Path}/rb-other", $"runbook_id: rb-other\ntitle: T\nsteps:\n{Use}", "application/yaml");
        var removed = await tenant.Admin.Delete($"{Path}/rb-restart");

        retired["used_by"].GetRawText().ShouldBe("""["runbook rb-deploy"]""");
        refused.ShouldBeProblem(400, "validation_failed");
        var problem = refused["problems"][0];
        (problem.GetProperty("line").GetInt32(), problem.GetProperty("path").GetString()).ShouldBe((4, "steps[0].use"));
        problem.GetProperty("message").GetString()!.ShouldContain("rb-restart was archived by ada");
        removed["used_by"].GetRawText().ShouldBe("""["runbook rb-deploy"]""");
        (await tenant.Viewer.Get($"{Path}/rb-deploy"))["uses"][0].GetProperty("newest_version").ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Null);
        await tenant.Start("rb-deploy");
    }

    [Fact]
    public async Task DocumentThatUsesAnother_IsValidatedAndPlannedWithItsSteps()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-restart", Restart, Inputs);
        const string draft = """
            runbook_id: rb-draft
            title: Draft
            inputs: [{name: where, required: true}]
            steps:
              - {name: Any, use: rb-restart, with: {server: "{{ inputs.where }}"}}
              - {name: Web, use: rb-restart, with: {server: web-1}}
            """;

        var good = await tenant.Viewer.PostRaw($"{Path}/validate", draft, "application/yaml");
        var bad = await tenant.Viewer.PostRaw($"{Path}/validate", draft.Replace("web-1", "WEB 1", StringComparison.Ordinal), "application/yaml");
        await tenant.Approver.Get("/api/v1/executions");
        var plan = await tenant.Operator.Post("/api/v1/executions/preview", new { ticket_id = "INC-1", environment_profile = "dev-flex", draft });

        good["valid"].GetBoolean().ShouldBeTrue(good.Text);
        bad["problems"][0].GetProperty("path").GetString().ShouldBe("steps[1].with.server");
        plan.Status.ShouldBe(200, plan.Text);
        plan["steps"].EnumerateArray().Select(s => s.GetProperty("command").GetRawText())
            .ShouldBe(["""["/bin/echo","<where>"]""", """["/bin/echo","web-1"]"""]);
    }

    [Fact]
    public async Task OperatorsValue_ThatTheUsedRunbookRefuses_IsNamedAtTheOperatorsInput()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-restart", Restart, Inputs);
        await tenant.Runbook("rb-deploy", "  - {name: Web, use: rb-restart, with: {server: \"{{inputs.where}}\"}}\n", "inputs: [{name: where}]\n");

        var bad = await Start(new { where = "a b" });
        var forged = await Start(new { where = "web-1", use1_server = "web-2" });

        bad["errors"].GetProperty("inputs.where")[0].GetString().ShouldBe("is used as server of rb-restart, which must match [a-z0-9-]+.");
        forged["errors"].GetProperty("inputs.use1_server")[0].GetString()!.ShouldContain("is not an input");

        Task<ApiAnswer> Start(object inputs) =>
            tenant.Operator.Post("/api/v1/executions", new { ticket_id = "INC-1", runbook_id = "rb-deploy", environment_profile = "dev-flex", inputs });
    }

    [Fact]
    public async Task ProposalThatUsesAnother_IsCheckedAndStored()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-restart", Restart, Inputs);
        var source = $"runbook_id: rb-deploy\ntitle: T\nsteps:\n{Use}";

        var other = await tenant.Operator.Post("/api/v1/runbook-proposals", new { runbook_id = "rb-else", source, reason = "needed" });
        var proposal = await tenant.Operator.Post("/api/v1/runbook-proposals", new { runbook_id = "rb-deploy", source, reason = "needed" });
        await tenant.Admin.Post($"/api/v1/runbook-proposals/{proposal["proposal_id"].GetString()}/accept", new { });

        other.ShouldName("runbook_id");
        (await tenant.Viewer.Get($"{Path}/rb-deploy"))["uses"].GetArrayLength().ShouldBe(1);
    }

    [Fact]
    public async Task FoundValue_GivenWhereItComesTooLate_IsRefusedWithACode()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook("rb-lock", "  - {name: Lock, command: [/bin/true], targets: [\"host:{{inputs.server}}\"]}\n", Inputs);
        const string user = """
            runbook_id: rb-user
            title: T
            steps:
              - {name: Find, id: find, command: [/bin/hostname], outputs: [{name: host}]}
              - {name: Use, use: rb-lock, with: {server: "{{steps.find.host}}"}}
            """;

        var answer = await tenant.Viewer.PostRaw($"{Path}/validate", user, "application/yaml");
        var refused = await tenant.Admin.Put($"{Path}/rb-user", user, "application/yaml");

        var problem = answer["problems"].EnumerateArray().ShouldHaveSingleItem();
        problem.GetProperty("code").GetString().ShouldBe("value_needed_before_start");
        (problem.GetProperty("line").GetInt32(), problem.GetProperty("path").GetString()).ShouldBe((5, "steps[1].with.server"));
        refused.ShouldBeProblem(400, "validation_failed");
        refused["problems"][0].GetProperty("code").GetString().ShouldBe("value_needed_before_start");
    }

    [Fact]
    public async Task ValuesInAndOut_ArePlannedByTheNamesOfTheirSteps()
    {
        var tenant = fixture.NewTenant();
        await tenant.Runbook(
            "rb-count",
            "  - {name: Count, id: count, command: [/bin/echo, \"{{inputs.server}}\"], outputs: [{name: n}]}\noutputs: {n: \"{{steps.count.n}}\"}\n",
            Inputs);
        await tenant.Runbook("rb-user", """
              - {name: Find, id: find, command: [/bin/hostname], outputs: [{name: host}]}
              - {name: Use, id: used, use: rb-count, with: {server: "{{steps.find.host}}"}}
              - {name: Tell, command: [/bin/echo, "{{steps.used.n}}"], when: steps.used.n != ''}

            """);
        await tenant.Approver.Get("/api/v1/executions");

        var plan = await tenant.Operator.Post("/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = "rb-user", environment_profile = "dev-flex" });

        plan.Status.ShouldBe(200, plan.Text);
        plan["steps"].EnumerateArray().Skip(1).Select(s => s.GetProperty("command")[1].GetString()).ShouldBe(["steps.find.host", "steps.used_count.n"]);
        plan["steps"][2].GetProperty("when").GetString().ShouldBe("steps.used_count.n != ''");
    }
}
