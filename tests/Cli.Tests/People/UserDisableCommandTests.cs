using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.People;

public sealed class UserDisableCommandTests
{
    private const string Block = """{"schedule":"backup","reason":"Its owner is cat.","remedy":"Resume it."}""";

    [Theory]
    [InlineData(false, "", 0)]
    [InlineData(true, "y\n", 0)]
    [InlineData(true, "n\n", 1)]
    public async Task Disable_StopsASchedule_NamesItFirst_AndAsksOnlyAtATerminal(bool isTerminal, string answer, int exitCode)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/users/cat/removal", $$"""{"schedules":[{{Block}}]}""")
            .AddResponse("POST /api/v1/users/cat/disable", """{"user":{"name":"cat","state":"disabled"},"ended":["run 7 of cat"],"continuing_runs":[5]}""");
        using var cli = new CliTestHarness(api) { IsTerminal = isTerminal, CanPrompt = isTerminal, Input = answer };

        (await cli.RunAsync("user", "disable", "cat")).ShouldBe(exitCode, cli.Error);

        cli.Error.ShouldMention("backup ... Its owner is cat. ... Resume it.");
        api.Requests.Any(request => request.Method == "POST").ShouldBe(exitCode == 0);
        if (exitCode == 0) cli.Out.ReplaceLineEndings(" ").ShouldMention("run 7 of cat ... run cancel 5");
    }

    [Fact]
    public async Task ScheduleList_BlockedSchedule_ShowsReasonAndRemedy()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/schedules", $$"""{"items":[{"name":"backup","every":"1h","blocked":{{Block}}}]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("schedule", "list")).ShouldBe(0, cli.Error);

        cli.Out.ShouldMention("backup ... blocked");
        cli.Error.ShouldMention("Its owner is cat. ... Resume it.");
    }
}
