using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>
/// Tests a rolling upgrade from an older version while sessions run, replacing the silos first. <c>.ci/upgrade</c> builds the older
/// version.
/// </summary>
public sealed class NewVersionTests : IDisposable
{
    private const long Schedules = 8;
    private static readonly string[] Hosts = ["silo-1", "silo-2", "api-2", "api"];
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(4);
    private readonly string _programs = Directory.CreateTempSubdirectory("cavra-programs-").FullName;

    [FormerVersionFact]
    public async Task EveryHostReplacedByThisVersion_SessionsOfTheOldOneGoOnAndEndRight()
    {
        Install(FormerVersionFactAttribute.Programs!);
        await using var cluster = await RunningCluster.Start(_programs);
        using var client = new SessionClient(cluster.Client);
        var marks = await MarkedSteps.Put(cluster, client, "rb-cluster-upgraded");
        await client.Put("rb-cluster-waits", """
            runbook_id: rb-cluster-waits
            title: One step that a person decides
            owner: sre
            environments: [dev]
            steps:
              - {name: one, command: ["/bin/echo", "decided"], critical: true, confidence_score: 0.99}
            """);
        var gated = await client.Start("UPGRADE-GATED", "rb-cluster-waits", "dev-flex");
        await client.FollowTo(gated, "approval.requested");
        var watcher = new EventWatcher(cluster, gated, 1);
        var watching = watcher.Watch();
        await LoseReminders(cluster, client);

        Install(RunningCluster.Programs);
        var sessions = new List<long>();
        foreach (var host in Hosts)
        {
            for (var n = 0; n < 3; n++)
                sessions.Add(
                    await client.Start($"UPGRADE-{sessions.Count}", "rb-cluster-upgraded", "dev-flex", new() { ["mark"] = $"m{sessions.Count}" })
                );
            await client.FollowTo(sessions[^3], "execution.step.started");
            await cluster.Replace(host);
            // Grains of the older version still run on the other servers and do not support every call of this version.
            await HaveReminders(cluster);
            foreach (var _ in cluster.Hosts)
            {
                using var list = await client.Try(HttpMethod.Get, "/api/v1/runbooks", null);
                list.StatusCode.ShouldBe(HttpStatusCode.OK, await list.Content.ReadAsStringAsync());
            }
        }

        foreach (var session in sessions)
            (await client.FollowToEnd(session))[^1]["event"]!.ToString().ShouldBe("session.completed", $"session {session}");
        await client.Approve(gated, 1);
        await watching;
        watcher.Seen.Select(e => e["event_id"]!.GetValue<long>()).ShouldBe(Enumerable.Range(1, watcher.Seen.Count).Select(n => (long)n));
        watcher.Seen[^1]["event"]!.ToString().ShouldBe("session.completed");
        await marks.EachRanOnce(sessions.Count);
        await using var database = NpgsqlDataSource.Create(cluster.Database + ";Pooling=false");
        await using var incomplete = database.CreateCommand(
            "SELECT count(*) FROM execution_sessions s WHERE last_event_seq <> (SELECT count(*) FROM execution_events WHERE session_id = s.session_id)");
        (await incomplete.ExecuteScalarAsync()).ShouldBe(0L, "execution_events has one row per event, whichever release wrote it");
    }

    /// <summary>Creates schedules and deletes their reminders while their grains are still active.</summary>
    private static async Task LoseReminders(RunningCluster cluster, SessionClient client)
    {
        for (var n = 0; n < Schedules; n++)
        {
            var body = new JsonObject { ["runbook_id"] = "rb-cluster-waits", ["environment_profile"] = "dev-flex", ["every"] = "12h" };
            using var answer = await client.Try(HttpMethod.Put, $"/api/v1/schedules/upgraded-{n}", body);
            answer.StatusCode.ShouldBe(HttpStatusCode.Created, await answer.Content.ReadAsStringAsync());
        }

        await using var database = NpgsqlDataSource.Create(cluster.Database + ";Pooling=false");
        await using var command = database.CreateCommand("DELETE FROM orleans.orleansreminderstable WHERE grainid LIKE 'schedule/%/upgraded-%'");
        (await command.ExecuteNonQueryAsync()).ShouldBe((int)Schedules);
    }

    /// <summary>Waits until every schedule has a reminder.</summary>
    private static async Task HaveReminders(RunningCluster cluster)
    {
        await using var database = NpgsqlDataSource.Create(cluster.Database + ";Pooling=false");
        await using var command = database.CreateCommand(
            "SELECT count(*) FROM orleans.orleansreminderstable WHERE grainid LIKE 'schedule/%/upgraded-%'"
        );
        var poller = new Poller(Bound, TimeSpan.FromMilliseconds(200));
        await poller.UntilAsync(async token => await command.ExecuteScalarAsync(token) is Schedules, $"{Schedules} schedule reminders");
    }

    public void Dispose() => Directory.Delete(_programs, recursive: true);

    /// <summary>
    /// Makes new processes start from the given build, while running processes keep their files. The supervisor, PostgreSQL and the workers
    /// keep running.
    /// </summary>
    private void Install(string build)
    {
        var cli = Path.Combine(_programs, "Cli", RunningCluster.Configuration);
        if (!Directory.Exists(cli))
        {
            Directory.CreateDirectory(cli);
            // Copy the CLI instead of linking it. It looks for the other programs next to itself and would follow the link to the original
            // build.
            foreach (var file in Directory.GetFiles(Path.Combine(build, "Cli", RunningCluster.Configuration)))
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
