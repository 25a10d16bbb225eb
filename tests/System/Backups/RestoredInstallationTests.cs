using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Backups;

public sealed class RestoredInstallationTests : IDisposable
{
    private const string Runbook = "runbook_id: rb-read\ntitle: Read\nowner: sre\nenvironments: [dev]\nsteps: [{name: Read, command: [uname]}]\n";

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-restored-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>The worker is on another machine, so its journal still has the run that the restore has lost.</summary>
    [Fact]
    public async Task Restore_JoinedWorkerRanMoreRuns_AcceptsNewRuns()
    {
        var settings = new Dictionary<string, string> { ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath };
        await using var installation = await RunningInstallation.StartAsync(workerCount: 0, settings);
        using var client = new RetryingSessionClient(installation);
        await client.PutRunbookAsync("rb-read", Runbook);
        await JoinWorkerAsync(installation);
        await RunCliAsync(installation, "backup", "backup");
        var lost = await client.StartSessionAsync("INC-1", "rb-read", "dev-flex");
        await client.WaitForEndAsync(lost);
        RunningInstallation.SendSignal(installation.ApiProcess, "TERM");
        await installation.ApiProcess.WaitForExitAsync(TestContext.Current.CancellationToken);

        await RunCliAsync(installation, "restore", "backup", "--replace");
        await installation.StartApiAsync();
        var next = await client.StartSessionAsync("INC-2", "rb-read", "dev-flex");

        var events = (await client.WaitForEndAsync(next)).ConvertAll(item => item["event"]!.GetValue<string>());
        events.ShouldNotContain("session.assignment_failed");
        events[^1].ShouldBe("session.completed");
        next.ShouldBeGreaterThan(lost);
    }

    private async Task JoinWorkerAsync(RunningInstallation installation)
    {
        var output = await RunCliAsync(installation, "worker", "token", "remote", "--env", "dev", "--tenant", "demo", "-o", "json");
        var token = JsonNode.Parse(output[output.IndexOf('{', StringComparison.Ordinal)..(output.IndexOf('}', StringComparison.Ordinal) + 1)])!;
        await File.WriteAllTextAsync(Path.Combine(_folder, "token"), token["token"]!.GetValue<string>());

        await RunCliAsync(installation, "worker", "join", "--token-file", "token", "--out", "worker");

        var files = Directory.GetFiles(Path.Combine(_folder, "worker"));
        files.Select(Path.GetFileName).ShouldBe(["ca.crt", "worker.crt", "worker.env", "worker.key"], ignoreOrder: true);
        File.GetUnixFileMode(Path.Combine(_folder, "worker/worker.key")).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        // Each setting has an option of the same name.
        var options = File.ReadLines(Path.Combine(_folder, "worker/worker.env")).Where(line => line[0] != '#')
            .Select(line => line["CAVRA_WORKER__".Length..].Split('=', 2))
            .SelectMany(setting => new[] { "--" + setting[0].ToLowerInvariant(), setting[1] });
        installation.StartWorker("remote", [.. options]);
    }

    private Task<string> RunCliAsync(RunningInstallation installation, params string[] arguments) =>
        SystemTestCliRunner.RunSuccessfulCommandAsync(installation, _folder, arguments);
}
