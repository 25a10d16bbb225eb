using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runs;

public sealed class ApproveExitStatusTests
{
    [Theory]
    [InlineData("--watch", 0)]
    [InlineData("--exit-status", 1)]
    public async Task Approve_RunFails_ReportsItOnlyOnRequest(string option, int expected)
    {
        await using var api = await StandInApi.StartAsync();
        api.AddResponse("GET /api/v1/executions/7", """{"session_id":7,"state":"waiting_for_approval"}""");
        api.AddResponse("GET /api/v1/approvals", """{"items":[]}""");
        api.AddResponse("POST /api/v1/executions/7/approve", """{"session_id":7,"state":"failed"}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("approve", "7", "--step", "1", option)).ShouldBe(expected, cli.Error);
        cli.Out.ShouldContain("approved");
    }
}
