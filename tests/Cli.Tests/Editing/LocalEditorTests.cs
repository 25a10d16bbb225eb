using Cavra.Actors.Cli.Editing;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Editing;

public sealed class LocalEditorTests
{
    [Fact]
    public void Find_OnlyNanoIsOnPath_ReturnsNano()
    {
        using var cli = new CliTestHarness { CanPrompt = true };
        var folder = Path.GetDirectoryName(cli.WriteFile("bin/nano", ""));
        cli.WithVariable("PATH", $"/nonexistent:{folder}");

        LocalEditor.Find(cli.CreateContext()).ShouldBe("nano");
    }
}
