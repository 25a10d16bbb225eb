using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Terminal;

public sealed class HelpTests
{
    [Fact]
    public async Task RootHelp_ListsEveryCommandOnce_InGroups()
    {
        using var cli = new CliRun();

        (await cli.RunAsync("--help")).ShouldBe(0);

        var lines = cli.Out.Split('\n');
        foreach (var command in CliApplication.CreateRootCommand(cli.Context()).Subcommands)
            lines.Count(line => line.StartsWith($"  {command.Name} ", StringComparison.Ordinal)).ShouldBe(1, command.Name);
        cli.Out.ShouldContain("\nCORE COMMANDS\n  run ");
        cli.Out.ShouldContain("\nEXAMPLES\n  $ cavra ");
    }

    [Fact]
    public async Task Details_AppearOnlyInTheCommandsOwnHelp()
    {
        using var parent = new CliRun();
        using var own = new CliRun();

        (await parent.RunAsync("evidence", "--help")).ShouldBe(0);
        (await own.RunAsync("evidence", "verify", "--help")).ShouldBe(0);

        parent.Out.ShouldContain("Verify evidence offline");
        parent.Out.ShouldNotContain("Exit codes:");
        own.Out.ShouldContain("Exit codes: 0 (intact)");
    }
}
