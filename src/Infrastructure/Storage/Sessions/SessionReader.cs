using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Search;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>
/// Reads sessions on behalf of one tenant. Every query filters by tenant, and row-level security enforces the same restriction.
/// </summary>
internal sealed class SessionReader(
    DatabaseExecutor database, SessionHistoryLoader histories, StoredPlanCache plans, Func<SessionHistory, SessionView?> replay, PlanSearcher search)
    : ISessionReader
{
    private const int FirstPageSize = 32;
    private const int MaxPageSize = 256;
    private const int RecentScanWindow = 2000;

    private const string SelectHeadSql = """
        SELECT environment, sandbox_profile, last_event_seq, live FROM execution_sessions
        WHERE session_id = $1 AND tenant_id = $2 AND coalesce(retention_stage, '') NOT IN ('removing_events', 'events_removed')
        """;

    // The first requested event may be packed into the row of an earlier event.
    private const string SelectEventsSql = $"""
        SELECT {StoredEventRowMapper.Columns} FROM execution_events
        WHERE session_id = $1 AND tenant_id = $2 AND (event_id > $3 OR followers IS NOT NULL)
            AND event_id >= (SELECT coalesce(max(event_id), 0) FROM execution_events WHERE session_id = $1 AND event_id <= $3)
        ORDER BY event_id LIMIT $4 + 1
        """;

    // A row written by an earlier release can pack events of several steps, and its columns describe only the first.
    private const string SelectStepEventsSql = $"""
        SELECT {StoredEventRowMapper.Columns} FROM execution_events
        WHERE session_id = $1 AND tenant_id = $2 AND (event_id > $3 AND step_number = $4 OR followers IS NOT NULL)
            AND event_id >= (SELECT coalesce(max(event_id), 0) FROM execution_events WHERE session_id = $1 AND event_id <= $3)
        ORDER BY event_id LIMIT $5 + 1
        """;

    private const string SelectActiveByTicketSql =
        "SELECT session_id FROM execution_sessions WHERE tenant_id = $1 AND ticket_id = $2 AND live AND parent_id IS NULL";

    private const string SelectUndosSql = $"""
        SELECT session_id, plan_digest FROM execution_sessions
        WHERE tenant_id = $1 AND runbook_id = '{PlannedUndo.RunbookId}' AND created_at BETWEEN $2 AND $3 AND {SessionHistoryLoader.HasEventsSql}
        ORDER BY created_at
        """;

    private readonly SessionListReader _list = new(database, plans);
    private readonly SessionListReader _recent = new(database, plans, RecentScanWindow);
    private readonly SessionHistogramReader _histogram = new(database);
    private readonly StoredStepOutputReader _outputs = new(database);

    public async Task<IReadOnlyList<SessionId>> FilterByTenantAsync(TenantId tenant, SessionId[] sessions, CancellationToken cancellationToken) =>
        await database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(
                "SELECT session_id FROM execution_sessions WHERE tenant_id = $1 AND session_id = ANY ($2)",
                tenant.Value, Array.ConvertAll(sessions, session => session.Value)),
            DatabaseExecutor.CreateListReader(row => new SessionId(row.GetInt64(0))),
            cancellationToken);

    public Task<SessionHead?> GetSessionHeadAsync(TenantId tenant, SessionId session, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(SelectHeadSql, session.Value, tenant.Value),
            async (reader, token) =>
                await reader.ReadAsync(token)
                    ? new SessionHead(
                        session,
                        tenant,
                        WireNames<TargetEnvironment>.Parse(reader.GetString(0)),
                        reader.GetString(1),
                        reader.GetInt64(2),
                        !reader.GetBoolean(3)
                    )
                    : null,
            cancellationToken
        );

    public async Task<ImmutableArray<StoredEvent>> ReadEventsAsync(
        TenantId tenant,
        SessionId session,
        long since,
        int limit,
        int maxBytes,
        CancellationToken cancellationToken
    )
    {
        var events = ImmutableArray.CreateBuilder<StoredEvent>();
        var bytes = 0L;
        // Size each page to the remaining byte budget, so that large events are not read and then discarded. Event IDs are consecutive, so
        // paging cannot skip one.
        while (events.Count < limit && bytes < maxBytes)
        {
            var estimatedCount = events.Count == 0
                ? FirstPageSize
                : Math.Clamp(((maxBytes - bytes) * events.Count / Math.Max(bytes, 1)) + 1, 1, MaxPageSize);
            var pageSize = (int)Math.Min(limit - events.Count, estimatedCount);
            var page = await ReadEventPageAsync(tenant, session, events.Count > 0 ? events[^1].EventId : since, pageSize, cancellationToken);
            foreach (var stored in page)
            {
                if (bytes >= maxBytes) break;
                events.Add(stored);
                bytes += stored.Payload.Length;
            }
            if (page.Length < pageSize) break;
        }
        return events.DrainToImmutable();
    }

    public async Task<SessionView?> GetViewAtEventAsync(TenantId tenant, SessionId session, long eventId, CancellationToken cancellationToken)
    {
        if (await GetSessionHeadAsync(tenant, session, cancellationToken) is not { } head || eventId < 1 || eventId > head.LastEventSeq)
            return null;
        return await histories.LoadHistoryAsync(session, eventId) is { } history ? replay(history) : null;
    }

    public async Task<ISessionSnapshot?> LoadSnapshotAsync(TenantId tenant, SessionId session, long? eventId, CancellationToken cancellationToken)
    {
        if (await GetSessionHeadAsync(tenant, session, cancellationToken) is not { } head || eventId < 1 || eventId > head.LastEventSeq)
            return null;
        var lastEventId = eventId ?? head.LastEventSeq;
        return await histories.LoadHistoryAsync(session, lastEventId) is { } history ? SessionHistoryFold.BuildSnapshot(history, lastEventId) : null;
    }

    public async Task<ImmutableArray<StoredEvent>> ReadStepEventsAsync(
        TenantId tenant, SessionId session, int step, long since, int limit, CancellationToken cancellationToken)
    {
        // Callers treat an empty result as the end, so skip pages that contain only packed events of other steps.
        while (true)
        {
            var events = await database.QueryAsTenantAsync(
                tenant,
                DatabaseExecutor.CreateCommand(SelectStepEventsSql, session.Value, tenant.Value, since, step, Math.Min(limit, MaxPageSize)),
                (reader, token) => StoredEventRowMapper.ReadEventRangeAsync(reader, session, since, long.MaxValue, token),
                cancellationToken);
            ImmutableArray<StoredEvent> matches = [.. events.Where(e => e.StepNumber == step).Take(limit)];
            if (events.IsEmpty || !matches.IsEmpty) return matches;
            since = events[^1].EventId;
        }
    }

    public async Task<Page<SessionView>> ListSessionsAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken)
    {
        // Changes are common, so the newest runs usually fill a page, and the plans of all years need not be listed.
        if (await search.ResolveChangesAsync(tenant, filter, cancellationToken) is { } changes)
        {
            var page = await _recent.ReadPageAsync(tenant, changes, cancellationToken);
            if (page.NextCursor is null || page.Items.Length == filter.Limit)
                return page;
        }

        return await _list.ReadPageAsync(tenant, await search.ResolveAsync(tenant, filter, cancellationToken), cancellationToken);
    }

    public async Task<Page<SessionView>> ListRowsAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken) =>
        await _list.ReadRowsOnlyAsync(tenant, await search.ResolveAsync(tenant, filter, cancellationToken), cancellationToken);

    public async Task<SessionCounts> CountByStateAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken) =>
        await _list.CountByStateAsync(tenant, await search.ResolveAsync(tenant, filter, cancellationToken), cancellationToken);

    public async Task<SessionHistogram> GetHistogramAsync(
        TenantId tenant, SessionFilter filter, TimeSpan interval, CancellationToken cancellationToken) =>
        await _histogram.ReadHistogramAsync(tenant, await search.ResolveAsync(tenant, filter, cancellationToken), interval, cancellationToken);

    public Task<ImmutableSortedDictionary<int, StepOutputView>> GetOutputTailsAsync(
        TenantId tenant,
        SessionId session,
        long lastEventId,
        CancellationToken cancellationToken
    ) => _outputs.ReadOutputTailsAsync(tenant, session, null, lastEventId, cancellationToken);

    public Task<ImmutableSortedDictionary<int, StepOutputView>> GetShortOutputTailsAsync(
        TenantId tenant, SessionId session, int[] steps, long lastEventId, CancellationToken cancellationToken) =>
        _outputs.ReadOutputTailsAsync(tenant, session, steps, lastEventId, cancellationToken);

    public Task<OutputSlice> ReadStepOutputAsync(
        TenantId tenant, SessionId session, int step, string stream, long offset, int limit, CancellationToken cancellationToken, string? host = null)
        => _outputs.ReadOutputSliceAsync(tenant, session, step, stream, offset, limit, cancellationToken, host: host);

    public async Task<IReadOnlyList<SessionId>> FindUndosAsync(
        TenantId tenant, IReadOnlySet<SessionId> runs, DateTimeOffset since, DateTimeOffset until, CancellationToken cancellationToken)
    {
        var rows = await database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(SelectUndosSql, tenant.Value, since.UtcDateTime, until.UtcDateTime),
            DatabaseExecutor.CreateListReader(row => (Id: new SessionId(row.GetInt64(0)), Digest: row.GetString(1))),
            cancellationToken);
        var found = new List<SessionId>();
        foreach (var page in rows.Chunk(FirstPageSize))
        {
            var byDigest = await plans.GetPlansAsync(tenant, [.. page.Select(row => row.Digest).Distinct()], cancellationToken);
            found.AddRange(page.Where(row => byDigest[row.Digest].Steps.Any(ReversesRun)).Select(row => row.Id));
        }

        return found;

        bool ReversesRun(PlannedStep step) => UndoneSteps.ListForStep(step).Any(undone => runs.Contains(undone.Run));
    }

    public Task<SessionId?> FindActiveSessionAsync(TenantId tenant, string ticketId, CancellationToken cancellationToken)
        => database.QueryAsTenantAsync(tenant, DatabaseExecutor.CreateCommand(SelectActiveByTicketSql, tenant.Value, ticketId), async (reader, token)
            => await reader.ReadAsync(token) ? new SessionId(reader.GetInt64(0)) : (SessionId?)null, cancellationToken);

    private async Task<ImmutableArray<StoredEvent>> ReadEventPageAsync(
        TenantId tenant, SessionId session, long since, int limit, CancellationToken cancellationToken)
    {
        var events = await database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(SelectEventsSql, session.Value, tenant.Value, since, limit),
            (reader, token) => StoredEventRowMapper.ReadEventRangeAsync(reader, session, since, long.MaxValue, token),
            cancellationToken);
        return events.Length > limit ? events[..limit] : events;
    }
}
