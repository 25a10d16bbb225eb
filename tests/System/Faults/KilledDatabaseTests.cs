using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.History;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>Tests killing PostgreSQL during a session, and killing the API server between a commit and its response (F01).</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class KilledDatabaseTests(DefaultInstallationFixture fixture)
{
    private const int KillPointCount = 20;
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(60);
    private readonly RunningInstallation _installation = fixture.Processes;
    private readonly RetryingSessionClient _client = fixture.Client;
    private readonly string _markerDirectory = fixture.MarkerDirectory;

    [Theory]
    [InlineData("postmaster")]
    [NightlyData("backend")]
    public async Task F01_Session_PostgresKilledRepeatedly_LosesNoAcknowledgedEvent(string processKind)
    {
        await _client.PutRunbookAsync("rb-killed-database", BuildRunbookYaml());
        var session = await _client.StartSessionAsync($"PG-{processKind}", "rb-killed-database", "dev-flex", new() { ["mark"] = processKind });
        var acknowledged = new SortedDictionary<long, string>();
        for (var point = 1; point <= KillPointCount; point += NightlyRun.IsActive ? 1 : 3)
        {
            foreach (var received in await _client.ReadEventsUntilAsync(session, e => e["event_id"]!.GetValue<long>() >= point))
                RecordAcknowledgedEvent(received);
            if (processKind == "postmaster") await KillPostmasterAsync();
            else await KillBackendAsync();
            if ((await _client.GetSessionAsync(session))["state"]!.GetValue<string>() == "waiting_for_approval") await _client.ApproveStepAsync(session, 4);
        }

        await _client.ReadEventsUntilAsync(session, e => e["event"]!.GetValue<string>() is "approval.requested" or "session.completed");
        if ((await _client.GetSessionAsync(session))["state"]!.GetValue<string>() == "waiting_for_approval") await _client.ApproveStepAsync(session, 4);
        var events = await _client.WaitForEndAsync(session);
        events[^1]["event"]!.GetValue<string>().ShouldBe("session.completed", events[^1].ToJsonString());
        var stored = events.ToDictionary(e => e["event_id"]!.GetValue<long>(), e => e.ToJsonString());
        foreach (var (id, text) in acknowledged) stored[id].ShouldBe(text);
        for (var step = 1; step <= 6; step++) File.ReadAllLines(Path.Combine(_markerDirectory, $"{processKind}-{step}")).ShouldBe(["ran"]);
        await StoredHistoryChecker.AssertHistoryValidAsync(_installation.Dev.Database);

        void RecordAcknowledgedEvent(JsonNode sessionEvent)
        {
            var (id, text) = (sessionEvent["event_id"]!.GetValue<long>(), sessionEvent.ToJsonString());
            if (!acknowledged.TryAdd(id, text)) acknowledged[id].ShouldBe(text);
        }
    }

    [Fact]
    public async Task F01_CreateSession_ApiKilledAfterCommit_RetryReplaysResult()
    {
        await _client.PutRunbookAsync("rb-killed-database", BuildRunbookYaml());
        var (creation, key) = (
            RetryingSessionClient.BuildCreateRequest("PG-ANSWER", "rb-killed-database", inputs: new() { ["mark"] = "answer" }),
            Guid.NewGuid().ToString("N")
        );

        // A commit that waits for a nonexistent standby is durable but unacknowledged, which holds the request between commit and response.
        await ExecuteSqlAsync("ALTER SYSTEM SET synchronous_standby_names = 'nobody'", "SELECT pg_reload_conf()");
        var first = _client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/executions", creation, key);
        // Match only the insert: other writes, such as the capacity sample each minute, also wait and read the same table.
        await FaultInstallationFixture.Poller.UntilAsync(async () =>
            await QueryScalarAsync("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query LIKE '%INSERT INTO execution_sessions%'") > 0
        );
        RunningInstallation.SendSignal(_installation.ApiProcess, "KILL");
        await _installation.ApiProcess.WaitForExitAsync();
        await Should.ThrowAsync<HttpRequestException>(() => first);
        await ExecuteSqlAsync("ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()");
        await _installation.StartApiAsync();

        using var retryResponse = await _client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/executions", creation, key);
        var text = await retryResponse.Content.ReadAsStringAsync();
        retryResponse.StatusCode.ShouldBe(HttpStatusCode.Created, text);
        retryResponse.Headers.GetValues("Idempotent-Replayed").ShouldBe(["true"]);
        (await QueryScalarAsync("SELECT count(*) FROM execution_sessions WHERE ticket_id = 'PG-ANSWER'")).ShouldBe(1);
        var session = JsonNode.Parse(text)!["session_id"]!.GetValue<long>();
        await _client.WaitForEventAsync(session, "approval.requested");
        await _client.ApproveStepAsync(session, 4);
        (await _client.WaitForEndAsync(session))[^1]["event"]!.GetValue<string>().ShouldBe("session.completed");
        await StoredHistoryChecker.AssertHistoryValidAsync(_installation.Dev.Database);
    }

    private async Task KillPostmasterAsync()
    {
        var before = _installation.PostmasterPid;
        RunningInstallation.SendSignal(before, "KILL");
        await FaultInstallationFixture.Poller.UntilAsync(() => _installation.PostmasterPid is > 0 and var currentPid && currentPid != before);
    }

    // The postmaster then terminates all other backends and runs crash recovery.
    private async Task KillBackendAsync()
    {
        int victim;
        try
        {
            victim = (int)
                await QueryScalarAsync(
                    "SELECT pid FROM pg_stat_activity WHERE application_name LIKE 'cavra/%' AND pid <> pg_backend_pid() ORDER BY random() LIMIT 1"
                );
        }
        catch (Exception e) when (e is NpgsqlException or InvalidOperationException)
        {
            // PostgreSQL is still recovering from the previous kill, which is also a valid fault point.
            return;
        }

        RunningInstallation.SendSignal(victim, "KILL");
        await FaultInstallationFixture.Poller.UntilAsync(() => !File.Exists($"/proc/{victim}"));
    }

    private async Task<long> QueryScalarAsync(string statement)
    {
        await using var connection = await OpenConnectionAsync();
#pragma warning disable CA2100 // Constants of this file.
        await using var command = new NpgsqlCommand(statement, connection);
#pragma warning restore CA2100
        return Convert.ToInt64(await command.ExecuteScalarAsync() ?? throw new InvalidOperationException("no row"), CultureInfo.InvariantCulture);
    }

    private async Task ExecuteSqlAsync(params string[] statements)
    {
        await using var connection = await OpenConnectionAsync();
        foreach (var statement in statements)
        {
#pragma warning disable CA2100 // Constants of this file.
            await using var command = new NpgsqlCommand(statement, connection);
#pragma warning restore CA2100
            await command.ExecuteNonQueryAsync();
        }
    }

    private async Task<NpgsqlConnection> OpenConnectionAsync()
    {
        using var timeout = new CancellationTokenSource(ConnectTimeout);
        var connection = new NpgsqlConnection(_installation.Dev.Database + ";Pooling=false");
        await connection.OpenAsync(timeout.Token);
        return connection;
    }

    private string BuildRunbookYaml()
    {
        var steps = Enumerable
            .Range(1, 6)
            .Select(n =>
                $$$"""
                      - {name: step {{{n}}}, command: ["/bin/sh", "-c", "echo ran >> $0; echo said", "{{{_markerDirectory}}}/{{inputs.mark}}-{{{n}}}"], writable: ["{{{_markerDirectory}}}"], confidence_score: 0.99{{{(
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
