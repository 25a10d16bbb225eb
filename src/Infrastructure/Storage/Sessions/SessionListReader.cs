using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Approvals;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Storage.Teams;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Reads pages of sessions, newest first, from the read tables only. Step output is not included.</summary>
internal sealed class SessionListReader(DatabaseExecutor database, StoredPlanCache plans, int scanWindow = SessionFilter.MaxScannedSessions)
{
    private const string Columns = """
        session_id, ticket_id, runbook_id, runbook_version, runbook_digest, plan_digest, state, reason, validation_mode, environment,
        environment_profile, sandbox_profile, transport_channel, worker_id, current_step, last_event_seq, assignment_retry_count, idempotency_key,
        requested_by, created_at, started_at, completed_at, source, source_name, source_reason, parent_id, scheduled_for,
        CASE WHEN outcome_seq = last_event_seq THEN run_outcome END, headline
        """;

    private const string SelectStepsSql = """
        SELECT session_id, step_number, state, reason, outcome, attempt, exit_code, execution_ms, started_at, completed_at, credentials_used, step_values
        FROM execution_steps WHERE session_id = ANY ($1) AND tenant_id = $2 ORDER BY session_id, step_number
        """;

    private const string SelectApprovalsSql =
        "SELECT session_id, task FROM approval_tasks WHERE session_id = ANY ($1) AND tenant_id = $2 ORDER BY session_id, ordinal";

    // The limit applies only to finished sessions. Active sessions are always counted in full.
    private const int MaxCountedSessions = 10_000;

    private readonly SessionFailureDetailReader _failures = new(database);
    private readonly PlanTitleCache _titles = new(database);
    private readonly PlanTargetCache _targets = new(new AccessStore(database, plans));

    private sealed record SessionListRow(SessionView View, string PlanDigest);

    /// <summary>Reads a page from the sessions table alone, so the views have no title, progress, steps or approvals.</summary>
    internal async Task<Page<SessionView>> ReadRowsOnlyAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken)
    {
        var (rows, cursor) = await ReadRowPageAsync(tenant, filter, cancellationToken);
        return new([.. rows.Select(r => r.View)], cursor?.ToString());
    }

    private async Task<(List<SessionListRow> Rows, SessionCursor? Cursor)> ReadRowPageAsync(
        TenantId tenant, SessionFilter filter, CancellationToken cancellationToken)
    {
        var rows = await database.QueryAsTenantAsync(
            tenant,
            SessionQueryBuilder.BuildPageCommand(Columns, tenant, filter, scanWindow),
            (reader, token) => ReadRowsAsync(tenant, reader, token),
            cancellationToken
        );
        var cursor =
            rows.Count > filter.Limit ? CreateCursor(rows[filter.Limit - 1].View)
            : SessionQueryBuilder.UsesScanWindow(filter) ? await FindScanWindowEndAsync(tenant, filter, cancellationToken)
            : null;
        if (rows.Count > filter.Limit) rows.RemoveAt(filter.Limit);
        return (rows, cursor);
    }

    internal async Task<Page<SessionView>> ReadPageAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken)
    {
        var (rows, cursor) = await ReadRowPageAsync(tenant, filter, cancellationToken);
        if (rows.Count == 0) return new([], cursor?.ToString());
        var digests = rows.Select(r => r.PlanDigest).Distinct().ToList();
        var plansByDigest = filter.IncludeSteps ? await plans.GetPlansAsync(tenant, digests, cancellationToken) : null;
        var titles = plansByDigest?.ToDictionary(p => p.Key, p => p.Value.Title) ?? await _titles.GetTitlesAsync(tenant, digests, cancellationToken);
        var progress = await SessionProgressReader.LoadProgressAsync(
            database, tenant, [.. rows.Select(r => r.View.SessionId.Value)], cancellationToken);
        var targets = await _targets.GetTargetsAsync(tenant, rows.ConvertAll(r => (r.View.SessionId, r.PlanDigest)), cancellationToken);
        var views = rows.Select((r, index) =>
        {
            var progressRow = progress.GetValueOrDefault(r.View.SessionId.Value);
            var view = r.View with { Title = titles[r.PlanDigest], Targets = targets[index] };
            return view with { Progress = progressRow?.Progress, Failure = progressRow?.Failure };
        }).ToImmutableArray();
        if (plansByDigest is not null)
            views = await AddStepsAndApprovalsAsync(tenant, views, [.. rows.Select(r => plansByDigest[r.PlanDigest])], cancellationToken);
        views = await _failures.AddFailureDetailsAsync(tenant, views, cancellationToken);
        return new([.. views.Select(RunCauseBuilder.AddToListItem)], cursor?.ToString());
    }

    private async Task<ImmutableArray<SessionView>> AddStepsAndApprovalsAsync(
        TenantId tenant, ImmutableArray<SessionView> views, ImmutableArray<SessionPlan> sessionPlans, CancellationToken cancellationToken)
    {
        var ids = views.Select(v => v.SessionId.Value).ToArray();
        var steps = await database.QueryAsTenantAsync(
            tenant, DatabaseExecutor.CreateCommand(SelectStepsSql, ids, tenant.Value), SessionListStepMapper.ReadStepRowsAsync, cancellationToken);
        var approvals = await database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(SelectApprovalsSql, ids, tenant.Value),
            ReadApprovalsAsync,
            cancellationToken
        );
        return
        [
            .. views.Select((v, index) => v with
            {
                Steps = SessionListStepMapper.BuildStepViews(sessionPlans[index], steps[v.SessionId.Value]),
                Approvals = [.. approvals[v.SessionId.Value]],
            }),
        ];
    }

    internal async Task<SessionCounts> CountByStateAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken)
    {
        var anyStateFilter = filter with { State = null, Cursor = null };
        var counts = await database.QueryAsTenantAsync(
            tenant, SessionQueryBuilder.BuildCountsCommand(tenant, anyStateFilter, MaxCountedSessions, scanWindow), ReadCountsAsync,
            cancellationToken);
        var isComplete = counts.Where(c => !c.IsLive).Sum(c => c.Count) < MaxCountedSessions
            && (!SessionQueryBuilder.UsesScanWindow(anyStateFilter)
                || await FindScanWindowEndAsync(tenant, anyStateFilter, cancellationToken) is null);
        return new([.. counts.Select(c => new StateCount(c.State, c.Count)).OrderBy(c => c.State)], isComplete);
    }

    private static SessionCursor CreateCursor(SessionView view) => new(view.CreatedAt.UtcDateTime, view.SessionId.Value);

    private Task<SessionCursor?> FindScanWindowEndAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync(
        tenant,
        SessionQueryBuilder.BuildWindowEndCommand(tenant, filter, scanWindow),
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

    private static async Task<List<SessionListRow>> ReadRowsAsync(TenantId tenant, NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var rows = new List<SessionListRow>();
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
            Reason = WireNames<SessionReason>.ParseOrNull(reader.GetStringOrNull(7)),
            ValidationMode = WireNames<ValidationMode>.Parse(reader.GetString(8)),
            Environment = WireNames<TargetEnvironment>.Parse(reader.GetString(9)),
            EnvironmentProfile = WireNames<EnvironmentProfile>.Parse(reader.GetString(10)),
            SandboxProfile = reader.GetString(11),
            TransportChannel = WireNames<TransportChannel>.ParseOrNull(reader.GetStringOrNull(12)),
            WorkerId = reader.GetStringOrNull(13) is { } worker ? new WorkerId(worker) : null,
            CurrentStep = reader.GetInt32OrNull(14),
            LastEventSeq = reader.GetInt64(15),
            AssignmentRetryCount = reader.GetInt32(16),
            IdempotencyKey = reader.GetStringOrNull(17),
            RequestedBy = reader.GetString(18),
            CreatedAt = new(reader.GetDateTime(19)),
            StartedAt = reader.GetTimestampOrNull(20),
            CompletedAt = reader.GetTimestampOrNull(21),
            Steps = [],
            Origin = WireNames<SessionSource>.ParseOrNull(reader.GetStringOrNull(22)) is { } source
                ? new(source, reader.GetString(23), reader.GetStringOrNull(24))
                : null,
            ParentId = reader.IsDBNull(25) ? null : new SessionId(reader.GetInt64(25)),
            ScheduledFor = reader.GetTimestampOrNull(26),
            Recap = CreateRecap(WireNames<RunOutcome>.ParseOrNull(reader.GetStringOrNull(27)), reader.GetStringOrNull(28)),
        };

    private static RunRecap? CreateRecap(RunOutcome? outcome, string? headline)
    {
        if (outcome is null && headline is null) return null;
        var recap = new RunRecap { Headline = headline };
        return outcome is { } known ? recap.WithOutcome(known) : recap;
    }

    private static async Task<ILookup<long, ApprovalView>> ReadApprovalsAsync(NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var rows = new List<(long Session, ApprovalView View)>();
        while (await reader.ReadAsync(cancellationToken))
            rows.Add((reader.GetInt64(0), new ApprovalView(ApprovalJsonSerializer.ReadColumn(reader, 1))));
        return rows.ToLookup(r => r.Session, r => r.View);
    }
}
