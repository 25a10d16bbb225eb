using Cavra.Actors.Deploy.Packages;

namespace Cavra.Actors.Deploy;

/// <summary>Tests when <c>./cavra</c> rebuilds. A stand-in for the SDK copies a source file to the output and records each build.</summary>
public sealed class LauncherRebuildTests : IDisposable
{
    private const string SdkStandInScript = """
        #!/bin/sh
        [ "$1" = build ] || exit 0
        mkdir -p artifacts/obj/Cli/release artifacts/bin/Cli/release artifacts/bin/Simulator/release
        cp src/Program.cs artifacts/obj/Cli/release/Cavra.Actors.Cli.dll
        touch artifacts/bin/Cli/release/Cavra.Actors.Cli.dll artifacts/bin/Simulator/release/Cavra.Actors.Simulator.dll
        echo "$*" >>../builds
        [ ! -e ../during-build ] || sh ../during-build >../during-build.out 2>&1 || true
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-built-").FullName;

    [Fact]
    public async Task Launcher_BuiltCheckoutMovedOrCopied_DoesNotRebuild()
    {
        await CreateCheckoutAsync("first");
        (await LaunchAndCountBuildsAsync("first")).ShouldBe(1);
        (await LaunchAndCountBuildsAsync("first")).ShouldBe(0);

        await RunCommandAsync("cp -a first copied && mv first moved");

        (await LaunchAndCountBuildsAsync("copied")).ShouldBe(0);
        (await LaunchAndCountBuildsAsync("moved")).ShouldBe(0);
    }

    [Theory]
    [InlineData("echo edited >src/Program.cs")]
    [InlineData("rm src/Other.cs")]
    [InlineData("mv src/Other.cs src/Another.cs")]
    [InlineData("echo edited >src/Program.cs && dotnet build && echo first >src/Program.cs")]
    public async Task Launcher_SourcesDifferFromBinaries_RebuildsOnce(string change)
    {
        await CreateCheckoutAsync("changed");
        await LaunchAndCountBuildsAsync("changed");

        await RunCommandAsync($"cd changed && {change}");

        (await LaunchAndCountBuildsAsync("changed")).ShouldBe(1);
        (await LaunchAndCountBuildsAsync("changed")).ShouldBe(0);
    }

    [Fact]
    public async Task Analyze_AfterAnOrdinaryBuild_RunsTheAnalyzersAndIsReused()
    {
        await CreateCheckoutAsync("linted");

        await RunCommandAsync("./linted/cavra simulate && ./linted/cavra analyze && ./linted/cavra simulate");

        var builds = await File.ReadAllLinesAsync(Path.Combine(_folder, "builds"));
        builds.Select(arguments => arguments.Contains("RunAnalyzers=false", StringComparison.Ordinal)).ShouldBe([true, false]);
        builds.Select(arguments => arguments.Contains("NuGetAudit=true", StringComparison.Ordinal)).ShouldBe([false, true]);
    }

    [Fact]
    public async Task Command_WhileUpBuilds_SaysThatCavraIsStartingAndBuildsNothing()
    {
        await CreateCheckoutAsync("starting");
        await RunCommandAsync("echo 'rm ../during-build; ./cavra run list' >during-build");

        await RunCommandAsync("CAVRA_API_PORT=0 CAVRA_AGENT_PORT=0 ./starting/cavra up && ./starting/cavra run list");

        (await File.ReadAllTextAsync(Path.Combine(_folder, "during-build.out"))).ShouldContain("Cavra is starting");
        (await File.ReadAllLinesAsync(Path.Combine(_folder, "builds"))).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task SecondLauncher_DuringABuild_WaitsAndReusesIt()
    {
        await CreateCheckoutAsync("shared");
        await File.WriteAllTextAsync(Path.Combine(_folder, "during-build"), "rm ../during-build; echo >../building; head -n 1 ../messages");

        await RunCommandAsync("""
            mkfifo building messages
            ./shared/cavra simulate & read -r <building
            ./shared/cavra simulate 2<>messages && wait $!
            """);

        (await File.ReadAllTextAsync(Path.Combine(_folder, "during-build.out"))).ShouldContain("waiting for another");
        (await File.ReadAllLinesAsync(Path.Combine(_folder, "builds"))).ShouldHaveSingleItem();
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Creates a checkout with the real launcher script and two source files. Package installation is disabled.</summary>
    private async Task CreateCheckoutAsync(string name)
    {
        var sdk = Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "sdk")).FullName, "dotnet");
        await File.WriteAllTextAsync(sdk, SdkStandInScript);
        File.SetUnixFileMode(sdk, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        await RunCommandAsync(
            $"""
            mkdir -p {name}/src {name}/policies {name}/tests {name}/bench {name}/deploy/packages
            cp '{DeployFiles.RepositoryRoot}/cavra' {name}/
            cp '{DeployFiles.GetPath("packages/requirements")}' {name}/deploy/packages/
            cp '{DeployFiles.GetPath("packages/preflight")}' {name}/deploy/packages/
            printf '%s\n' 'ensure_packages() (:)' 'missing_packages() (:)' 'try_sandbox() (:)' >>{name}/deploy/packages/preflight
            ln -s /bin/echo {name}/deploy/packages/version
            echo first >{name}/src/Program.cs
            echo first >{name}/src/Other.cs
            """
        );
    }

    /// <summary>Runs a launcher command that needs all programs, and returns the number of builds that it triggered.</summary>
    private async Task<int> LaunchAndCountBuildsAsync(string checkout)
    {
        var buildLog = Path.Combine(_folder, "builds");
        File.Delete(buildLog);
        await RunCommandAsync($"./{checkout}/cavra simulate");
        return File.Exists(buildLog) ? (await File.ReadAllLinesAsync(buildLog)).Length : 0;
    }

    private async Task RunCommandAsync(string command)
    {
        var (code, output) = await new IsolatedShell(_folder, path: Path.Combine(_folder, "sdk")).RunCommandAsync(command);
        code.ShouldBe(0, output);
    }
}
