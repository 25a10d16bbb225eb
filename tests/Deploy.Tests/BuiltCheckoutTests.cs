using Cavra.Actors.Deploy.Packages;

namespace Cavra.Actors.Deploy;

/// <summary>Tests when <c>./cavra</c> rebuilds. A stand-in for the SDK copies a source file to the output and records each build.</summary>
public sealed class BuiltCheckoutTests : IDisposable
{
    private const string Sdk = """
        #!/bin/sh
        [ "$1" = build ] || exit 0
        mkdir -p artifacts/obj/Cli/release artifacts/bin/Cli/release artifacts/bin/Simulator/release
        cp src/Program.cs artifacts/obj/Cli/release/Cavra.Actors.Cli.dll
        touch artifacts/bin/Cli/release/Cavra.Actors.Cli.dll artifacts/bin/Simulator/release/Cavra.Actors.Simulator.dll
        echo built >>../builds
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-built-").FullName;

    [Fact]
    public async Task BuiltCheckout_MovedOrCopied_BeginsAtOnce()
    {
        await MakeCheckout("first");
        (await BuildsOf("first")).ShouldBe(1);
        (await BuildsOf("first")).ShouldBe(0);

        await Run("cp -a first copied && mv first moved");

        (await BuildsOf("copied")).ShouldBe(0);
        (await BuildsOf("moved")).ShouldBe(0);
    }

    [Theory]
    [InlineData("echo edited >src/Program.cs")]
    [InlineData("rm src/Other.cs")]
    [InlineData("mv src/Other.cs src/Another.cs")]
    [InlineData("echo edited >src/Program.cs && dotnet build && echo first >src/Program.cs")]
    public async Task CheckoutOfOtherSourcesThanItsPrograms_BuildsOnce(string change)
    {
        await MakeCheckout("changed");
        await BuildsOf("changed");

        await Run($"cd changed && {change}");

        (await BuildsOf("changed")).ShouldBe(1);
        (await BuildsOf("changed")).ShouldBe(0);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Creates a checkout with the real launcher script and two source files. Package installation is disabled.</summary>
    private async Task MakeCheckout(string name)
    {
        var sdk = Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, "sdk")).FullName, "dotnet");
        await File.WriteAllTextAsync(sdk, Sdk);
        File.SetUnixFileMode(sdk, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        await Run(
            $"""
            mkdir -p {name}/src {name}/policies {name}/tests {name}/bench {name}/deploy/packages
            cp '{DeployFiles.Repository}/cavra' {name}/
            cp '{DeployFiles.At("packages/requirements")}' {name}/deploy/packages/
            echo 'ensure_packages() (:)' >>{name}/deploy/packages/requirements
            echo first >{name}/src/Program.cs
            echo first >{name}/src/Other.cs
            """
        );
    }

    /// <summary>Runs a launcher command that needs all programs, and returns the number of builds that it triggered.</summary>
    private async Task<int> BuildsOf(string checkout)
    {
        var notes = Path.Combine(_folder, "builds");
        File.Delete(notes);
        await Run($"./{checkout}/cavra simulate");
        return File.Exists(notes) ? (await File.ReadAllLinesAsync(notes)).Length : 0;
    }

    private async Task Run(string command)
    {
        var (code, output) = await new Shell(_folder, path: Path.Combine(_folder, "sdk")).Run(command);
        code.ShouldBe(0, output);
    }
}
