using System.Diagnostics;
using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Installation.Tests.Runtime;

/// <summary>Tests that Cavra's programs can launch each other, regardless of how the current one was started.</summary>
public sealed class DotnetRuntimeLocatorTests
{
    [Theory]
    [InlineData("/usr/share/dotnet/shared/Microsoft.NETCore.App/10.0.1/", "/opt/cavra/", "/usr/share/dotnet")]
    [InlineData("/opt/cavra/", "/opt/cavra", null)]
    public void FindDotnetRoot_SharedOrSelfContained_ReturnsRootOrNull(string runtime, string program, string? folder) =>
        DotnetRuntimeLocator.FindDotnetRoot(runtime, program).ShouldBe(folder);

    [Fact]
    public void BuildLaunchCommand_WithOrWithoutRoot_UsesDotnetOrAppHost()
    {
        const string Assembly = "/opt/cavra/Cavra.Actors.Cli.dll";

        DotnetRuntimeLocator.BuildLaunchCommand("/usr/share/dotnet", Assembly).ShouldBe(["/usr/share/dotnet/dotnet", Assembly]);
        DotnetRuntimeLocator.BuildLaunchCommand(null, Assembly).ShouldBe(["/opt/cavra/Cavra.Actors.Cli"]);
    }

    [Fact]
    public async Task BuildLaunchCommand_CurrentRuntime_ReturnsWorkingDotnet()
    {
        var startInfo = new ProcessStartInfo(DotnetRuntimeLocator.BuildLaunchCommand("any.dll")[0], ["--list-runtimes"])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        using var dotnet = Process.Start(startInfo)!;
        (await dotnet.StandardOutput.ReadToEndAsync()).ShouldContain("Microsoft.NETCore.App " + Environment.Version);
        await dotnet.WaitForExitAsync();
    }
}
