using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Terminal;

/// <summary>Verifies that a value starting with <c>@</c> is literal text and is never expanded as a response file.</summary>
public sealed class AtSignArgumentTests
{
    [Theory]
    [InlineData("@daily", "run", "comment", "17", "@daily")]
    [InlineData("@anna please look", "run", "comment", "17", "@anna please look")]
    [InlineData("@ann asked for it", "run", "cancel", "17", "--reason", "@ann asked for it")]
    [InlineData("@ann asked for it", "run", "cancel", "17", "--reason=@ann asked for it")]
    [InlineData("@daily", "schedule", "next", "--cron", "@daily")]
    public async Task Parse_ValueStartingWithAt_IsSentUnchanged(string value, params string[] args)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/executions/17/comments", "{}", 201)
            .AddResponse("POST /api/v1/executions/17/cancel", "{}")
            .AddResponse("POST /api/v1/schedules/preview", """{"next":[]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(args)).ShouldBe(0, cli.Error);

        api.Requests.ShouldContain(r => r.Body.Contains($"\"{value}\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Parse_AtSignBeforeExistingFile_DoesNotReadFile()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions/17/comments", "{}", 201);
        using var cli = new CliTestHarness(api);
        var file = cli.WriteFile("words", "--withdraw\ncmt-1");

        (await cli.RunAsync("run", "comment", "17", "@" + file)).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", "/api/v1/executions/17/comments").Body.ShouldContain("words");
    }
}
