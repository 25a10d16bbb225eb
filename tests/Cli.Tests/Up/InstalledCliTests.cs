using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Up;

/// <summary>Tests how the installed CLI differs from the CLI started by a source checkout's script.</summary>
[Trait("Tier", "Slow")]
public sealed class InstalledCliTests
{
    [Fact]
    public void CommandName_MatchesHowCliWasStarted()
    {
        using var cli = new CliTestHarness();

        cli.CreateContext().CommandName.ShouldBe("cavra");
        cli.WithVariable("CAVRA_HOME", cli.Folder).CreateContext().CommandName.ShouldBe("./cavra");
        cli.WithVariable("CAVRA_HOME", "/src/cavra-actors").CreateContext().CommandName.ShouldBe("/src/cavra-actors/cavra");
    }

    [Fact]
    public async Task EnsureInstalled_MissingDependency_PrintsItAndThrows()
    {
        using var cli = new CliTestHarness();
        var script = cli.WriteFile("requirements", "echo \"cavra: error: needed for $1: postgresql-15\" >&2; exit 1\n");

        var failure = await Should.ThrowAsync<CliFailureException>(
            () => SystemDependencyInstaller.EnsureInstalledAsync(cli.CreateContext(), "up", script));

        failure.Message.ShouldContain("`up` cannot start");
        cli.Error.ShouldContain("needed for up: postgresql-15");
    }

    [Fact]
    public async Task EnsureInstalled_SourceCheckout_SkipsCheck()
    {
        using var cli = new CliTestHarness();
        cli.WithVariable("CAVRA_HOME", cli.Folder);

        await SystemDependencyInstaller.EnsureInstalledAsync(cli.CreateContext(), "up", cli.WriteFile("requirements", "exit 1\n"));
    }
}
