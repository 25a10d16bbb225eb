using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Connection;

public sealed class RemoveCommandTests
{
    [Theory]
    [InlineData("host remove a", "hosts", false, "", 0)]
    [InlineData("host remove a", "hosts", true, "y\n", 0)]
    [InlineData("host remove a --yes", "hosts", true, "", 0)]
    [InlineData("host remove a", "hosts", true, "n\n", 1)]
    [InlineData("notification channel remove a", "notification-channels", true, "n\n", 1)]
    [InlineData("runbook remove a", "runbooks", true, "n\n", 1)]
    [InlineData("source remove a", "sources", true, "n\n", 1)]
    [InlineData("account remove a", "accounts", true, "n\n", 1)]
    public async Task Remove_HasDependents_NamesThemFirst_AndAsksOnlyAtATerminal(
        string line, string collection, bool isTerminal, string answer, int exitCode)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse($"GET /api/v1/{collection}/a/removal", """{"dependents":[{"kind":"schedule","name":"nightly"}],"hidden_count":0}""")
            .AddResponse($"DELETE /api/v1/{collection}/a", """{"name":"a"}""");
        using var cli = new CliTestHarness(api) { IsTerminal = isTerminal, CanPrompt = isTerminal, Input = answer };

        (await cli.RunAsync(line.Split(' '))).ShouldBe(exitCode, cli.Error);

        cli.Error.ShouldContain("schedule nightly");
        api.Requests.Any(request => request.Method == "DELETE").ShouldBe(exitCode == 0);
    }

    [Fact]
    public async Task RemoveHost_JumpHostOfADatabase_NamesItAndItsEditCommand()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/hosts/gate/removal", """{"dependents":[{"kind":"database","name":"shop"}],"hidden_count":0}""")
            .AddResponse("DELETE /api/v1/hosts/gate", """{"code":"host_in_use","detail":"It is a jump host.","status":409}""", 409);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("host", "remove", "gate")).ShouldBe(1);

        cli.Error.ReplaceLineEndings(" ").ShouldMention("used by database shop ... host_in_use ... db edit ... --jump-host");
    }
}
