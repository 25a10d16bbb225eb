using System.Diagnostics;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Stalls;

/// <summary>Pauses Cavra's processes at seeded moments, as a throttled container or a paused virtual machine does.</summary>
public sealed class StalledProcessTests
{
    private static readonly Poller Poller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(2));

    private readonly int _seed = NightlyRun.IsActive ? Random.Shared.Next() : 1;

    public StalledProcessTests() => TestContext.Current.TestOutputHelper!.WriteLine($"seed {_seed}");

    [Fact]
    public async Task Cli_StalledWhileReadingRunbooks_OnlyGetsSlower()
    {
        var cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        var page = Path.Combine(WorkingCopy.Root, "runbooks", "rb-web-down.md");
        var start = new ProcessStartInfo("dotnet", [cli, "runbook", "validate", page])
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        start.Environment["CAVRA_DATA"] = start.Environment["XDG_CONFIG_HOME"] = "/no/such/folder";
        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);

        var stalls = await StallAsync(process, process.WaitForExitAsync(TestContext.Current.CancellationToken), maxStalls: 12, maxWorkMs: 120);

        stalls.ShouldBePositive();
        process.ExitCode.ShouldBe(0, await errors);
    }

    [Fact]
    public async Task ServerAndWorker_StalledWhileStartingAndRunning_RunEachStepOnce()
    {
        await using var installation = await RunningInstallation.StartAsync(Directory.CreateTempSubdirectory("cavra-").FullName, 1, 0);
        RunningInstallation.SendSignal(installation.ApiProcess, "TERM");
        await Poller.UntilAsync(() => installation.ApiProcess.HasExited);
        var stopped = installation.ApiProcess;
        var starting = installation.StartApiAsync();
        await Poller.UntilAsync(() => installation.ApiProcess != stopped);
        await StallAsync(installation.ApiProcess, starting, maxStalls: 5, maxWorkMs: 2000);
        var worker = installation.StartWorker("local-1");

        var running = RunAsync(installation);
        var stalls = await Task.WhenAll(
            StallAsync(worker, running, maxStalls: 5, maxWorkMs: 800), StallAsync(installation.ApiProcess, running, maxStalls: 4, maxWorkMs: 600));

        stalls.ShouldAllBe(count => count > 0);
        (await running).Count(type => type == "execution.step.started").ShouldBe(3);
        (worker.HasExited, installation.ApiProcess.HasExited).ShouldBe((false, false));
    }

    private static async Task<List<string>> RunAsync(RunningInstallation installation)
    {
        using var client = new RetryingSessionClient(installation);
        await client.PutRunbookAsync("rb-stalled", """
            runbook_id: rb-stalled
            steps:
              - {id: count, command: [seq, '20000'], outputs: [{name: last, pattern: '^(2\d{4})$'}]}
              - {command: [seq, '20000'], expect: {stdout_matches: '^20000$'}}
              - {command: [id, -un]}
            """);
        var run = await client.StartSessionAsync("STALL-1", "rb-stalled", "dev-flex");
        await new Poller(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(200)).UntilAsync(async () =>
        {
            var session = await client.GetSessionAsync(run);
            var state = session["state"]!.ToString();
            state.ShouldNotBeOneOf(["paused", "failed"], session.ToJsonString());
            if (state == "waiting_for_approval") await client.ApprovePendingRequestAsync(session);
            return state == "completed";
        });
        return [.. (await client.WaitForEndAsync(run)).Select(item => item["event"]!.ToString())];
    }

    /// <summary>Stops the process for 1.1 to 2 seconds after each random amount of work. Waits for the task, and returns the count.</summary>
    private async Task<int> StallAsync(Process process, Task work, int maxStalls, int maxWorkMs)
    {
        var random = new Random(_seed);
        var stalls = 0;
        for (; stalls < maxStalls; stalls++)
        {
            var next = GetProcessorTime(process) + TimeSpan.FromMilliseconds(random.Next(maxWorkMs / 4, maxWorkMs));
            await Poller.UntilAsync(() => work.IsCompleted || GetProcessorTime(process) >= next);
            if (work.IsCompleted) break;
            await SetupProgramRunner.RunAsync(
                "/", "sh", "-c", "kill -STOP $0 || exit 0; sleep $1; kill -CONT $0 || true", $"{process.Id}", $"1.{random.Next(1, 10)}");
        }

        await work.WaitAsync(TimeSpan.FromMinutes(2));
        return stalls;
    }

    private static TimeSpan GetProcessorTime(Process process)
    {
        try
        {
            process.Refresh();
            return process.TotalProcessorTime;
        }
        catch (Exception error) when (error is InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            // The process has exited.
            return TimeSpan.Zero;
        }
    }
}
