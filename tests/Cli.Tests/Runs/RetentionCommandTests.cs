using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class RetentionCommandTests
{
    private const string RetentionPath = "/api/v1/retention";

    [Fact]
    public async Task RetentionStatus_LastSweepFailed_PrintsReasonAndFails()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "GET " + RetentionPath,
            """
            {"enabled":true,"holds":2,"rules":[{"environment":"prod","output_days":365,"events_days":null}],
             "last_sweep":{"began_at":"2026-12-20T01:00:00Z","ended_at":"2026-12-20T02:00:00Z","archived":7,"output_removed":5,"events_removed":0,"problem":"archive full"}}
            """);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("retention", "status")).ShouldBe(1, cli.Error);

        foreach (var text in new[] { "archive full", "365 d", "kept" }) cli.Out.ShouldContain(text);
    }

    [Fact]
    public async Task RetentionHold_SendsRunOrTicketWithReason()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse($"POST {RetentionPath}/holds", """{"kind":"ticket","subject":"INC-1"}""", 201)
            .AddResponse($"DELETE {RetentionPath}/holds/run%3A7", """{"kind":"run","subject":"7"}""")
            .AddResponse($"DELETE {RetentionPath}/holds/run:7", """{"kind":"run","subject":"7"}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("retention", "hold", "--ticket", "INC-1", "--reason", "claim")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("retention", "lift", "--run", "7")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("retention", "hold", "--reason", "neither")).ShouldBe(2);

        api.Requests.First().Body.ShouldBe("""{"ticket":"INC-1","reason":"claim"}""");
    }
}
