using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Terminal;

/// <summary>Verifies that a value starting with <c>@</c> is literal text and is never expanded as a response file.</summary>
public sealed class AtSignTests
{
    [Theory]
    [InlineData("@daily", "run", "comment", "17", "@daily")]
    [InlineData("@anna please look", "run", "comment", "17", "@anna please look")]
    [InlineData("@ann asked for it", "run", "cancel", "17", "--reason", "@ann asked for it")]
    [InlineData("@ann asked for it", "run", "cancel", "17", "--reason=@ann asked for it")]
    [InlineData("@daily", "schedule", "next", "--cron", "@daily")]
    public async Task ValueThatBeginsWithAt_IsSentAsItStands(string value, params string[] args)
    {
        await using var api = (await StandInApi.StartAsync())
            .On("POST /api/v1/executions/17/comments", "{}", 201)
            .On("POST /api/v1/executions/17/cancel", "{}")
            .On("POST /api/v1/schedules/preview", """{"next":[]}""");
        using var cli = new CliRun(api);

        (await cli.RunAsync(args)).ShouldBe(0, cli.Error);

        api.Requests.ShouldContain(r => r.Body.Contains($"\"{value}\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task FileOfThatName_IsNotRead()
    {
        await using var api = (await StandInApi.StartAsync()).On("POST /api/v1/executions/17/comments", "{}", 201);
        using var cli = new CliRun(api);
        var file = cli.File("words", "--withdraw\ncmt-1");

        (await cli.RunAsync("run", "comment", "17", "@" + file)).ShouldBe(0, cli.Error);

        api.Single("POST", "/api/v1/executions/17/comments").Body.ShouldContain("words");
    }
}
