using System.Diagnostics;
using Cavra.Actors.Testing;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

public sealed class ProcessWatchTests
{
    /// <summary>
    /// Regression: a wait interrupted by a signal was treated as "still running", so a successful step was reported with an unknown
    /// outcome.
    /// </summary>
    [Fact]
    public async Task OtherChildrenThatEndMeanwhile_DoNotCutTheWaitShort()
    {
        using var awaited = Process.Start(new ProcessStartInfo("cat") { RedirectStandardInput = true, UseShellExecute = false })!;
        using var watch = ProcessFdHandle.OpenIfExists(awaited.Id).ShouldNotBeNull();
        var waiting = Task.Factory.StartNew(
            () =>
            {
                Thread.CurrentThread.Name = "test-waits";
                return watch.WaitForExit(SandboxFixture.Generous);
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        using var limit = new CancellationTokenSource(SandboxFixture.Generous);
        var poller = new Poller(SandboxFixture.Generous, TimeSpan.FromMilliseconds(1));
        var thread = await poller.ReadUntilAsync(() => Task.FromResult(WaitingThread()), id => id is not null, "a thread that waits for the process");

        for (var signal = 0; signal < 20; signal++)
        {
            using var kill = Process.Start("kill", ["-CHLD", thread!]);
            await kill.WaitForExitAsync(limit.Token);
        }

        waiting.IsCompleted.ShouldBeFalse();
        awaited.StandardInput.Close();
        (await waiting).ShouldBeTrue();
    }

    /// <summary>
    /// Regression: a disposed handle was treated as "still running". The worker waited 20 seconds for a sandbox that bubblewrap had
    /// aborted, and the failure reason was lost.
    /// </summary>
    [Fact]
    public void WatchThatWasLetGo_IsGone()
    {
        using var ended = Process.Start(new ProcessStartInfo("cat") { RedirectStandardInput = true, UseShellExecute = false })!;
        var watch = ProcessFdHandle.OpenIfExists(ended.Id).ShouldNotBeNull();
        ended.StandardInput.Close();
        watch.WaitForExit(SandboxFixture.Generous).ShouldBeTrue();

        watch.Dispose();

        watch.WaitForExit(TimeSpan.Zero).ShouldBeTrue();
    }

    // Match the thread only once it sleeps in the kernel, because only then can a signal interrupt the call.
    private static string? WaitingThread() => Directory.EnumerateDirectories("/proc/self/task").FirstOrDefault(
        task => File.ReadAllText(task + "/comm").Trim() == "test-waits"
            && File.ReadAllText(task + "/stat").Split(") ")[^1].StartsWith('S')) is { } found
        ? Path.GetFileName(found)
        : null;
}
