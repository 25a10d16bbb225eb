using Cavra.Actors.Installation.Files;
using Cavra.Actors.SystemTests.History;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Chaos;

/// <summary>
/// Kills the API server and workers with SIGKILL at random points while sessions run: 2 rounds, or 30 with <c>CAVRA_NIGHTLY=1</c>. Every
/// session must end, no step may run twice, and no event may be missing (F01, B06).
/// </summary>
public sealed class KilledProcessesTests(ITestOutputHelper output)
{
    private static readonly int KillCount = NightlyRun.IsActive ? 30 : 2;

    [Fact]
    public async Task F01_Recovery_ProcessesKilledRepeatedly_SessionsEndConsistently()
    {
        var seed = Environment.GetEnvironmentVariable("CAVRA_TEST_SEED") is { } configuredSeed ? int.Parse(configuredSeed) : Random.Shared.Next();
        output.WriteLine($"seed {seed} (set CAVRA_TEST_SEED to run it again)");
        var random = new Random(seed);
        await using var installation = await RunningInstallation.StartAsync(workerCount: 2, environment: new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_WORKERS__PING"] = "1s",
            ["CAVRA_WORKERS__FAILOVER_GRACE"] = "2s",
            ["CAVRA_ASSIGNMENT__BACKOFF"] = "1s,1s,1s",
            ["CAVRA_ASSIGNMENT__ATTEMPTS"] = "10",
        });
        using var client = new RetryingSessionClient(installation);
        var marks = Path.Combine(installation.Data.Root, "marks");
        Directory.CreateDirectory(marks);
        File.SetUnixFileMode(marks, (UnixFileMode)0b111_111_111);
        await client.PutRunbookAsync("rb-system-chaos", BuildRunbookYaml(marks));

        var sessions = new List<long>();
        for (var kill = 1; kill <= KillCount; kill++)
        {
            var started = await client.StartSessionAsync($"CHAOS-{kill}", "rb-system-chaos", "dev-flex", new() { ["mark"] = $"m{kill}" });
            sessions.Add(started);
            // Kill after a random number of the session's events.
            var killAfterEvent = random.Next(1, 14);
            await client.ReadEventsUntilAsync(started, e => e["event_id"]!.GetValue<long>() >= killAfterEvent || e["payload"]?["to"]?.ToString() == "paused");
            await KillAndRestartAsync(installation, api: kill % 3 != 1, worker: kill % 3 != 0 ? random.Next(1, 3) : null);
        }

        foreach (var session in sessions) await EndSessionAndAssertHistoryAsync(client, session);
        await StoredHistoryChecker.AssertHistoryValidAsync(installation.Dev.Database);
        foreach (var file in Directory.EnumerateFiles(marks))
            File.ReadAllLines(file).Length.ShouldBe(1, $"{file} was written by a step that ran twice");
    }

    private static async Task KillAndRestartAsync(RunningInstallation installation, bool api, int? worker)
    {
        var id = DataDirectory.GetLocalWorkerId(worker ?? 1);
        if (api) RunningInstallation.SendSignal(installation.ApiProcess, "KILL");
        if (worker is not null)
        {
            RunningInstallation.SendSignal(installation.WorkerProcesses[id], "KILL");
            await installation.WorkerProcesses[id].WaitForExitAsync();
            installation.StartWorker(id);
        }

        if (!api) return;
        await installation.ApiProcess.WaitForExitAsync();
        await installation.StartApiAsync();
    }

    // A session that lost its worker pauses because the step's outcome is unknown, so cancel it as an operator would.
    private async Task EndSessionAndAssertHistoryAsync(RetryingSessionClient client, long session)
    {
        await client.ReadEventsUntilAsync(session, e => e["payload"]?["to"]?.ToString() == "paused");
        if ((await client.GetSessionAsync(session))["state"]!.GetValue<string>() == "paused") await client.SendDirectiveAsync(session, "cancel");
        var events = await client.WaitForEndAsync(session);

        output.WriteLine($"{session}: {events[^1]["event"]} after {events.Count} events");
        events[^1]["event"]!.GetValue<string>().ShouldBeOneOf("session.completed", "session.failed", "session.cancelled");
        events.Select(e => e["event_id"]!.GetValue<long>()).ShouldBe(Enumerable.Range(1, events.Count).Select(n => (long)n), $"session {session}");
        events.Where(e => e["event"]!.GetValue<string>() == "execution.step.started").Select(e => (int)e["step_number"]!).ShouldBeUnique();
    }

    private static string BuildRunbookYaml(string markerDirectory) =>
        $$$"""
            runbook_id: rb-system-chaos
            title: Three steps that leave a mark each
            owner: sre
            environments: [dev]
            inputs:
              - {name: mark, type: string, required: true, pattern: "^[a-z0-9]+$"}
            steps:
              - {name: one, command: ["/bin/sh", "-c", "echo ran >> $0; sleep 0.1", "{{{markerDirectory}}}/{{inputs.mark}}-1"], writable: ["{{{markerDirectory}}}"], confidence_score: 0.99}
              - {name: two, command: ["/bin/sh", "-c", "echo ran >> $0; sleep 0.1", "{{{markerDirectory}}}/{{inputs.mark}}-2"], writable: ["{{{markerDirectory}}}"], confidence_score: 0.99}
              - {name: three, command: ["/bin/sh", "-c", "echo ran >> $0; sleep 0.1", "{{{markerDirectory}}}/{{inputs.mark}}-3"], writable: ["{{{markerDirectory}}}"], confidence_score: 0.99}
            """;
}
