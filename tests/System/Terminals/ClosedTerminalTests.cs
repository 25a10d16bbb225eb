using Cavra.Actors.Cli;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.SystemTests.Terminals;

public sealed class ClosedTerminalTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("cavra-reset-");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Question_TerminalClosesAfterAnUnfinishedYes_IsNotAnswered(bool sendsHangup)
    {
        var data = new DataDirectory(Path.Combine(_folder.FullName, "data"));
        data.EnsureCreated();
        Directory.CreateDirectory(data.LogsDirectory);
        await File.WriteAllTextAsync(Path.Combine(data.Root, "up.lock"), "", TestContext.Current.CancellationToken);

        (await TerminalCloser.RunAsync(sendsHangup, data, "Type yes", "yes", "reset")).ShouldBe($"{ExitCodes.StillRunning}");

        Directory.Exists(data.LogsDirectory).ShouldBeTrue();
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
