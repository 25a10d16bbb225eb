using Cavra.Actors.Installation.Files;
using Cavra.Actors.Operations;
using Cavra.Actors.SystemTests.Cluster;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.SystemTests.Upgrades;

/// <summary>Upgrades a cluster of an older release machine by machine. <c>.ci/upgrade</c> builds that release.</summary>
public sealed class ClusterUpgradeTests : IDisposable
{
    private readonly string _programs = Directory.CreateTempSubdirectory("cavra-programs-").FullName;

    [FormerVersionFact]
    public async Task FirstNewServer_WaitsForTheOldOnes_ThenEveryRunCompletesOnce()
    {
        InstallBuild(FormerVersionFactAttribute.Programs!);
        await using var cluster = await RunningCluster.StartAsync(_programs);
        using var client = new RetryingSessionClient(cluster.CreateClient);
        var marks = await MarkerFileRunbook.UploadRunbookAsync(cluster, client, "rb-marks");
        await client.PutRunbookAsync("rb-waits", "{runbook_id: rb-waits, environments: [dev], steps: [{command: [echo, decided], critical: true}]}");
        var waiting = await client.StartSessionAsync("UPGRADE-WAITS", "rb-waits", "dev-flex");
        await client.WaitForEventAsync(waiting, "approval.requested");
        var oldFormat = await ReadFormatAsync(cluster);

        InstallBuild(RunningCluster.BinariesRoot);
        var log = cluster.ReadLog("silo-1");
        var stopped = Stop("silo-1");
        if (oldFormat < FormatLevel.Newest)
            await cluster.WaitForLogAsync("silo-1", "older data format", log);
        await CompleteAsync(await client.StartSessionAsync("UPGRADE-OLD", "rb-marks", "dev-flex", new() { ["mark"] = "m0" }));
        (await ReadFormatAsync(cluster)).ShouldBe(oldFormat);

        var others = Stop("api", "api-2", "silo-2");
        Stop("database");
        foreach (var (name, processId) in others.Concat(stopped))
            await cluster.WaitForRestartAsync(name, processId);
        foreach (var worker in PidsFile.Read(cluster.Data.PidsFilePath)!.Workers) RunningInstallation.SendSignal(worker, "TERM");

        (await ReadFormatAsync(cluster)).ShouldBe(FormatLevel.Newest);
        await CompleteAsync(await client.StartSessionAsync("UPGRADE-NEW", "rb-marks", "dev-flex", new() { ["mark"] = "m1" }));
        await client.ApproveStepAsync(waiting, 1);
        await CompleteAsync(waiting);
        await marks.AssertEachStepRanOnceAsync(2);

        async Task CompleteAsync(long run) => (await client.WaitForEndAsync(run))[^1]["event"]!.ToString().ShouldBe("session.completed");

        // The supervisor starts each process again.
        Dictionary<string, int> Stop(params string[] names)
        {
            var processes = names.ToDictionary(name => name, cluster.GetProcessId);
            foreach (var processId in processes.Values) RunningInstallation.SendSignal(processId, "TERM");
            return processes;
        }
    }

    public void Dispose() => Directory.Delete(_programs, recursive: true);

    private static async Task<int> ReadFormatAsync(RunningCluster cluster)
    {
        await using var database = NpgsqlDataSource.Create(cluster.ConnectionString + ";Pooling=false");
        await using var command = database.CreateCommand("SELECT format_level FROM installation");
        return (int)(await command.ExecuteScalarAsync())!;
    }

    /// <summary>
    /// Makes new processes start from the given build, while running processes keep their files. The supervisor, PostgreSQL and the workers
    /// keep running.
    /// </summary>
    private void InstallBuild(string build)
    {
        var cli = Path.Combine(_programs, "Cli", RunningCluster.BuildConfiguration);
        if (!Directory.Exists(cli))
        {
            Directory.CreateDirectory(cli);
            // Copy the CLI instead of linking it. It looks for the other programs next to itself and would follow the link to the original
            // build.
            foreach (var file in Directory.GetFiles(Path.Combine(build, "Cli", RunningCluster.BuildConfiguration)))
                File.Copy(file, Path.Combine(cli, Path.GetFileName(file)));
        }

        foreach (var program in new[] { "ApiHost", "Silo", "WorkerAgent" })
        {
            var link = Path.Combine(_programs, program);
            if (Directory.Exists(link)) Directory.Delete(link);
            Directory.CreateSymbolicLink(link, Path.Combine(build, program));
        }
    }
}
