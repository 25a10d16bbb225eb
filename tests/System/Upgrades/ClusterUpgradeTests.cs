using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>
/// Tests a rolling upgrade from an older version while sessions run, replacing the silos first. <c>.ci/upgrade</c> builds the older
/// version.
/// </summary>
public sealed class RollingUpgradeTests : IDisposable
{
    private const long ScheduleCount = 8;
    private static readonly string[] Servers = ["silo-1", "silo-2", "api-2", "api"];
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(4);
    private readonly string _programs = Directory.CreateTempSubdirectory("cavra-programs-").FullName;

    [FormerVersionFact]
    public async Task RollingUpgrade_SessionsFromOlderVersion_Complete()
    {
        InstallBuild(FormerVersionFactAttribute.Programs!);
        await using var cluster = await RunningCluster.StartAsync(_programs);
        using var client = new RetryingSessionClient(cluster.CreateClient);
        var marks = await MarkerFileRunbook.UploadRunbookAsync(cluster, client, "rb-cluster-upgraded");
        await client.PutRunbookAsync("rb-cluster-waits", """
            runbook_id: rb-cluster-waits
            title: One step that a person decides
            owner: sre
            environments: [dev]
            steps:
              - {name: one, command: ["/bin/echo", "decided"], critical: true, confidence_score: 0.99}
            """);
        var gated = await client.StartSessionAsync("UPGRADE-GATED", "rb-cluster-waits", "dev-flex");
        await client.WaitForEventAsync(gated, "approval.requested");
        var watcher = new ReconnectingEventWatcher(cluster, gated, 1);
        var watching = watcher.WatchUntilSessionEndsAsync();
        await CreateSchedulesWithoutRemindersAsync(cluster, client);

        InstallBuild(RunningCluster.BinariesRoot);
        var sessions = new List<long>();
        foreach (var server in Servers)
        {
            for (var n = 0; n < 3; n++)
                sessions.Add(
                    await client.StartSessionAsync($"UPGRADE-{sessions.Count}", "rb-cluster-upgraded", "dev-flex", new() { ["mark"] = $"m{sessions.Count}" })
                );
            await client.WaitForEventAsync(sessions[^3], "execution.step.started");
            await cluster.RestartServerAsync(server);
            // Grains of the older version still run on the other servers and do not support every call of this version.
            await WaitForRemindersAsync(cluster);
            foreach (var _ in cluster.ApiUrls)
            {
                using var list = await client.SendWithoutRetryAsync(HttpMethod.Get, "/api/v1/runbooks", null);
                list.StatusCode.ShouldBe(HttpStatusCode.OK, await list.Content.ReadAsStringAsync());
            }
        }

        foreach (var session in sessions)
            (await client.WaitForEndAsync(session))[^1]["event"]!.ToString().ShouldBe("session.completed", $"session {session}");
        await client.ApproveStepAsync(gated, 1);
        await watching;
        watcher.ReceivedEvents.Select(e => e["event_id"]!.GetValue<long>()).ShouldBe(Enumerable.Range(1, watcher.ReceivedEvents.Count).Select(n => (long)n));
        watcher.ReceivedEvents[^1]["event"]!.ToString().ShouldBe("session.completed");
        await marks.AssertEachStepRanOnceAsync(sessions.Count);
        await using var database = NpgsqlDataSource.Create(cluster.ConnectionString + ";Pooling=false");
        await using var incomplete = database.CreateCommand(
            "SELECT count(*) FROM execution_sessions s WHERE last_event_seq <> (SELECT count(*) FROM execution_events WHERE session_id = s.session_id)");
        (await incomplete.ExecuteScalarAsync()).ShouldBe(0L, "execution_events has one row per event, whichever release wrote it");
    }

    /// <summary>Creates schedules and deletes their reminders while their grains are still active.</summary>
    private static async Task CreateSchedulesWithoutRemindersAsync(RunningCluster cluster, RetryingSessionClient client)
    {
        for (var n = 0; n < ScheduleCount; n++)
        {
            var body = new JsonObject { ["runbook_id"] = "rb-cluster-waits", ["environment_profile"] = "dev-flex", ["every"] = "12h" };
            using var response = await client.SendWithoutRetryAsync(HttpMethod.Put, $"/api/v1/schedules/upgraded-{n}", body);
            response.StatusCode.ShouldBe(HttpStatusCode.Created, await response.Content.ReadAsStringAsync());
        }

        await using var database = NpgsqlDataSource.Create(cluster.ConnectionString + ";Pooling=false");
        await using var command = database.CreateCommand("DELETE FROM orleans.orleansreminderstable WHERE grainid LIKE 'schedule/%/upgraded-%'");
        (await command.ExecuteNonQueryAsync()).ShouldBe((int)ScheduleCount);
    }

    /// <summary>Waits until every schedule has a reminder.</summary>
    private static async Task WaitForRemindersAsync(RunningCluster cluster)
    {
        await using var database = NpgsqlDataSource.Create(cluster.ConnectionString + ";Pooling=false");
        await using var command = database.CreateCommand(
            "SELECT count(*) FROM orleans.orleansreminderstable WHERE grainid LIKE 'schedule/%/upgraded-%'"
        );
        var poller = new Poller(WaitTimeout, TimeSpan.FromMilliseconds(200));
        await poller.UntilAsync(async token => await command.ExecuteScalarAsync(token) is ScheduleCount, $"{ScheduleCount} schedule reminders");
    }

    public void Dispose() => Directory.Delete(_programs, recursive: true);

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

        // Older builds have no silo program: their supervisor starts the API server with the silo role.
        foreach (var program in new[] { "ApiHost", "Silo", "WorkerAgent" }.Where(name => Directory.Exists(Path.Combine(build, name))))
        {
            var link = Path.Combine(_programs, program);
            if (Directory.Exists(link)) Directory.Delete(link);
            Directory.CreateSymbolicLink(link, Path.Combine(build, program));
        }
    }
}

/// <summary>Marks a test that requires the binaries of an older version, and skips it if they are missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FormerVersionFactAttribute : FactAttribute
{
    public FormerVersionFactAttribute()
    {
        if (Programs is null) Skip = "needs an older version's programs: .ci/upgrade COMMIT builds them";
    }

    /// <summary>The directory of the older version's binaries (<c>CAVRA_FORMER</c>), with one subdirectory per project.</summary>
    public static string? Programs => Environment.GetEnvironmentVariable("CAVRA_FORMER");
}
