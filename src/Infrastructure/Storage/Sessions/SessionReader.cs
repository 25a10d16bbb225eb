using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>
/// Reads sessions on behalf of one tenant. Every query filters by tenant, and row-level security enforces the same restriction.
/// </summary>
internal sealed class SessionReader(DatabaseReads reads, SessionHistories histories, PlanCache plans, Func<SessionHistory, SessionView?> replay)
    : ISessionReader
{
    private const int FirstPageEvents = 32;
    private const int PageEvents = 256;

    private const string HeadStatement = """
        SELECT environment, sandbox_profile, last_event_seq, live FROM execution_sessions
        WHERE session_id = $1 AND tenant_id = $2 AND coalesce(retention_stage, '') NOT IN ('removing_events', 'events_removed')
        """;

    // The first requested event may be packed into the row of an earlier event.
    private const string EventsStatement = $"""
        SELECT {StoredEvents.Columns} FROM execution_events
        WHERE session_id = $1 AND tenant_id = $2 AND (event_id > $3 OR followers IS NOT NULL)
            AND event_id >= (SELECT coalesce(max(event_id), 0) FROM execution_events WHERE session_id = $1 AND event_id <= $3)
        ORDER BY event_id LIMIT $4 + 1
        """;

    private const string LiveStatement = "SELECT session_id FROM execution_sessions WHERE tenant_id = $1 AND ticket_id = $2 AND live AND parent_id IS NULL";

    private readonly SessionList _list = new(reads, plans);
    private readonly SessionHistogramReader _histogram = new(reads);
    private readonly StepOutputs _outputs = new(reads);

    public Task<SessionHead?> Head(TenantId tenant, SessionId session, CancellationToken cancellationToken) =>
        reads.AsTenantAsync(
            tenant,
            DatabaseReads.Sql(HeadStatement, session.Value, tenant.Value),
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

    public async Task<ImmutableArray<StoredEvent>> Events(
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
            var fit = events.Count == 0 ? FirstPageEvents : Math.Clamp(((maxBytes - bytes) * events.Count / Math.Max(bytes, 1)) + 1, 1, PageEvents);
            var asked = (int)Math.Min(limit - events.Count, fit);
            var page = await PageAsync(tenant, session, events.Count > 0 ? events[^1].EventId : since, asked, cancellationToken);
            foreach (var stored in page)
            {
                if (bytes >= maxBytes) break;
                events.Add(stored);
                bytes += stored.Payload.Length;
            }
            if (page.Length < asked) break;
        }
        return events.DrainToImmutable();
    }

    public async Task<SessionView?> ViewAt(TenantId tenant, SessionId session, long eventId, CancellationToken cancellationToken)
    {
        if (await Head(tenant, session, cancellationToken) is not { } head || eventId < 1 || eventId > head.LastEventSeq) return null;
        return await histories.LoadAsync(session, eventId) is { } history ? replay(history) : null;
    }

    public Task<Page<SessionView>> List(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken) =>
        _list.ReadAsync(tenant, filter, cancellationToken);

    public Task<SessionCounts> Counts(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken) =>
        _list.CountAsync(tenant, filter, cancellationToken);

    public Task<SessionHistogram> Histogram(TenantId tenant, SessionFilter filter, TimeSpan interval, CancellationToken cancellationToken) =>
        _histogram.ReadAsync(tenant, filter, interval, cancellationToken);

    public Task<ImmutableSortedDictionary<int, StepOutputView>> OutputTails(
        TenantId tenant,
        SessionId session,
        long upTo,
        CancellationToken cancellationToken
    ) => _outputs.TailsAsync(tenant, session, upTo, cancellationToken);

    public Task<OutputSlice> Output(
        TenantId tenant, SessionId session, int step, string stream, long offset, int limit, CancellationToken cancellationToken, string? host = null)
        => _outputs.SliceAsync(tenant, session, step, stream, offset, limit, cancellationToken, host: host);

    public Task<SessionId?> LiveSession(TenantId tenant, string ticketId, CancellationToken cancellationToken)
        => reads.AsTenantAsync(tenant, DatabaseReads.Sql(LiveStatement, tenant.Value, ticketId), async (reader, token)
            => await reader.ReadAsync(token) ? new SessionId(reader.GetInt64(0)) : (SessionId?)null, cancellationToken);

    private async Task<ImmutableArray<StoredEvent>> PageAsync(
        TenantId tenant, SessionId session, long since, int limit, CancellationToken cancellationToken)
    {
        var events = await reads.AsTenantAsync(
            tenant,
            DatabaseReads.Sql(EventsStatement, session.Value, tenant.Value, since, limit),
            (reader, token) => StoredEvents.ReadAllAsync(reader, session, since, long.MaxValue, token),
            cancellationToken);
        return events.Length > limit ? events[..limit] : events;
    }
}
