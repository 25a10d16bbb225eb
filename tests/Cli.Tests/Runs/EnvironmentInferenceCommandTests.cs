using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

/// <summary>Tests what the CLI sends and advises when a ticket or an environment is omitted.</summary>
public sealed class EnvironmentInferenceCommandTests
{
    private const string Start = "POST /api/v1/executions";
    private const string Commands = "POST /api/v1/commands";
    private const string WrongHosts = """{"code":"hosts_invalid","detail":"Host web-1 belongs to prod, but this run is in dev.","cause":{"kind":"wrong_environment","names":["web-1"],"environments":["prod"]}}""";
    private const string TicketRequired = """{"code":"ticket_required","detail":"Step 1 needs a ticket. Specify one with 'ticket_id'."}""";

    [Fact]
    public async Task RunStart_ImpossibleInDev_AsksTheServerToInferWithoutTheDevTicket()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(Start, WrongHosts, 422)
            .AddResponse(Start, ApiResponseSamples.BuildSession(), 201);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-x")).ShouldBe(0, cli.Error);

        api.Requests.First().Body.ShouldContain("dev-flex");
        api.Requests.Last().Body.ShouldBe("""{"runbook_id":"rb-x","infer_environment":true}""");
    }

    [Fact]
    public async Task RunStart_ServerCannotInfer_ReportsTheProblemInDev()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(Start, WrongHosts, 422)
            .AddResponse(Start, """{"code":"environment_profile_not_derivable"}""", 422);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-x")).ShouldBe(1);

        cli.Error.ShouldContain("belongs to prod");
        cli.Error.ShouldContain("--env prod");
    }

    [Fact]
    public async Task RunStart_TicketRequired_PrintsTheCommandWithoutTheToken()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(Start, TicketRequired, 422);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-x", "--env", "prod", "--token=planted-value", "--reason", "a b")).ShouldBe(ExitCodes.Usage);

        cli.Error.ShouldContain("cavra run start rb-x --env prod --token TOKEN --reason 'a b' --ticket TICKET");
        cli.Error.ShouldNotContain("planted-value");
        cli.Error.ShouldNotContain("ticket_id");
    }

    [Fact]
    public async Task Rerun_GeneratedTicket_IsNotRepeated()
    {
        var earlier = ApiResponseSamples.BuildSession().Replace("INC-1", "auto:0123456789ab", StringComparison.Ordinal);
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions/7", earlier).AddResponse(Start, earlier, 201);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "rerun", "7")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", "/api/v1/executions").Body.ShouldNotContain("ticket_id");
    }

    [Theory]
    [InlineData(TicketRequired, "cavra do --hosts web-1 --ticket TICKET -- touch 'a b'")]
    [InlineData("""{"code":"environment_profile_not_derivable","environments":"staging, prod"}""", "cavra do --hosts web-1 --env prod -- touch 'a b'")]
    public async Task Do_NoInvestigation_LeavesItToTheServerAndPrintsTheFix(string problem, string fix)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/investigations", """{"items":[],"next_cursor":null}""").AddResponse(Commands, problem, 422);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("do", "--hosts", "web-1", "--", "touch", "a b")).ShouldNotBe(0);

        cli.Error.ShouldContain(fix);
        api.Requests.Count.ShouldBe(1);
    }

    [Fact]
    public async Task RunbookValidate_LeavesTheProfileToTheServerAndNamesOnlyProdCritical()
    {
        const string Preview = "POST /api/v1/executions/preview";
        const string NotAllowed = """{"problems":[{"code":"environment_not_allowed"}]}""";
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/runbooks/validate", """{"valid":true}""")
            .AddResponse(Preview, NotAllowed).AddResponse(Preview, NotAllowed)
            .AddResponse(Preview, """{"environment_profile":"prod-critical","problems":[{"code":"policy_denied","detail":"No network."}]}""");
        using var cli = new CliTestHarness(api);
        var file = Path.Combine(Path.GetTempPath(), $"cavra-{Guid.NewGuid():N}.yaml");
        await File.WriteAllTextAsync(file, "runbook_id: rb-x\ntitle: X\nenvironments: [prod]\nsteps: [{name: X, command: [uptime]}]\n");

        var exitCode = await cli.RunAsync("runbook", "validate", file);
        File.Delete(file);

        exitCode.ShouldBe(0, cli.Error);
        cli.Error.ShouldContain("prod-critical denied: No network.");
        api.Requests.Last().Body.ShouldContain("\"environment\":\"prod\"");
        api.Requests.Last().Body.ShouldNotContain("environment_profile");
    }

    [Theory]
    [InlineData("""{"steps":[]}""", false)]
    [InlineData("""{"problems":[{"code":"hosts_invalid","detail":"Unknown host."}]}""", true)]
    public async Task RunbookValidate_EnvironmentLacksTheHosts_IsListedOnlyIfNoneHasThem(string prod, bool isListed)
    {
        var error = await ValidateAsync($$"""{"problems":[{{WrongHosts}}]}""", prod);

        error.Contains("dev      denied", StringComparison.Ordinal).ShouldBe(isListed, error);
        error.ShouldContain("  prod ");
    }

    [Fact]
    public async Task RunbookValidate_ApprovalCoversARead_GivesOnlyTheChangeAsItsReason()
    {
        const string Plan = """
            {"steps":[{"gate":{"quorum":"1 of approver"},"rules":[{"id":"gate.prod-change","reason":"A change."},{"id":"auto.reads","reason":"A read."}]}]}
            """;

        (await ValidateAsync(Plan, Plan)).ShouldContain("requires approval (1 of approver): A change.\n");
    }

    [Theory]
    [InlineData(null, "per_step", "\"validation_mode\":\"per_step\"")]
    [InlineData("once", "once", "\"approve_once\":true")]
    [InlineData("automatic", "automatic", "\"environment_profile\":\"prod-standard\"}")]
    public async Task Rerun_ProdRun_RepeatsAndPrintsHowItAskedForApproval(string? effectiveMode, string shown, string requested)
    {
        var earlier = ApiResponseSamples.BuildSession(extraFields: effectiveMode is null ? "" : $"\"effective_approval_mode\":\"{effectiveMode}\",")
            .Replace("critical_only", "per_step", StringComparison.Ordinal).Replace("dev-flex", "prod-standard", StringComparison.Ordinal)
            .Replace("\"dev\"", "\"prod\"", StringComparison.Ordinal);
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/executions/7", earlier).AddResponse(Start, earlier, 201);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "rerun", "7")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", "/api/v1/executions").Body.ShouldContain(requested);
        cli.Out.ShouldContain("prod, approval mode " + shown);
    }

    [Theory]
    [InlineData("do web-1 uptime", "web-1||uptime")]
    [InlineData("do deploy@web-1 -r why -- uptime", "web-1|why|uptime")]
    [InlineData("do web-1 df -h", "web-1||df -h")]
    [InlineData("do df -h", "||df -h")]
    [InlineData("do web-1 sudo nginx -t --reason why", "web-1|why|sudo nginx -t")]
    [InlineData("do -r why web-1 rm -r -- old", "web-1|why|rm -r -- old")]
    [InlineData("do root@web-1 uptime", null)]
    [InlineData("do -- web-1 uptime", "||web-1 uptime")]
    [InlineData("do web-1 uptime --hosts web-2", "web-2||web-1 uptime")]
    [InlineData("do git status --reason why", "|why|git status")]
    [InlineData("do web-1 sort -r list", "web-1||sort -r list")]
    public async Task Do_HostTypedAsForSsh_RunsTheCommandThere(string line, string? expected)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/investigations", """{"items":[],"next_cursor":null}""")
            .AddResponse("GET /api/v1/hosts/web-1", """{"name":"web-1","user":"deploy"}""").AddResponse(Commands, TicketRequired, 422);
        using var cli = new CliTestHarness(api);

        await cli.RunAsync(line.Split(' '));

        api.Requests.Where(request => request.Method == "POST").Select(request => Client.ApiValue.Parse(request.Body))
            .Select(body => $"{string.Concat(body["hosts"].Items.Select(host => host.Text))}|{body["reason"].Text}|{body["command"].Text}")
            .SingleOrDefault().ShouldBe(expected, cli.Error);
    }

    [Fact]
    public async Task Investigate_NewTicketWithoutEnvironment_PrintsTheCommandWithOne()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/investigations", """{"items":[],"next_cursor":null}""")
            .AddResponse("POST /api/v1/investigations", """{"code":"validation_failed","cause":{"kind":"no_open_investigation"}}""", 400);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("investigate", "INC-1", "-r", "slow")).ShouldBe(ExitCodes.Usage, cli.Error);

        cli.Error.ShouldContain("cavra investigate INC-1 -r slow --env prod\n");
    }

    [Fact]
    public async Task ScheduleAdd_SeveralEnvironmentsPossible_PrintsTheCommandWithOne()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "PUT /api/v1/schedules/nightly",
            """{"code":"validation_failed","errors":{"environment_profile":["rb-x supports several environments (staging, prod)."]},"cause":{"kind":"environment_choice","environments":["staging","prod"]}}""", 400);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("schedule", "add", "nightly", "--runbook", "rb-x", "--every", "1h")).ShouldBe(1);

        cli.Error.ShouldContain("--every 1h --env staging\n");
    }

    private static async Task<string> ValidateAsync(string devAndStagingPlan, string prodPlan)
    {
        const string Preview = "POST /api/v1/executions/preview";
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/runbooks/validate", """{"valid":true}""")
            .AddResponse(Preview, devAndStagingPlan).AddResponse(Preview, devAndStagingPlan).AddResponse(Preview, prodPlan);
        using var cli = new CliTestHarness(api);
        (await cli.RunAsync("runbook", "validate", cli.WriteFile("x.yaml", "hosts: web-1\nsteps: [{command: uptime}]\n"))).ShouldBe(0, cli.Error);
        return cli.Error;
    }
}
