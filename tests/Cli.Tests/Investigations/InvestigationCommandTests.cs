using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Investigations;

/// <summary>Tests <c>cavra investigate</c> and <c>cavra do</c>. See docs/guides/investigations.md.</summary>
public sealed class InvestigationCommandTests
{
    private const string InvestigationsPath = "/api/v1/investigations";
    private const string OwnInvestigationJson = """{"investigation_id":9,"ticket_id":"INC-1","people":["ann"],"opened_at":"2026-01-02T03:04:05Z"}""";

    [Fact]
    public async Task Do_ForwardsCommandOutputAndExitCode()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/commands", ApiResponseSamples.BuildSession("queued", lastEvent: 1), 201)
            .AddResponse("GET /api/v1/executions/7", ApiResponseSamples.BuildSession("failed", lastEvent: 5).Replace("\"exit_code\":0", "\"exit_code\":3", StringComparison.Ordinal))
            .AddEventScript(async connection =>
            {
                await connection.SendAsync(ApiResponseSamples.BuildEvent(1, "session.queued", """{"from":null,"to":"queued"}"""));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(2, "execution.step.started", step: 1));
                await connection.SendAsync(ApiResponseSamples.BuildOutputEvent(3, 1, "one\ntwo"));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(4, "execution.step.failed", """{"reason":"exit_code","exit_code":3}""", 1));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(5, "session.failed", """{"from":"executing","to":"failed"}"""));
                await connection.CloseAsync(1000);
            });
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("do", "--hosts", "role=web", "--rollback", "ls", "--", "grep", "a b", "/x")).ShouldBe(3, cli.Error);

        cli.Out.ShouldBe("one\ntwo\n");
        api.GetSingleRequest("POST", "/api/v1/commands").Body
            .ShouldBe("""{"command":"grep \u0027a b\u0027 /x","rollback":"ls","hosts":["role=web"],"diff":true,"use_joined":true}""");
    }

    [Fact]
    public async Task Do_MultipleInvestigations_RequiresTicketOption()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/commands", """{"code":"validation_failed","errors":{"ticket_id":["is required"]}}""", 400)
            .AddResponse("GET /api/v1/me", """{"subject":"ann"}""")
            .AddResponse("GET " + InvestigationsPath, $$"""{"items":[{{OwnInvestigationJson}},{"investigation_id":8,"ticket_id":"INC-0","people":["bob","ann"]}],"next_cursor":null}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("do", "--", "ls")).ShouldBe(ExitCodes.Usage);

        cli.Error.ShouldContain("--ticket INC-1 or INC-0");
        api.Requests.Single(r => r.Method == "POST").Body.ShouldContain("use_joined");
    }

    [Fact]
    public async Task Comment_OnlyTicketHasLapsed_IsNotAddedToIt()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/me", """{"subject":"ann"}""")
            .AddResponse("GET " + InvestigationsPath, """{"items":[{"investigation_id":9,"ticket_id":"INC-1","people":["ann"],"lapsed":true}]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("do", "--comment", "unrelated")).ShouldBe(ExitCodes.Usage, cli.Error);

        api.Requests.ShouldAllBe(request => request.Method == "GET");
    }

    [Fact]
    public async Task Hint_TicketWithShellSyntax_IsQuoted()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET " + InvestigationsPath, """{"items":[]}""");
        using var cli = new CliTestHarness(api);

        await cli.RunAsync("investigate", "INC $(id)", "--close", "done");

        cli.Error.ShouldContain("investigate 'INC $(id)' --environment");
    }

    [Theory]
    [InlineData("do")]
    [InlineData("do", "--comment", "x", "--", "ls")]
    [InlineData("investigate", "--close", "done")]
    public async Task DoAndInvestigate_InvalidArguments_SendNoRequest(params string[] args)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(args)).ShouldBe(ExitCodes.Usage);

        api.Requests.ShouldBeEmpty();
    }
}
