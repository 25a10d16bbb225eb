using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class UndoTicketSelectionTests
{
    private const string Read = """{"effect":{"action":"read","reversal":"not_needed"}}""";
    private const string UnprovenRead = """{"effect":{"action":"unknown","reversal":"none"}}""";
    private const string Change = """{"effect":{"action":"change","reversal":"exact"}}""";
    private const string IrreversibleChange = """{"effect":{"action":"change","reversal":"none"}}""";
    private const string ManualChange = """{"effect":{"action":"unknown","reversal":"command"}}""";

    [Theory]
    [InlineData(Change, Read, "completed", 5)]
    [InlineData(Change, Read, "running", 5)]
    [InlineData(Change, UnprovenRead, "failed", 5)]
    [InlineData(Change, Read + "," + Change, "completed", 6)]
    [InlineData(Change, IrreversibleChange, "completed", 6)]
    [InlineData(Change, ManualChange, "completed", 6)]
    [InlineData(Change, "", "completed", 6)]
    [InlineData(Read, Read, "completed", 6)]
    public async Task Undo_TicketWithTwoRuns_SkipsOnlyReads(string olderSteps, string newerSteps, string newerState, int expected)
    {
        var page = $$"""{"items":[{"session_id":6,"state":"{{newerState}}"},{"session_id":5,"state":"completed"}]}""";
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions", page)
            .AddResponse("GET /api/v1/executions/5", $$"""{"session_id":5,"steps":[{{olderSteps}}]}""")
            .AddResponse("GET /api/v1/executions/6", $$"""{"session_id":6,"steps":[{{newerSteps}}]}""")
            .AddResponse($"POST /api/v1/executions/{expected}/undo", """{"session_id":7,"state":"queued"}""")
            .AddResponse("GET /api/v1/executions/7", """{"session_id":7,"state":"completed"}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "undo", "FIX-1")).ShouldBe(0, cli.Error);

        api.Requests.Single(request => request.Method == "POST").Path.ShouldBe($"/api/v1/executions/{expected}/undo");
        cli.Error.Contains("run undo --all FIX-1", StringComparison.Ordinal).ShouldBe(olderSteps == Change && expected == 6);
    }
}
