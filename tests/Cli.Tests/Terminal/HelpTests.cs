using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Terminal;

public sealed class HelpTests
{
    [Fact]
    public async Task RootHelp_ListsEachCommandOnceInGroups()
    {
        using var cli = new CliTestHarness();

        (await cli.RunAsync("--help")).ShouldBe(0);

        var lines = cli.Out.Split('\n');
        foreach (var command in CliApplication.CreateRootCommand(cli.CreateContext()).Subcommands)
            lines.Count(line => line.StartsWith($"  {command.Name} ", StringComparison.Ordinal)).ShouldBe(1, command.Name);
        cli.Out.ShouldContain("\nCORE COMMANDS\n  run ");
        cli.Out.ShouldContain("\nEXAMPLES\n  $ cavra ");
    }

    [Fact]
    public async Task Help_Details_AppearOnlyInOwnCommandHelp()
    {
        using var parent = new CliTestHarness();
        using var subcommand = new CliTestHarness();

        (await parent.RunAsync("evidence", "--help")).ShouldBe(0);
        (await subcommand.RunAsync("evidence", "verify", "--help")).ShouldBe(0);

        parent.Out.ShouldContain("Verify evidence offline");
        parent.Out.ShouldNotContain("Exit codes:");
        subcommand.Out.ShouldContain("Exit codes: 0 (intact)");
    }
}
