using System.Diagnostics;
using Cavra.Actors.SystemTests.History;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Backups;

/// <summary>Tests the backup procedure in docs/reference/postgresql-and-backups.md for the private PostgreSQL server: stop, copy and start.</summary>
public sealed class ColdBackupTests
{
    [Fact]
    public async Task Start_CopiedDataDirectory_RestoresKeysAndWaitingSessions()
    {
        var settings = new Dictionary<string, string> { ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath };
        var copy = Directory.CreateTempSubdirectory("cavra-copy-").FullName;
        Directory.Delete(copy);
        long waiting;
        string key;
        await using (var before = await RunningInstallation.StartAsync(workerCount: 1, settings))
        {
            using var client = new RetryingSessionClient(before);
            await client.PutRunbookAsync(
                "rb-kept",
                "runbook_id: rb-kept\ntitle: Is kept\nowner: sre\nenvironments: [dev]\nsteps: [{name: Asks, command: [\"/bin/true\"], critical: true}]\n"
            );
            waiting = await client.StartSessionAsync("INC-KEPT", "rb-kept", "dev-flex");
            await client.WaitForEventAsync(waiting, "approval.requested");
            key = await GetPublicKeysAsync(before);
            foreach (var worker in before.WorkerProcesses.Values) RunningInstallation.SendSignal(worker, "KILL");
            RunningInstallation.SendSignal(before.ApiProcess, "TERM");
            await before.ApiProcess.WaitForExitAsync();
            using var cp = Process.Start("cp", ["-a", before.Data.Root, copy]);
            await cp.WaitForExitAsync();
        }

        await using var after = await RunningInstallation.StartAsync(copy, workerCount: 1, startedWorkerCount: 1, settings);
        using var restoredClient = new RetryingSessionClient(after);
        (await GetPublicKeysAsync(after)).ShouldBe(key);
        await restoredClient.ApproveStepAsync(waiting, 1);
        (await restoredClient.WaitForEndAsync(waiting))[^1]["event"]!.GetValue<string>().ShouldBe("session.completed");
        await StoredHistoryChecker.AssertHistoryValidAsync(after.Dev.Database);
    }

    private static async Task<string> GetPublicKeysAsync(RunningInstallation installation)
    {
        using var http = installation.CreateClient("auditor");
        return await http.GetStringAsync(new Uri("/api/v1/keys", UriKind.Relative));
    }
}
