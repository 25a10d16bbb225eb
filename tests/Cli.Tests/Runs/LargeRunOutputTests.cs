using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

/// <summary>Verifies that the CLI uses the brief form for text output, and the full form for JSON output.</summary>
public sealed class LargeRunOutputTests
{
    private const string GetRunRoute = "GET /api/v1/executions/7";

    private const string BriefRun = """
        {"session_id":7,"state":"failed","last_event_seq":2,"steps":[{"step_number":1,"name":"Drain (web-1)","state":"succeeded"}],
         "approvals":[{"approval_id":"a-1","step_numbers":[1],"covers":{"count":5000,"first":1,"last":9999},"state":"approved",
                       "quorum":"1 of approver","votes":[{"by":"anna","approved":true}]}],
         "summary":{"complete":false,"step_count":10000,"step_states":[{"state":"succeeded","count":9999},{"state":"failed","count":1}],
                    "host_counts":{"total":1000,"succeeded":999,"failed":1},
                    "hosts":[{"host":"web-500","state":"failed","steps_done":9,"step_count":10,"step_number":5000,
                              "failure":{"state":"failed","exit_code":3,"detail":"disk full"}}]}}
        """;

    [Fact]
    public async Task RunShow_TextAndJson_RequestBriefAndFullForm()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(GetRunRoute, BriefRun).AddResponse("GET /api/v1/approvals", "{}");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "show", "7")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("run", "show", "7", "-o", "json")).ShouldBe(0, cli.Error);

        api.Requests.Select(r => r.IsBrief).ShouldBe([true, true, false]);
    }

    [Theory]
    [InlineData("Showing 1 of 10000 steps")]
    [InlineData("10000 steps: 9999 succeeded, 1 failed")]
    [InlineData("1000 hosts: 999 succeeded, 1 failed")]
    [InlineData("9 of 10")]
    [InlineData("disk full")]
    [InlineData("step 1 to 9999 (5000 steps): approved")]
    public async Task RunShow_LargeRun_PrintsTotals(string expected)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(GetRunRoute, BriefRun);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "show", "7")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain(expected);
    }

    [Theory]
    [InlineData("show", "1 of 9000 steps ... 9000 steps: 8999 succeeded ... 8 of 9")]
    [InlineData("watch", "8999 of 9000 steps succeeded")]
    public async Task LargeRun_WithPreviews_CountsThemAsPartOfTheirSteps(string command, string expected)
    {
        var run = JsonNode.Parse(BriefRun)!;
        run["steps"]!.AsArray().Add(JsonNode.Parse("""{"step_number":2,"name":"What would change: Edit","state":"succeeded","is_preview":true,"serves_step":3}"""));
        run["summary"]!["without_previews"] = JsonNode.Parse("""[{"state":"succeeded","count":8999},{"state":"failed","count":1}]""");
        run["summary"]!["hosts"]![0]!["preview_count"] = 1;
        run["summary"]!["hosts"]![0]!["previews_done"] = 1;
        await using var api = (await StandInApi.StartAsync()).AddResponse(GetRunRoute, run.ToJsonString()).AddEventScript(async connection =>
        {
            await connection.SendAsync(ApiResponseSamples.BuildEvent(1, "execution.step.started", step: 1));
            await connection.SendAsync(ApiResponseSamples.BuildEvent(2, "session.failed", """{"to":"failed"}"""));
            await connection.CloseAsync(1000);
        });
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", command, "7")).ShouldBe(command == "watch" ? 1 : 0, cli.Error);

        cli.Out.ReplaceLineEndings(" ").ShouldMention(expected);
        cli.Out.ShouldNotContain("What would change");
    }

    [Fact]
    public async Task RunWatch_EventOfOmittedStep_LoadsItsName()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(GetRunRoute, BriefRun)
            .AddResponse(GetRunRoute + "/steps?from=4901&limit=100", """{"items":[{"step_number":4950,"name":"Restart (web-495)"}]}""")
            .AddEventScript(async connection =>
            {
                await connection.SendAsync(ApiResponseSamples.BuildEvent(1, "execution.step.started", step: 4950));
                await connection.SendAsync(ApiResponseSamples.BuildEvent(2, "session.failed", """{"to":"failed"}"""));
                await connection.CloseAsync(1000);
            });
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "watch", "7")).ShouldBe(1, cli.Error);

        cli.Out.ShouldContain("step 4950 Restart (web-495): started");
        cli.Out.ShouldContain("9999 of 10000 steps succeeded");
    }

    [Fact]
    public async Task RunWatch_PastEventsOnTerminal_PrintsAllWithoutRedrawingForEach()
    {
        const int Steps = 300;
        var run = BriefRun.Replace("\"last_event_seq\":2", $"\"last_event_seq\":{Steps + 1}", StringComparison.Ordinal);
        await using var api = (await StandInApi.StartAsync()).AddResponse(GetRunRoute, run).AddEventScript(async connection =>
        {
            for (var n = 1; n <= Steps; n++) await connection.SendAsync(ApiResponseSamples.BuildEvent(n, "execution.step.started", step: n));
            await connection.SendAsync(ApiResponseSamples.BuildEvent(Steps + 1, "session.failed", """{"to":"failed"}"""));
            await connection.CloseAsync(1000);
        });
        using var cli = new CliTestHarness(api) { IsTerminal = true };

        (await cli.RunAsync("run", "watch", "7")).ShouldBe(1, cli.Error);

        cli.Out.AsSpan().Count(": started").ShouldBe(Steps);
        cli.Out.ShouldContain($"run 7 failed, step {Steps} of 10000");
        cli.Out.AsSpan().Count(" of 10000").ShouldBeLessThan(20);
    }

    [Theory]
    [InlineData("", "/steps?from=4801&limit=200")]
    [InlineData("&step=4950", "/steps?from=4950&limit=1", "--step", "4950")]
    [InlineData("", "/steps?from=4950&limit=200&host=web-495", "--host", "web-495")]
    public async Task RunLogs_OutputOfOmittedStep_LoadsOnlyItsName(string eventFilter, string stepsPath, params string[] options)
    {
        var output = BuildOutputEvent(2, step: 4950);
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(GetRunRoute, BriefRun)
            .AddResponse($"{GetRunRoute}/events?since=0&limit=1000{eventFilter}", $$"""{"events":[{{output}}],"next":2}""")
            .AddResponse(GetRunRoute + stepsPath, """{"items":[{"step_number":4950,"name":"Restart (web-495)"}]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(["run", "logs", "7", .. options])).ShouldBe(0, cli.Error);

        cli.Out.ShouldBe($"==> step 4950: Restart (web-495)\n{(options.Contains("--host") ? "" : "web-495 | ")}done\n");
        api.Requests.Select(r => r.IsBrief).ShouldBe([true, false, false]);
    }

    [Fact]
    public async Task RunLogs_StepNamesFailToLoad_PrintsLogsWithoutNames()
    {
        var events = $$"""{"events":[{{BuildOutputEvent(1, step: 4950)}},{{BuildOutputEvent(2, step: 6000)}}],"next":2}""";
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(GetRunRoute, BriefRun).AddResponse($"{GetRunRoute}/events?since=0&limit=1000", events);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "logs", "7")).ShouldBe(0, cli.Error);

        cli.Out.ShouldBe("==> step 4950\nweb-495 | done\n==> step 6000\nweb-495 | done\n");
        api.Requests.Count.ShouldBe(3);
    }

    [Fact]
    public async Task RunHosts_UnknownRun_ReportsThat()
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "hosts", "7", "--state", "failed")).ShouldBe(1);

        api.GetSingleRequest("GET", "/api/v1/executions/7/hosts?limit=50&state=failed");
        cli.Error.ShouldMention("not_found");
    }

    private static string BuildOutputEvent(int id, int step) =>
        ApiResponseSamples.BuildEvent(id, "execution.step.output", """{"chunk_type":"stdout","data":"done\n","host":"web-495"}""", step: step);
}
