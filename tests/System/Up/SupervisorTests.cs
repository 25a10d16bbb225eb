using System.Diagnostics;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Up;

/// <summary>Tests how <c>cavra up</c> handles the death of a child process and its own termination.</summary>
public sealed class SupervisorTests : IAsyncDisposable
{
    private readonly UpProcessHarness _up = new();

    public ValueTask DisposeAsync() => _up.DisposeAsync();

    [Fact]
    public async Task Up_ApiAndWorkerKilled_RestartsBoth()
    {
        await _up.StartAsync();
        var first = PidsFile.Read(_up.Data.PidsFilePath)!;
        first.Workers.Length.ShouldBe(1);
        first.Postgres.ShouldBeGreaterThan(1);
        File.GetUnixFileMode(_up.Data.DevFilePath).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);

        KillProcess(first.Workers[0]);
        await _up.WaitForOutputAsync("worker local-1 restarted");
        KillProcess(first.Api);
        await _up.WaitForOutputAsync("API restarted");
        // After the restart message, the API must respond at the same URL.
        using var http = new HttpClient();
        await UpProcessHarness.Poller.UntilAsync(async () =>
        {
            try
            {
                return DevFile.Read(_up.Data.DevFilePath) is { } api && (await http.GetAsync(new Uri(api.Api + "/readyz"))).IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                // Not up yet.
                return false;
            }
        }, "the restarted server to be ready");
        PidsFile.Read(_up.Data.PidsFilePath)!.Api.ShouldNotBe(first.Api);

        (await _up.RunCommandAsync("runbook", "list", "-o", "json")).Output.ShouldContain("rb-disk-pressure");
        var second = await _up.RunCommandAsync("up");
        second.Code.ShouldBe(1);
        second.Output.ShouldContain("an instance is already running in");

        var last = PidsFile.Read(_up.Data.PidsFilePath)!;
        (await _up.StopWithSignalAsync("TERM")).ShouldBe(0);
        File.Exists(_up.Data.DevFilePath).ShouldBeFalse();
        File.Exists(_up.Data.PidsFilePath).ShouldBeFalse();
        int[] ids = [last.Api, .. last.Workers, last.Postgres];
        ids.Where(UpProcessHarness.IsProcessAlive).ShouldBeEmpty();
    }

    [Fact]
    public async Task F01_Down_PostgresRestartedThenUpKilled_StopsRemainingProcesses()
    {
        _up.Variables["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath;
        await _up.StartAsync();
        var first = PidsFile.Read(_up.Data.PidsFilePath)!.Postgres;
        // Make the PIDs file unwritable, as on a full disk. A killed process must still be restarted.
        var worker = PidsFile.Read(_up.Data.PidsFilePath)!.Workers[0];
        File.Delete(_up.Data.PidsFilePath);
        Directory.CreateDirectory(_up.Data.PidsFilePath);
        KillProcess(worker);
        await _up.WaitForOutputAsync("worker local-1 restarted");
        Directory.Delete(_up.Data.PidsFilePath);
        await UpProcessHarness.Poller.UntilAsync(() => PidsFile.Read(_up.Data.PidsFilePath)?.Workers is [var newWorkerPid] && newWorkerPid != worker);
        KillProcess(first);
        await UpProcessHarness.Poller.UntilAsync(() =>
            PidsFile.Read(_up.Data.PidsFilePath) is { Postgres: > 1 } currentPids && currentPids.Postgres != first
                && UpProcessHarness.IsProcessAlive(currentPids.Postgres));
        var pids = PidsFile.Read(_up.Data.PidsFilePath)!;

        await _up.StopWithSignalAsync("KILL");
        var down = await _up.RunCommandAsync("down");

        down.Output.ShouldContain("left running after `cavra up` was killed");
        int[] ids = [pids.Api, .. pids.Workers, pids.Postgres];
        ids.Where(UpProcessHarness.IsProcessAlive).ShouldBeEmpty();
        File.Exists(_up.Data.PidsFilePath).ShouldBeFalse();
    }

    private static void KillProcess(int pid)
    {
        using var process = Process.GetProcessById(pid);
        process.Kill();
    }
}
