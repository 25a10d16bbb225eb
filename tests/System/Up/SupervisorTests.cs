using System.Diagnostics;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.SystemTests.Up;

/// <summary>Tests how <c>cavra up</c> handles the death of a child process and its own termination.</summary>
public sealed class SupervisorTests : IAsyncDisposable
{
    private readonly RunningUp _up = new();

    public ValueTask DisposeAsync() => _up.DisposeAsync();

    [Fact]
    public async Task Up_ApiAndWorkerKilled_BothRunAgain_AndATermStopsAllOfIt()
    {
        await _up.StartAsync();
        var first = PidsFile.Read(_up.Data.PidsFilePath)!;
        first.Workers.Length.ShouldBe(1);
        first.Postgres.ShouldBeGreaterThan(1);
        File.GetUnixFileMode(_up.Data.DevFilePath).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);

        Kill(first.Workers[0]);
        await _up.LineAsync("worker local-1 restarted");
        Kill(first.Api);
        await _up.LineAsync("API restarted");
        // After the restart message, the API must respond at the same URL.
        using var http = new HttpClient();
        await RunningUp.Poller.UntilAsync(async () =>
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

        (await _up.RunAsync("runbook", "list", "-o", "json")).Output.ShouldContain("rb-disk-pressure");
        var second = await _up.RunAsync("up");
        second.Code.ShouldBe(1);
        second.Output.ShouldContain("an instance is already running in");

        var last = PidsFile.Read(_up.Data.PidsFilePath)!;
        (await _up.EndAsync("TERM")).ShouldBe(0);
        File.Exists(_up.Data.DevFilePath).ShouldBeFalse();
        File.Exists(_up.Data.PidsFilePath).ShouldBeFalse();
        int[] ids = [last.Api, .. last.Workers, last.Postgres];
        ids.Where(RunningUp.IsAlive).ShouldBeEmpty();
    }

    [Fact]
    public async Task F01_PostgresKilledThenUpItself_PidsNameTheNewServerAndDownStopsWhatIsLeft()
    {
        await _up.StartAsync();
        var first = PidsFile.Read(_up.Data.PidsFilePath)!.Postgres;
        // Make the PIDs file unwritable, as on a full disk. A killed process must still be restarted.
        var worker = PidsFile.Read(_up.Data.PidsFilePath)!.Workers[0];
        File.Delete(_up.Data.PidsFilePath);
        Directory.CreateDirectory(_up.Data.PidsFilePath);
        Kill(worker);
        await _up.LineAsync("worker local-1 restarted");
        Directory.Delete(_up.Data.PidsFilePath);
        await RunningUp.Poller.UntilAsync(() => PidsFile.Read(_up.Data.PidsFilePath)?.Workers is [var again] && again != worker);
        Kill(first);
        await RunningUp.Poller.UntilAsync(() =>
            PidsFile.Read(_up.Data.PidsFilePath) is { Postgres: > 1 } now && now.Postgres != first && RunningUp.IsAlive(now.Postgres));
        var pids = PidsFile.Read(_up.Data.PidsFilePath)!;

        await _up.EndAsync("KILL");
        var down = await _up.RunAsync("down");

        down.Output.ShouldContain("left over from an `up` that was killed");
        int[] ids = [pids.Api, .. pids.Workers, pids.Postgres];
        ids.Where(RunningUp.IsAlive).ShouldBeEmpty();
        File.Exists(_up.Data.PidsFilePath).ShouldBeFalse();
    }

    private static void Kill(int pid)
    {
        using var process = Process.GetProcessById(pid);
        process.Kill();
    }
}
