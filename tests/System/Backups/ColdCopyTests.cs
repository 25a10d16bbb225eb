using System.Diagnostics;
using Cavra.Actors.SystemTests.History;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Backups;

/// <summary>Tests the backup procedure in docs/guides/backup.md for the private PostgreSQL server: stop, copy and start.</summary>
public sealed class ColdCopyTests
{
    [Fact]
    public async Task DataDirectoryCopiedWhileStopped_GoesOnElsewhere_WithHistoryKeysAndWaitingSessions()
    {
        var settings = new Dictionary<string, string> { ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamples };
        var copy = Directory.CreateTempSubdirectory("cavra-copy-").FullName;
        Directory.Delete(copy);
        long waiting;
        string key;
        await using (var before = await RunningInstallation.Start(workers: 1, settings))
        {
            using var client = new SessionClient(before);
            await client.Put(
                "rb-kept",
                "runbook_id: rb-kept\ntitle: Is kept\nowner: sre\nenvironments: [dev]\nsteps: [{name: Asks, command: [\"/bin/true\"], critical: true}]\n"
            );
            waiting = await client.Start("INC-KEPT", "rb-kept", "dev-flex");
            await client.FollowTo(waiting, "approval.requested");
            key = await Key(before);
            foreach (var worker in before.Workers.Values) RunningInstallation.Signal(worker, "KILL");
            RunningInstallation.Signal(before.Api, "TERM");
            await before.Api.WaitForExitAsync();
            using var cp = Process.Start("cp", ["-a", before.Data.Root, copy]);
            await cp.WaitForExitAsync();
        }

        await using var after = await RunningInstallation.Start(copy, workers: 1, started: 1, settings);
        using var again = new SessionClient(after);
        (await Key(after)).ShouldBe(key);
        await again.Approve(waiting, 1);
        (await again.FollowToEnd(waiting))[^1]["event"]!.GetValue<string>().ShouldBe("session.completed");
        await HistoryChecker.ShouldHold(after.Dev.Database);
    }

    private static async Task<string> Key(RunningInstallation installation)
    {
        using var http = installation.Client("auditor");
        return await http.GetStringAsync(new Uri("/api/v1/keys", UriKind.Relative));
    }
}
