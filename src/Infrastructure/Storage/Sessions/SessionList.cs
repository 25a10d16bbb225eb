using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Approvals;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Reads pages of sessions, newest first, from the read tables only. Step output is not included.</summary>
internal sealed class SessionList(DatabaseReads reads, PlanCache plans, int window = SessionFilter.Window)
{
    private const string Columns = """
        session_id, ticket_id, runbook_id, runbook_version, runbook_digest, plan_digest, state, reason, validation_mode, environment,
        environment_profile, sandbox_profile, transport_channel, worker_id, current_step, last_event_seq, assignment_retry_count, idempotency_key,
        requested_by, created_at, started_at, completed_at, source, source_name, source_reason, parent_id
        """;

    private const string StepsStatement = """
        SELECT session_id, step_number, state, reason, outcome, attempt, exit_code, execution_ms, started_at, completed_at, credentials_used, step_values
        FROM execution_steps WHERE session_id = ANY ($1) AND tenant_id = $2 ORDER BY session_id, step_number
        """;

    private const string ApprovalsStatement =
        "SELECT session_id, task FROM approval_tasks WHERE session_id = ANY ($1) AND tenant_id = $2 ORDER BY session_id, ordinal";

    // The limit applies only to finished sessions. Active sessions are always counted in full.
    private const int MostCounted = 10_000;

    private readonly RunFailures _failures = new(reads);

    private sealed record Row(SessionView View, string PlanDigest);

    internal async Task<Page<SessionView>> ReadAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken)
    {
        var rows = await reads.AsTenantAsync(
            tenant,
            SessionQuery.Page(Columns, tenant, filter, window),
            (reader, token) => ReadRowsAsync(tenant, reader, token),
            cancellationToken
        );
        var cursor =
            rows.Count > filter.Limit ? CursorOf(rows[filter.Limit - 1].View)
            : SessionQuery.IsWindowed(filter) ? await WindowEndAsync(tenant, filter, cancellationToken)
            : null;
        if (rows.Count > filter.Limit) rows.RemoveAt(filter.Limit);
        if (rows.Count == 0) return new([], cursor?.ToString());
        var found = await plans.GetAllAsync(tenant, [.. rows.Select(r => r.PlanDigest).Distinct()], cancellationToken);
        var progress = await RunProgresses.ReadAsync(reads, tenant, [.. rows.Select(r => r.View.SessionId.Value)], cancellationToken);
        var views = rows.Select(r =>
        {
            var far = progress.GetValueOrDefault(r.View.SessionId.Value);
            return r.View with { Title = found[r.PlanDigest].Title, Progress = far?.Progress, Failure = far?.Failure };
        }).ToImmutableArray();
        if (filter.WithSteps) views = await WithStepsAsync(tenant, views, [.. rows.Select(r => found[r.PlanDigest])], cancellationToken);
        return new(await _failures.AddAsync(tenant, views, cancellationToken), cursor?.ToString());
    }

    private async Task<ImmutableArray<SessionView>> WithStepsAsync(
        TenantId tenant, ImmutableArray<SessionView> views, ImmutableArray<SessionPlan> planned, CancellationToken cancellationToken)
    {
        var ids = views.Select(v => v.SessionId.Value).ToArray();
        var steps = await reads.AsTenantAsync(tenant, DatabaseReads.Sql(StepsStatement, ids, tenant.Value), ListedSteps.ReadAsync, cancellationToken);
        var approvals = await reads.AsTenantAsync(
            tenant,
            DatabaseReads.Sql(ApprovalsStatement, ids, tenant.Value),
            ReadApprovalsAsync,
            cancellationToken
        );
        return
        [
            .. views.Select((v, at) => v with
            {
                Steps = ListedSteps.Join(planned[at], steps[v.SessionId.Value]),
                Approvals = [.. approvals[v.SessionId.Value]],
            }),
        ];
    }

    internal async Task<SessionCounts> CountAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken)
    {
        var ofAllStates = filter with { State = null, Cursor = null };
        var counts = await reads.AsTenantAsync(
            tenant, SessionQuery.Counts(tenant, ofAllStates, MostCounted, window), ReadCountsAsync, cancellationToken);
        var isComplete = counts.Where(c => !c.IsLive).Sum(c => c.Count) < MostCounted
            && (!SessionQuery.IsWindowed(ofAllStates) || await WindowEndAsync(tenant, ofAllStates, cancellationToken) is null);
        return new([.. counts.Select(c => new StateCount(c.State, c.Count)).OrderBy(c => c.State)], isComplete);
    }

    private static SessionCursor CursorOf(SessionView view) => new(view.CreatedAt.UtcDateTime, view.SessionId.Value);

    private Task<SessionCursor?> WindowEndAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken) => reads.AsTenantAsync(
        tenant,
        SessionQuery.WindowEnd(tenant, filter, window),
        async (reader, token) => await reader.ReadAsync(token) ? new SessionCursor(reader.GetDateTime(0), reader.GetInt64(1)) : (SessionCursor?)null,
        cancellationToken);

    private static async Task<List<(SessionState State, int Count, bool IsLive)>> ReadCountsAsync(
        NpgsqlDataReader reader,
        CancellationToken cancellationToken
    )
    {
        var counts = new List<(SessionState, int, bool)>();
        while (await reader.ReadAsync(cancellationToken))
            counts.Add((WireNames<SessionState>.Parse(reader.GetString(0)), reader.GetInt32(1), reader.GetBoolean(2)));
        return counts;
    }

    private static async Task<List<Row>> ReadRowsAsync(TenantId tenant, NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var rows = new List<Row>();
        while (await reader.ReadAsync(cancellationToken)) rows.Add(new(ReadView(tenant, reader), reader.GetString(5)));
        return rows;
    }

    private static SessionView ReadView(TenantId tenant, NpgsqlDataReader reader) =>
        new()
        {
            SessionId = new(reader.GetInt64(0)),
            TenantId = tenant,
            TicketId = reader.GetString(1),
            RunbookId = reader.GetString(2),
            RunbookVersion = reader.GetInt32(3),
            RunbookDigest = reader.GetString(4),
            State = WireNames<SessionState>.Parse(reader.GetString(6)),
            Reason = WireNames<SessionReason>.ParseOrNull(reader.TextOrNull(7)),
            ValidationMode = WireNames<ValidationMode>.Parse(reader.GetString(8)),
            Environment = WireNames<TargetEnvironment>.Parse(reader.GetString(9)),
            EnvironmentProfile = WireNames<EnvironmentProfile>.Parse(reader.GetString(10)),
            SandboxProfile = reader.GetString(11),
            TransportChannel = WireNames<TransportChannel>.ParseOrNull(reader.TextOrNull(12)),
            WorkerId = reader.TextOrNull(13) is { } worker ? new WorkerId(worker) : null,
            CurrentStep = reader.IntegerOrNull(14),
            LastEventSeq = reader.GetInt64(15),
            AssignmentRetryCount = reader.GetInt32(16),
            IdempotencyKey = reader.TextOrNull(17),
            RequestedBy = reader.GetString(18),
            CreatedAt = new(reader.GetDateTime(19)),
            StartedAt = reader.InstantOrNull(20),
            CompletedAt = reader.InstantOrNull(21),
            Steps = [],
            Origin = WireNames<SessionSource>.ParseOrNull(reader.TextOrNull(22)) is { } source
                ? new(source, reader.GetString(23), reader.TextOrNull(24))
                : null,
            ParentId = reader.IsDBNull(25) ? null : new SessionId(reader.GetInt64(25)),
        };

    private static async Task<ILookup<long, ApprovalView>> ReadApprovalsAsync(NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var rows = new List<(long Session, ApprovalView View)>();
        while (await reader.ReadAsync(cancellationToken))
            rows.Add((reader.GetInt64(0), new ApprovalView(ApprovalRows.Parse(reader.GetString(1)))));
        return rows.ToLookup(r => r.Session, r => r.View);
    }
}
