using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Schedules;

public sealed class ScheduleCommandTests
{
    private const string ScheduleJson = """
        {"name":"nightly","runbook_id":"rb-x","ticket_id":"SCHEDULE-nightly","environment_profile":null,"validation_mode":null,"inputs":{},"reason":null,
         "cron":"0 3 * * *","every":null,"anchor":null,"time_zone":"Europe/Berlin","quiet":["sat-sun"],"jitter":null,"catch_up":"skip","max_lateness":null,
         "overlap":"skip","paused":null,"owner":"otto","version":7,"updated_at":"2026-01-02T12:00:00.000Z","updated_by":"otto","refused_in_a_row":3,
         "last_run":{"at":"2026-01-02T02:00:00.000Z","outcome":"refused","due_at":"2026-01-02T02:00:00.000Z","last_due_at":null,"count":1,
         "code":"policy_denied","detail":"no","session_id":null,"state":null,"by":null},
         "next":[{"at":"2026-01-05T02:00:00.000Z","local":"Mon 2026-01-05 03:00:00 +01:00"}]}
        """;

    [Fact]
    public async Task ScheduleAdd_SendsOptionsAndPrintsNextRunTimes()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("PUT /api/v1/schedules/nightly", ScheduleJson, 201);
        using var cli = new CliTestHarness(api);

        var exitCode = await cli.RunAsync(
            "schedule",
            "add",
            "nightly",
            "--runbook",
            "rb-x",
            "--input",
            "days=7",
            "--cron",
            "0 3 * * *",
            "--zone",
            "Europe/Berlin",
            "--quiet",
            "sat-sun",
            "--quiet",
            "22:00-02:00",
            "--catch-up",
            "once",
            "--max-lateness",
            "2h"
        );

        exitCode.ShouldBe(0, cli.Error);
        var body = JsonDocument.Parse(api.GetSingleRequest("PUT", "/api/v1/schedules/nightly").Body).RootElement;
        body.GetProperty("inputs").GetProperty("days").GetInt32().ShouldBe(7);
        body.GetProperty("quiet").GetArrayLength().ShouldBe(2);
        (body.GetProperty("catch_up").GetString(), body.GetProperty("version").GetInt32()).ShouldBe(("once", 0));
        cli.Out.ShouldContain("Mon 2026-01-05 03:00:00 +01:00");
    }

    [Theory]
    [InlineData("schedule", "add", "nightly", "--runbook", "rb-x")]
    [InlineData("schedule", "add", "nightly", "--runbook", "rb-x", "--cron", "0 3 * * *", "--every", "1h")]
    [InlineData("schedule", "add", "nightly", "--cron", "0 3 * * *")]
    [InlineData("schedule", "next")]
    [InlineData("schedule", "pause", "nightly")]
    public async Task Schedule_InvalidArguments_SendsNoRequest(params string[] args)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(args)).ShouldBe(2);

        api.Requests.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("true", true)]
    [InlineData("false", false)]
    public async Task ScheduleShow_OnlyReads_SaysWhetherStepsAreLeftOut(string onlyReads, bool isShown)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/schedules/nightly", $$"""{"name":"nightly","only_reads":{{onlyReads}} }""")
            .AddResponse("GET /api/v1/schedules/nightly/runs", """{"items":[]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("schedule", "show", "nightly")).ShouldBe(0, cli.Error);

        cli.Out.Contains("read-only steps", StringComparison.Ordinal).ShouldBe(isShown);
    }

    [Fact]
    public async Task ScheduleList_RejectedStarts_PrintsCountAndCode()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "GET /api/v1/schedules?limit=200",
            $$"""{"items":[{{ScheduleJson}}],"next_cursor":null}"""
        );
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("schedule", "list")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("rejected 3 times in a row");
        cli.Out.ShouldContain("rejected: policy_denied");
    }

    [Fact]
    public async Task ScheduleRun_PrintsWatchCommand()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "POST /api/v1/schedules/nightly/run", """{"at":"2026-01-02T02:00:00.000Z","outcome":"started","session_id":17,"by":"otto"}""", 201);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("schedule", "run", "nightly")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("cavra run watch 17");
    }
}
