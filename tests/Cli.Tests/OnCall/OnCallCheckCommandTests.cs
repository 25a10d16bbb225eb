using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.OnCall;

/// <summary>Tests <c>cavra on-call check</c>, which works without a server.</summary>
public sealed class OnCallCheckCommandTests
{
    [Theory]
    [InlineData("demo", 0, "demo/payments: ann until")]
    [InlineData("DEMO", 1, "\"DEMO\" ... tenants: demo.")]
    [InlineData("", 1, "on-call.json: schedule 1 (\"payments\"): tenant \"\" is empty")]
    public async Task OnCallCheck_ReportsResultInOutputAndExitCode(string tenant, int exitCode, string expected)
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("on-call.json", "\ufeff" + $$"""[{"name": "payments", "tenant": "{{tenant}}", "rotation": ["ann"], "start": "2020-01-01 09:00"}]""");

        (await cli.RunAsync(["on-call", "check", "on-call.json", "--tenant", "demo"])).ShouldBe(exitCode, cli.Error);

        (cli.Out + cli.Error).ShouldMention(expected);
    }
}
