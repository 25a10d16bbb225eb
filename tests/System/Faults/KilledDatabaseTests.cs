using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.History;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>Tests killing PostgreSQL during a session, and killing the API server between a commit and its response (F01).</summary>
[Collection(UsualCollection.Name)]
public sealed class KilledDatabaseTests(UsualInstallation usual)
{
    private const int Points = 20;
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private readonly RunningInstallation _installation = usual.Processes;
    private readonly SessionClient _client = usual.Client;
    private readonly string _marks = usual.Marks;

    [Theory]
    [InlineData("postmaster")]
    [InlineData("backend")]
    public async Task F01_PostgresKilledAtTwentyPointsOfASession_NothingAcknowledgedIsLost_AndItEndsWell(string which)
    {
        await _client.Put("rb-killed-database", Runbook());
        var session = await _client.Start($"PG-{which}", "rb-killed-database", "dev-flex", new() { ["mark"] = which });
        var acknowledged = new SortedDictionary<long, string>();
        for (var point = 1; point <= Points; point++)
        {
            foreach (var seen in await _client.Follow(session, e => e["event_id"]!.GetValue<long>() >= point)) Acknowledge(seen);
            if (which == "postmaster") await KillPostmaster();
            else await KillBackend();
            if ((await _client.Get(session))["state"]!.GetValue<string>() == "waiting_for_approval") await _client.Approve(session, 4);
        }

        await _client.Follow(session, e => e["event"]!.GetValue<string>() is "approval.requested" or "session.completed");
        if ((await _client.Get(session))["state"]!.GetValue<string>() == "waiting_for_approval") await _client.Approve(session, 4);
        var events = await _client.FollowToEnd(session);
        events[^1]["event"]!.GetValue<string>().ShouldBe("session.completed", events[^1].ToJsonString());
        var stored = events.ToDictionary(e => e["event_id"]!.GetValue<long>(), e => e.ToJsonString());
        foreach (var (id, text) in acknowledged) stored[id].ShouldBe(text);
        for (var step = 1; step <= 6; step++) File.ReadAllLines(Path.Combine(_marks, $"{which}-{step}")).ShouldBe(["ran"]);
        await HistoryChecker.ShouldHold(_installation.Dev.Database);

        void Acknowledge(JsonNode seen)
        {
            var (id, text) = (seen["event_id"]!.GetValue<long>(), seen.ToJsonString());
            if (!acknowledged.TryAdd(id, text)) acknowledged[id].ShouldBe(text);
        }
    }

    [Fact]
    public async Task F01_ApiKilledBetweenCommitAndAnswer_TheRetryGetsTheFirstOutcome()
    {
        await _client.Put("rb-killed-database", Runbook());
        var (creation, key) = (
            SessionClient.Creation("PG-ANSWER", "rb-killed-database", inputs: new() { ["mark"] = "answer" }),
            Guid.NewGuid().ToString("N")
        );

        // A commit that waits for a nonexistent standby is durable but unacknowledged, which holds the request between commit and response.
        await Execute("ALTER SYSTEM SET synchronous_standby_names = 'nobody'", "SELECT pg_reload_conf()");
        var first = _client.Try(HttpMethod.Post, "/api/v1/executions", creation, key);
        // Match only the insert: other writes, such as the capacity sample each minute, also wait and read the same table.
        await FaultInstallation.Poller.UntilAsync(async () =>
            await Scalar("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query LIKE '%INSERT INTO execution_sessions%'") > 0
        );
        RunningInstallation.Signal(_installation.Api, "KILL");
        await _installation.Api.WaitForExitAsync();
        await Should.ThrowAsync<HttpRequestException>(() => first);
        await Execute("ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()");
        await _installation.StartApi();

        using var again = await _client.Try(HttpMethod.Post, "/api/v1/executions", creation, key);
        var text = await again.Content.ReadAsStringAsync();
        again.StatusCode.ShouldBe(HttpStatusCode.Created, text);
        again.Headers.GetValues("Idempotent-Replayed").ShouldBe(["true"]);
        (await Scalar("SELECT count(*) FROM execution_sessions WHERE ticket_id = 'PG-ANSWER'")).ShouldBe(1);
        var session = JsonNode.Parse(text)!["session_id"]!.GetValue<long>();
        await _client.FollowTo(session, "approval.requested");
        await _client.Approve(session, 4);
        (await _client.FollowToEnd(session))[^1]["event"]!.GetValue<string>().ShouldBe("session.completed");
        await HistoryChecker.ShouldHold(_installation.Dev.Database);
    }

    private async Task KillPostmaster()
    {
        var before = _installation.Postmaster;
        RunningInstallation.Signal(before, "KILL");
        await FaultInstallation.Poller.UntilAsync(() => _installation.Postmaster is > 0 and var now && now != before);
    }

    // The postmaster then terminates all other backends and runs crash recovery.
    private async Task KillBackend()
    {
        int victim;
        try
        {
            victim = (int)
                await Scalar(
                    "SELECT pid FROM pg_stat_activity WHERE application_name LIKE 'cavra/%' AND pid <> pg_backend_pid() ORDER BY random() LIMIT 1"
                );
        }
        catch (Exception e) when (e is NpgsqlException or InvalidOperationException)
        {
            // PostgreSQL is still recovering from the previous kill, which is also a valid fault point.
            return;
        }

        RunningInstallation.Signal(victim, "KILL");
        await FaultInstallation.Poller.UntilAsync(() => !File.Exists($"/proc/{victim}"));
    }

    private async Task<long> Scalar(string statement)
    {
        await using var connection = await Open();
#pragma warning disable CA2100 // Constants of this file.
        await using var command = new NpgsqlCommand(statement, connection);
#pragma warning restore CA2100
        return Convert.ToInt64(await command.ExecuteScalarAsync() ?? throw new InvalidOperationException("no row"), CultureInfo.InvariantCulture);
    }

    private async Task Execute(params string[] statements)
    {
        await using var connection = await Open();
        foreach (var statement in statements)
        {
#pragma warning disable CA2100 // Constants of this file.
            await using var command = new NpgsqlCommand(statement, connection);
#pragma warning restore CA2100
            await command.ExecuteNonQueryAsync();
        }
    }

    private async Task<NpgsqlConnection> Open()
    {
        using var bound = new CancellationTokenSource(Bound);
        var connection = new NpgsqlConnection(_installation.Dev.Database + ";Pooling=false");
        await connection.OpenAsync(bound.Token);
        return connection;
    }

    private string Runbook()
    {
        var steps = Enumerable
            .Range(1, 6)
            .Select(n =>
                $$$"""
                      - {name: step {{{n}}}, command: ["/bin/sh", "-c", "echo ran >> $0; echo said", "{{{_marks}}}/{{inputs.mark}}-{{{n}}}"], writable: ["{{{_marks}}}"], confidence_score: 0.99{{{(
                        n == 4 ? ", critical: true, rollback: {command: [\"/bin/true\"], conditions: [failure]}" : ""
                    )}}}}
                    """
            );
        return $$$"""
            runbook_id: rb-killed-database
            title: Six steps that leave a mark each
            owner: sre
            environments: [dev]
            inputs:
              - {name: mark, type: string, required: true, pattern: "^[a-z]+$"}
            steps:
            {{{string.Join('\n', steps)}}}
            """;
    }
}
