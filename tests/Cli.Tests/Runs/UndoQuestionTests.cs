using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class UndoQuestionTests
{
    private const string Offer = """
        {"undone":["sed -i s/1/2/ app.conf"],"not_undone":[
          {"session_id":5,"step_number":3,"name":"cp b b.bak","detail":"a copy","selection_id":"5/3"},
          {"session_id":5,"step_number":2,"name":"cp a a.bak","detail":"a copy","selection_id":"5/2"},
          {"session_id":5,"step_number":4,"name":"./check","detail":"it has no automatic undo"}]}
        """;

    [Theory]
    [InlineData(true, "\n", "[]")]
    [InlineData(true, "3\n2\n", """["5/3"]""")]
    [InlineData(true, "all\n", """["5/2","5/3"]""")]
    [InlineData(false, "all\n", null)]
    public async Task UndoAll_OnlyAPersonSelectsMore(bool isTerminal, string input, string? expected)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/executions/undo/preview", Offer)
            .AddResponse("POST /api/v1/executions/undo", """{"session_id":7,"state":"completed"}""");
        using var cli = new CliTestHarness(api) { IsTerminal = isTerminal, CanPrompt = isTerminal, Input = input };

        (await cli.RunAsync("run", "undo", "--all", "FIX-1")).ShouldBe(0, cli.Error);

        var body = api.Requests.Last(request => request.Body.Contains("FIX-1", StringComparison.Ordinal)).Body;
        (JsonElement.Parse(body).TryGetProperty("also_undo", out var selected) ? selected.GetRawText() : null).ShouldBe(expected);
    }
}
