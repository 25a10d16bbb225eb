using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Terminal;

/// <summary>Tests that errors state each problem once and advise the options of the command that was used.</summary>
public sealed class AdviceTests
{
    [Theory]
    [InlineData("""{"code":"policy_denied","detail":"Step 1 (A) is denied: Not here.","rules":[{"id":"deny.a","reason":"Not here."}]}""", "rule deny.a")]
    [InlineData("""{"code":"hosts_invalid","detail":"Step 1: Not here.","errors":{"steps.1.hosts":["Not here."],"steps.2.hosts":["Not here."]}}""", "steps.2.hosts")]
    public async Task RunStart_Refused_PrintsSentenceOnce(string problem, string expected)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions", problem, 422);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-a")).ShouldBe(1);

        cli.Error.Split("Not here.").Length.ShouldBe(2, cli.Error);
        cli.Error.ShouldContain(expected);
    }

    [Theory]
    [InlineData(new string[0], true)]
    [InlineData(new[] { "--env", "dev" }, false)]
    public async Task RunStart_ClusterInOtherEnvironment_SuggestsProfileUnlessOneWasChosen(string[] options, bool isSuggested)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/executions", """{"code":"kube_cluster_invalid","detail":"Step 1: shop is in prod."}""", 422)
            .AddResponse("POST /api/v1/executions", """{"code":"environment_profile_not_derivable"}""", 422);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(["run", "start", "rb-a", .. options])).ShouldBe(1);

        cli.Error.Contains("--profile", StringComparison.Ordinal).ShouldBe(isSuggested, cli.Error);
    }

    [Fact]
    public async Task Do_RollbackRequired_AdvisesItsOptions()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/executions/7/commands", """{"code":"rollback_required","detail":"Add a rollback, or set irreversible: true."}""", 422);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("do", "--run", "7", "--", "touch", "a")).ShouldBe(1);

        cli.Error.Split("--rollback COMMAND").Length.ShouldBe(2, cli.Error);
        cli.Error.ShouldContain("--no-rollback");
        cli.Error.ShouldNotContain("irreversible");
    }
}
