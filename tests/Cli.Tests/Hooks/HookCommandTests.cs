using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Hooks;

public sealed class HookCommandTests
{
    private const string HookJson = """
        {"hook_id":"k3","name":"disks","path":"/hooks/k3","kind":"alertmanager","starts_per_minute":10,"live_runs":20,"owner":"ada","version":1,
         "updated_at":"2026-01-02T12:00:00.000Z","updated_by":"ada",
         "rules":[{"name":"default","when":[{"pointer":"/labels/alertname","equals":"DiskFull","one_of":null,"pattern":null,"exists":null}],
         "ticket":"INC-{{/labels/instance}}","runbook":"rb-disk","environment_profile":null,"inputs":{},"on_resolved":"note"}]}
        """;

    [Fact]
    public async Task HookAdd_ServerInfersTheProfile_PrintsItsEnvironment()
    {
        const string Saved = """{"hook":{"name":"disks","path":"/hooks/k3","rules":[{"environment_profile":"prod-standard"}]}}""";
        await using var api = (await StandInApi.StartAsync()).AddResponse("PUT /api/v1/hooks/disks", Saved, 201);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("hook", "add", "disks", "--kind", "grafana", "--ticket", "INC-1")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("environment prod");
    }

    [Fact]
    public async Task HookAdd_SendsRuleAndPrintsUrlAndSecret()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("PUT /api/v1/hooks/disks", $$"""{"hook":{{HookJson}},"secret":"the-new-secret"}""", 201);
        using var cli = new CliTestHarness(api);

        var exitCode = await cli.RunAsync(
            "hook", "add", "disks", "--kind", "alertmanager", "--when", "/labels/alertname=DiskFull", "--ticket", "INC-{{/labels/instance}}",
            "--runbook", "rb-disk", "--input", "path=a=b", "--cancel-on-resolved");

        exitCode.ShouldBe(0, cli.Error);
        var body = JsonElement.Parse(api.GetSingleRequest("PUT", "/api/v1/hooks/disks").Body);
        body.GetProperty("version").GetInt32().ShouldBe(0, "nothing is replaced unasked");
        var rule = body.GetProperty("rules")[0];
        rule.GetProperty("when")[0].GetProperty("equals").GetString().ShouldBe("DiskFull");
        rule.GetProperty("inputs").GetProperty("path").GetString().ShouldBe("a=b");
        rule.GetProperty("on_resolved").GetString().ShouldBe("cancel");
        cli.Out.ShouldContain("/hooks/k3");
        cli.Out.ShouldContain("the-new-secret");
        cli.Out.ShouldContain("rule default: /labels/alertname equals DiskFull");
    }

    [Fact]
    public async Task HookAdd_FileFromHookShow_SendsOnlyEditableFields()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("PUT /api/v1/hooks/other", $$"""{"hook":{{HookJson}},"secret":null}""");
        using var cli = new CliTestHarness(api);
        await File.WriteAllTextAsync(Path.Combine(cli.Folder, "hook.json"), HookJson);

        (await cli.RunAsync("hook", "add", "other", "--file", "hook.json", "--replace")).ShouldBe(0, cli.Error);

        var body = JsonElement.Parse(api.GetSingleRequest("PUT", "/api/v1/hooks/other").Body);
        body.EnumerateObject().Select(m => m.Name).ShouldBe(["kind", "starts_per_minute", "live_runs", "rules"]);
    }

    [Fact]
    public async Task HookTest_SingleHook_UsesItAndPrintsOutcome()
    {
        const string ResponseJson = """
            {"count":1,"alerts":[{"fingerprint":"a1","status":"firing","summary":"disk is full","outcome":"started","rule":"default","also_fits":[],
             "ticket_id":"INC-web-1","runbook_id":"rb-disk","environment_profile":"dev-flex","inputs":{"path":"/var"},"approvals":1,"code":null,
             "detail":null}]}
            """;
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/hooks?limit=200", $$"""{"items":[{{HookJson}}],"next_cursor":null}""")
            .AddResponse("POST /api/v1/hooks/disks/test", ResponseJson);
        using var cli = new CliTestHarness(api);
        await File.WriteAllTextAsync(Path.Combine(cli.Folder, "delivery.json"), """{"alerts":[]}""");

        (await cli.RunAsync("hook", "test", "delivery.json")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", "/api/v1/hooks/disks/test").Body.ShouldBe("""{"alerts":[]}""");
        cli.Out.ShouldContain("INC-web-1");
        cli.Out.ShouldContain("path=/var");
        cli.Out.ShouldContain("after 1 approval(s)");
    }

    [Fact]
    public async Task HookWaitingAndDrop_ListAndDiscardQueuedAlerts()
    {
        const string Alert = """
            {"fingerprint":"a1","summary":"disk is full","rule":"default","ticket_id":"INC-web-1","received_at":"2026-01-02T12:00:00.000Z",
             "waits_until":"2026-01-03T12:00:00.000Z"}
            """;
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/hooks/disks/waiting?limit=200", $$"""{"items":[{{Alert}}],"next_cursor":null}""")
            .AddResponse("DELETE /api/v1/hooks/disks/waiting", """{"count":1}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("hook", "waiting", "disks")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("hook", "drop", "disks")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("INC-web-1");
        cli.Out.ShouldContain("1 queued alerts discarded");
    }

    [Fact]
    public async Task HookSecret_FromFile_SendsSecretWithoutPrintingIt()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/hooks/disks/secret", $$"""{"hook":{{HookJson}},"secret":null}""");
        using var cli = new CliTestHarness(api);
        await File.WriteAllTextAsync(Path.Combine(cli.Folder, "secret"), "made-by-the-source\n");

        (await cli.RunAsync("hook", "secret", "disks", "--from", "secret")).ShouldBe(0, cli.Error);

        JsonElement.Parse(api.GetSingleRequest("POST", "/api/v1/hooks/disks/secret").Body).GetProperty("secret").GetString().ShouldBe("made-by-the-source");
        cli.Out.ShouldNotContain("made-by-the-source");
    }

    [Fact]
    public async Task HookDeliveries_PrintsOutcomeOfEachDelivery()
    {
        const string Page = """
            {"items":[{"delivery_id":2,"received_at":"2026-01-02T12:00:00.000Z","ip":"127.0.0.1","repeated":false,"counts":[],"alerts":[],"body":""},
             {"delivery_id":1,"received_at":"2026-01-02T11:00:00.000Z","ip":"127.0.0.1","repeated":false,"counts":[],"body":"",
              "alerts":[{"fingerprint":"a1","status":"firing","summary":"disk is full","outcome":"held_back","rule":"default",
              "detail":"20 runs are live"}]}],
             "next_cursor":null}
            """;
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/hooks/disks/deliveries?limit=50", Page);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("hook", "deliveries", "disks")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("held back: 20 runs are live");
        cli.Out.ShouldContain("no alert");
    }

    [Theory]
    [InlineData("hook", "add", "disks")]
    [InlineData("hook", "add", "disks", "--kind", "alertmanager")]
    [InlineData("hook", "add", "disks", "--kind", "moon", "--ticket", "x")]
    [InlineData("hook", "add", "disks", "--kind", "jira", "--ticket", "x", "--when", "severity")]
    [InlineData("hook", "add", "disks", "--file", "absent.json")]
    [InlineData("hook", "test", "absent.json")]
    public async Task Hook_InvalidArguments_SendsNoRequest(params string[] args)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(args)).ShouldBe(2);

        api.Requests.ShouldBeEmpty();
    }
}
