using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class RunRecapOutputTests
{
    [Theory]
    [InlineData(""" "recap":{"cause":{"heading":"Vetoed","by":"anna","detail":"not now"}} """, "Vetoed by anna ... not now")]
    [InlineData(""" "recap":{"undo":{"status":"frozen","label":"Frozen","detail":"by policy"}} """, "frozen by policy")]
    [InlineData(""" "recap":{"undo":{"label":"Reversible"}},"undoable_until":"2999-01-08T10:00:00Z" """, "reversible until 2999-01-08 ... undo 7")]
    [InlineData(""" "steps":[{"step_number":1,"state":"failed","detail":"disk full"}] """, "step 1 failed ... disk full")]
    public async Task Show_WithOrWithoutARecap_PrintsWhatTheServerSent(string fields, string expected)
    {
        await using var api = await StandInApi.StartAsync();
        api.AddResponse("GET /api/v1/executions/7", $$"""{"session_id":7,"state":"failed",{{fields}}}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "show", "7")).ShouldBe(0, cli.Error);

        cli.Out.ShouldMention(expected);
    }
}
