using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Up;

[Trait("Tier", "Slow")]
public sealed class SupervisedProcessTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task StartSupervising_ProcessExits_RestartsWithIncreasingDelay()
    {
        using var cli = new CliTestHarness();
        using var cancellation = new CancellationTokenSource();
        var starts = 0;
        var restartsDone = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var supervised = new SupervisedProcess(
            cli.CreateContext(),
            () => CreateShellStartInfo(cli, "echo out of luck >&2; for n in 1 2 3 4 5; do echo '   at Some.Method()' >&2; done; exit 3"),
            () =>
            {
                if (++starts == 13)
                    restartsDone.TrySetResult();
            }
        );

        supervised.Start();
        supervised.StartSupervising(cancellation.Token);
        await restartsDone.Task.WaitAsync(WaitTimeout);
        await cancellation.CancelAsync();
        await supervised.StopAsync(WaitTimeout, CancellationToken.None);

        cli.Delays.Take(12).Select(w => (int)w.TotalSeconds).ShouldBe([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 10, 10]);
        cli.Out.ShouldContain("exited with code 3; restarting in 1 s");
        cli.Out.ShouldContain("  out of luck");
        cli.Out.ShouldNotContain("Some.Method");
        cli.Out.ShouldContain("sample restarted");
    }

    /// <summary>
    /// Regression test: when two processes died together, one supervisor wrote the PID file while the other process was between restarts.
    /// The first process was then never supervised again.
    /// </summary>
    [Fact]
    public void Current_BetweenRestarts_KeepsPreviousProcessId()
    {
        using var cli = new CliTestHarness();
        var supervised = new SupervisedProcess(cli.CreateContext(), () => CreateShellStartInfo(cli, "exit 0"), () => { });
        supervised.Start();
        var id = supervised.Current.Id;

        supervised.Dispose();

        supervised.Current.Id.ShouldBe(id);
    }

    [Fact]
    public async Task Stop_ProcessIgnoresSigterm_KillsIt()
    {
        using var cli = new CliTestHarness();
        var readyFile = Path.Combine(cli.Folder, "ready");
        using var supervised = new SupervisedProcess(cli.CreateContext(), () => CreateShellStartInfo(cli, $"trap '' TERM; : > '{readyFile}'; while :; do sleep 1; done"), () => { });
        supervised.Start();
        await WaitForFileAsync(readyFile);

        await supervised.StopAsync(TimeSpan.FromMilliseconds(200), CancellationToken.None).WaitAsync(WaitTimeout);

        supervised.Current.HasExited.ShouldBeTrue();
        cli.Out.ShouldMention("not stop ... killed");
    }

    [Fact]
    public async Task Stop_ProcessHandlesSigterm_ExitsGracefully()
    {
        using var cli = new CliTestHarness();
        var readyFile = Path.Combine(cli.Folder, "ready");
        using var supervised = new SupervisedProcess(cli.CreateContext(), () => CreateShellStartInfo(cli, $"trap 'exit 0' TERM; : > '{readyFile}'; while :; do sleep 0.05; done"), () => { });
        supervised.Start();
        await WaitForFileAsync(readyFile);

        await supervised.StopAsync(WaitTimeout, CancellationToken.None).WaitAsync(WaitTimeout);

        supervised.Current.ExitCode.ShouldBe(0);
        cli.Out.ShouldBeEmpty();
    }

    private static ChildProgramStartInfo CreateShellStartInfo(CliTestHarness cli, string script) =>
        new("sample", ["/bin/sh", "-c", script], Path.Combine(cli.Folder, "sample.err"));

    // The child process creates the file to signal that its trap is installed.
    private static async Task WaitForFileAsync(string path)
    {
        var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var watcher = new FileSystemWatcher(Path.GetDirectoryName(path)!, Path.GetFileName(path));
        watcher.Created += (_, _) => created.TrySetResult();
        watcher.EnableRaisingEvents = true;
        if (File.Exists(path)) created.TrySetResult();
        await created.Task.WaitAsync(WaitTimeout);
    }
}
