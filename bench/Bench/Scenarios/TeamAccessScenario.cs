using System.Diagnostics;
using System.Net.Http.Json;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>access</c> scenario: compares the run list of a team that sees one run in fifty with an auditor's, which is not filtered. The runs are
/// inserted by SQL, and have five runbooks on each host.
/// </summary>
internal sealed class TeamAccessScenario : IScenario
{
    private const int TeamCount = 50;
    private const int HostCount = 1000;
    private const int RunCount = 100_000;
    private const int ScopeCount = 5 * HostCount;
    private const int PageSize = 50;
    private const int Rounds = 500;

    public string Name => "access";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var installation = await BenchInstallation.StartAsync(noop: true);
        await BenchInstallation.PutRunbookAsync(installation, "rb-bench-noop", BenchInstallation.NoopRunbook);
        await BenchInstallation.WaitForWorkersAsync(installation, 1);
        var sessionId = await BenchSessionClient.StartSessionAsync(installation, "rb-bench-noop", cancellationToken: cancellationToken);
        await BenchSessionClient.WaitForSessionEndAsync(installation, sessionId, cancellationToken);
        await AddTeamsAsync(installation, cancellationToken);
        await InsertRunsAsync(installation, cancellationToken);

        using var member = installation.CreateClient("approver");
        using var auditor = installation.CreateClient("auditor");
        foreach (var view in new[] { "full", "brief" })
        {
            var filtered = new LatencySamples();
            var unfiltered = new LatencySamples();
            // The rounds below zero warm up.
            for (var round = -Rounds; round < Rounds; round++)
            {
                var memberTime = await TimeListAsync(member, view, TeamCount, cancellationToken);
                var auditorTime = await TimeListAsync(auditor, view, 1, cancellationToken);
                if (round < 0) continue;
                filtered.Add([memberTime]);
                unfiltered.Add([auditorTime]);
            }

            var ratio = filtered.GetPercentile(50) / unfiltered.GetPercentile(50);
            context.AddMeasurement(Name, $"unfiltered {view} list", unfiltered.GetPercentile(50), "ms");
            context.AddMeasurement(Name, $"filtered {view} list, times that", ratio, "x", "<= 2", ratio <= 2);
        }
    }

    private static async Task<double> TimeListAsync(HttpClient client, string view, int expectedGap, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        var body = await client.GetByteArrayAsync(new Uri($"/api/v1/executions?limit={PageSize}&view={view}", UriKind.Relative), cancellationToken);
        var elapsed = Stopwatch.GetElapsedTime(started);
        using var page = JsonDocument.Parse(body);
        var ids = page.RootElement.GetProperty("items").EnumerateArray().Select(run => run.GetProperty("session_id").GetInt64()).ToList();
        if (ids.Count != PageSize || ids[^2] - ids[^1] != expectedGap) throw new InvalidOperationException("The list has the wrong runs.");
        return elapsed.TotalMilliseconds;
    }

    private static async Task AddTeamsAsync(RunningInstallation installation, CancellationToken cancellationToken)
    {
        using var admin = installation.CreateClient("admin");
        using var secondAdmin = installation.CreateClient("admin2");
        var hosts = Enumerable.Range(0, HostCount)
            .Select(n => new { name = $"h{n}", address = $"h{n}.invalid", user = "deploy", labels = new { team = $"t{n % TeamCount}" } });
        using var file = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(hosts));
        file.Headers.ContentType = new("application/octet-stream");
        var importPath = new Uri("/api/v1/hosts/import?source=bench&environment=dev", UriKind.Relative);
        using var imported = (await admin.PostAsync(importPath, file, cancellationToken)).EnsureSuccessStatusCode();

        var groups = Enumerable.Range(1, TeamCount - 1).Select(n => $"g{n}").Prepend("sre");
        var entries = groups.Select((group, n) => $"  - {{id: t{n}, group: {group}, targets: team=t{n}, runbooks: [rb-t{n}-*], can: [view]}}\n");
        var request = new { data = "preset: team\naccess:\n" + string.Concat(entries), reason = "bench" };
        using var proposed = await admin.PostAsJsonAsync("/api/v1/policy/proposals", request, cancellationToken);
        var id = (await proposed.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(cancellationToken)).GetProperty("proposal_id");
        using var accepted = await secondAdmin.PostAsJsonAsync($"/api/v1/policy/proposals/{id}/accept", new { }, cancellationToken);
        accepted.EnsureSuccessStatusCode();
    }

    private static async Task InsertRunsAsync(RunningInstallation installation, CancellationToken cancellationToken)
    {
        await using var database = NpgsqlDataSource.Create(BenchDatabase.BuildOwnerConnectionString(installation.Dev.Database));
        await using var insert = database.CreateCommand($"""
            WITH plan AS (SELECT tenant_id, plan_digest FROM execution_sessions WHERE runbook_id = 'rb-bench-noop' LIMIT 1), scopes AS (
                INSERT INTO access_scopes (tenant_id, scope_id, runbooks, targets)
                SELECT tenant_id, n, 'rb-t' || n % {TeamCount} || '-' || n / {HostCount}, 'host h' || n % {HostCount}
                FROM plan, generate_series(0, {ScopeCount} - 1) n), made AS (
                INSERT INTO execution_sessions (session_id, tenant_id, ticket_id, runbook_id, runbook_version, runbook_digest, plan_digest,
                    validation_mode, environment, environment_profile, sandbox_profile, requested_by, created_at, started_at, completed_at, state, live,
                    last_event_seq, head_hash, assignment_retry_count, updated_at, scope_id)
                SELECT 100000000 + n, tenant_id, 'INC-' || n, 'rb-bench-noop', 1, plan_digest, plan_digest, 'critical_only', 'dev', 'dev-flex',
                    'dev-flex', 'person-' || n % 40, at, at, at, 'completed', false, 1, sha256(''), 0, at, n % {ScopeCount}
                FROM plan, generate_series(1, {RunCount}) n, LATERAL (SELECT now() - (({RunCount} - n) * interval '20 seconds') AS at) t
                RETURNING session_id, tenant_id, created_at)
            INSERT INTO execution_steps (session_id, step_number, tenant_id, name, phase, sandbox_profile, blast_radius, approval_policy,
                command_payload, state, attempt, exit_code, execution_ms, started_at, completed_at)
            SELECT session_id, step, tenant_id, 'one', 'main', 'dev-flex', 'low', 'none', '[]', 'succeeded', 1, 0, 10, created_at, created_at
            FROM made, generate_series(1, 3) step
            """);
        insert.CommandTimeout = 0;
        await insert.ExecuteNonQueryAsync(cancellationToken);
        await using var analyze = database.CreateCommand("VACUUM ANALYZE execution_sessions, execution_steps, access_scopes");
        await analyze.ExecuteNonQueryAsync(cancellationToken);
    }
}
