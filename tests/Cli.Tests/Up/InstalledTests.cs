using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Up;

/// <summary>Tests how the installed CLI differs from the CLI started by a source checkout's script.</summary>
[Trait("Tier", "Slow")]
public sealed class InstalledTests
{
    [Fact]
    public void Hints_NameWhatThePersonTyped()
    {
        using var cli = new CliRun();

        cli.Context().CommandName.ShouldBe("cavra");
        cli.With("CAVRA_HOME", cli.Folder).Context().CommandName.ShouldBe("./cavra");
        cli.With("CAVRA_HOME", "/src/cavra-actors").Context().CommandName.ShouldBe("/src/cavra-actors/cavra");
    }

    [Fact]
    public async Task Requirements_Missing_AreNamedAndNothingStarts()
    {
        using var cli = new CliRun();
        var script = cli.File("requirements", "echo \"cavra: error: needed for $1: postgresql-15\" >&2; exit 1\n");

        var failure = await Should.ThrowAsync<CliFailureException>(() => SystemDependencyInstaller.EnsureInstalledAsync(cli.Context(), "up", script));

        failure.Message.ShouldContain("`up` cannot start");
        cli.Error.ShouldContain("needed for up: postgresql-15");
    }

    [Fact]
    public async Task Requirements_OfACheckout_AreItsScriptsBusiness()
    {
        using var cli = new CliRun();
        cli.With("CAVRA_HOME", cli.Folder);

        await SystemDependencyInstaller.EnsureInstalledAsync(cli.Context(), "up", cli.File("requirements", "exit 1\n"));
    }
}
