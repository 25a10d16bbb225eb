using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class RunAnswerCommandTests
{
    private const string Run = """
        {"session_id":7,"state":"paused","reason":null,"current_step":2,"question_id":9,"steps":[
         {"step_number":1,"name":"Ask","state":"succeeded","ask":{"text":"Is the replica healthy?","answers":["yes"]} },
         {"step_number":2,"name":"Ask again","state":"pending","ask":{"text":"Delete the old primary?","answers":["yes"]} }]}
        """;

    [Theory]
    [InlineData("y\n", true)]
    [InlineData("\n", false)]
    public async Task Answer_AtATerminalWithoutAQuestionId_AnswersOnlyTheConfirmedQuestion(string input, bool isSent)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/executions/7", Run)
            .AddResponse("POST /api/v1/executions/7/answer", Run);
        using var cli = new CliTestHarness(api) { IsTerminal = true, CanPrompt = true, Input = input };

        (await cli.RunAsync("run", "answer", "7", "--answer", "yes") == 0).ShouldBe(isSent, cli.Error);

        cli.Out.ShouldContain("Delete the old primary?");
        api.Requests.Count(request => request.Method == "POST" && request.Body.Contains("\"question_id\":9", StringComparison.Ordinal))
            .ShouldBe(isSent ? 1 : 0);
    }
}
