using System.Runtime.InteropServices;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Terminal;

public sealed class OtherPlatformTests
{
    [Theory]
    [InlineData("down", true)]
    [InlineData("dev token --sub a", true)]
    [InlineData("worker --check", true)]
    [InlineData("worker enroll a --out b", true)]
    [InlineData("up --help", false)]
    [InlineData("worker list", false)]
    [InlineData("upgrade check", false)]
    [InlineData("context list", false)]
    public async Task Command_OnMacOS_IsRefusedOnlyIfItNeedsLinux(string line, bool isRefused)
    {
        using var cli = new CliTestHarness();

        await CliApplication.RunAsync(line.Split(' '), cli.CreateContext() with { Platform = OSPlatform.OSX });

        cli.Error.Contains("works only on Linux", StringComparison.Ordinal).ShouldBe(isRefused, cli.Error);
    }

    [Fact]
    public void Contexts_OnWindows_AreInLocalApplicationData()
    {
        using var cli = new CliTestHarness();
        var context = cli.WithVariable("LOCALAPPDATA", "/local").WithVariable("HOME", "/home").CreateContext();

        new ContextStore(context with { Platform = OSPlatform.Windows }).FilePath.ShouldBe("/local/cavra/contexts.json");
    }
}
