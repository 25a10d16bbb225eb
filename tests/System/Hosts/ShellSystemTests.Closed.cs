using Cavra.Actors.Cli;
using Cavra.Actors.SystemTests.Terminals;

namespace Cavra.Actors.SystemTests.Hosts;

public sealed partial class ShellSystemTests
{
    [Fact]
    public async Task TerminalCloses_AtThePromptWithoutSighup_EndsTheShell() =>
        (await TerminalCloser.RunAsync(sendsHangup: false, _site.Installation.Data, "$", "id", "shell", "web-1")).ShouldBe($"{ExitCodes.StillRunning}");

    [Fact]
    public async Task TerminalCloses_AtAQuestion_EndsTheShellAndDecidesNothing()
    {
        await using var terminal = await OpenAsync();
        await terminal.EnterAsync("rmdir /tmp/closed-missing", "[1 queued]");
        await terminal.EnterAsync("touch /tmp/closed-later", "[2 queued]");
        var run = ReadRun(await terminal.EnterAsync(":submit", Waiting));
        await _site.ApproveAsync(run, "paused");
        await terminal.WaitForAsync("[s]top");
        await terminal.SendKeysAsync("c");

        await terminal.CloseAsync();

        (await _site.Client.GetSessionAsync(run))["state"]!.ToString().ShouldBe("paused");
        await _site.RunCliAsync("run", "cancel", $"{run}", "--reason", "a test");
    }

    [Fact]
    public async Task TerminalCloses_DuringAChange_EndsTheShellButNotTheChange()
    {
        await using var terminal = await OpenAsync();
        await terminal.EnterAsync("touch /tmp/closed-started; until [ -e /tmp/closed-go ]; do sleep 0.1; done", "[1 queued]");
        var run = ReadRun(await terminal.EnterAsync(":submit", Waiting));
        await _site.ApproveWithoutWaitingAsync(run);
        await _site.RunOnWebAsync("timeout 60 sh -c 'until [ -e /tmp/closed-started ]; do sleep 0.1; done'");

        await terminal.CloseAsync();

        await _site.RunOnWebAsync("touch /tmp/closed-go");
        await _site.WaitForAsync(run, "completed");
    }
}
