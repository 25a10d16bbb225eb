using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Queries;

/// <summary>Reads sessions from the tables. Tenant-scoped: another tenant's session does not exist here.</summary>
public interface ISessionReader
{
    /// <summary>Tenant, environment and the like, needed to write an event's <c>meta</c>; null when the tenant has no such session.</summary>
    Task<SessionHead?> Head(TenantId tenant, SessionId session, CancellationToken cancellationToken);

    /// <summary>Events after <paramref name="since"/>, oldest first, at most <paramref name="limit"/> and about 4 MiB of payload.</summary>
    Task<ImmutableArray<StoredEvent>> Events(TenantId tenant, SessionId session, long since, int limit, CancellationToken cancellationToken) =>
        Events(tenant, session, since, limit, 4 << 20, cancellationToken);

    /// <summary>The same with a limit of its own for the payload: it ends with the event that reaches <paramref name="maxBytes"/>.</summary>
    Task<ImmutableArray<StoredEvent>> Events(
        TenantId tenant, SessionId session, long since, int limit, int maxBytes, CancellationToken cancellationToken);

    /// <summary>The session as it was after an event (<c>at=</c>); null when there is no such event.</summary>
    Task<SessionView?> ViewAt(TenantId tenant, SessionId session, long eventId, CancellationToken cancellationToken);

    /// <summary>
    /// Sessions, newest first. Text, and several filters at once, are looked for in the newest <see cref="SessionFilter.Window"/> sessions, and from
    /// the cursor on in as many more: such a page may be short, or empty, and have a cursor all the same.
    /// </summary>
    Task<Page<SessionView>> List(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken);

    /// <summary>
    /// How many sessions that pass the filter are in each state: all that live, and the newest 10,000 that have ended. The filter's state, limit and
    /// cursor do not matter.
    /// </summary>
    Task<SessionCounts> Counts(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken);

    /// <summary>
    /// Sessions that pass the filter by the time at which they were made, from its <see cref="SessionFilter.Since"/> to its
    /// <see cref="SessionFilter.Until"/>, both of which must be there.
    /// </summary>
    Task<SessionHistogram> Histogram(TenantId tenant, SessionFilter filter, TimeSpan interval, CancellationToken cancellationToken);

    /// <summary>Ends of the outputs of every step that has any, as of event <paramref name="upTo"/>: at most 8 KiB a stream.</summary>
    Task<ImmutableSortedDictionary<int, StepOutputView>> OutputTails(
        TenantId tenant,
        SessionId session,
        long upTo,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// A slice of a step's output in bytes; <paramref name="stream"/> is stdout, stderr or all. With a host only what that one printed.
    /// </summary>
    Task<OutputSlice> Output(
        TenantId tenant,
        SessionId session,
        int step,
        string stream,
        long offset,
        int limit,
        CancellationToken cancellationToken,
        string? host = null
    );

    /// <summary>The session that holds a ticket now.</summary>
    Task<SessionId?> LiveSession(TenantId tenant, string ticketId, CancellationToken cancellationToken);
}

/// <summary>What an event's <c>meta</c> needs of its session.</summary>
public sealed record SessionHead(
    SessionId SessionId,
    TenantId TenantId,
    TargetEnvironment Environment,
    string SandboxProfile,
    long LastEventSeq,
    bool Ended
);

/// <summary>Filters of <c>GET /api/v1/executions</c>.</summary>
public sealed record SessionFilter
{
    /// <summary>How many sessions a page looks at when no index answers all of the filter.</summary>
    public const int Window = 50_000;

    /// <summary>Whether steps and approvals are read too.</summary>
    public bool WithSteps { get; init; } = true;

#pragma warning disable CS1591 // The contract documents each field under the same name.
    public SessionState? State { get; init; }
    public string? TicketId { get; init; }
    public TargetEnvironment? Environment { get; init; }
    public WorkerId? WorkerId { get; init; }
    public string? RequestedBy { get; init; }
    public SessionSource? Source { get; init; }

    /// <summary>Only what ran on this host, as far back as its history goes.</summary>
    public string? Host { get; init; }
    public string? RunbookId { get; init; }
    public SessionId? ParentId { get; init; }
    public DateTimeOffset? Until { get; init; }
    public string? Text { get; init; }
    public DateTimeOffset? Since { get; init; }
    public int Limit { get; init; } = 50;
    public string? Cursor { get; init; }
#pragma warning restore CS1591
}

/// <summary>A page of a list; a null cursor means the end.</summary>
public sealed record Page<T>(ImmutableArray<T> Items, string? NextCursor);

/// <summary>Bytes of output; <paramref name="Total"/> is the stream's length so far.</summary>
public sealed record OutputSlice(byte[] Bytes, long Offset, long Total);

/// <summary>
/// Sessions by state; states that none is in are left out. <paramref name="Complete"/> is false when older ones, which have ended, were not counted.
/// </summary>
public sealed record SessionCounts(ImmutableArray<StateCount> Items, bool Complete);

/// <summary>How many sessions are in a state.</summary>
public sealed record StateCount(SessionState State, int Count);

/// <summary>Sessions by the time at which they were made.</summary>
/// <param name="Since">Where the first interval begins.</param>
/// <param name="Until">The end; nothing made from then on is counted.</param>
/// <param name="IntervalSeconds">How long each interval is.</param>
/// <param name="Items">The intervals in which sessions were made, oldest first.</param>
/// <param name="CompleteSince">From here on all are counted; later than <paramref name="Since"/> when there are more than one answer counts.</param>
public sealed record SessionHistogram(
    DateTimeOffset Since,
    DateTimeOffset Until,
    int IntervalSeconds,
    ImmutableArray<HistogramBucket> Items,
    DateTimeOffset CompleteSince
);

/// <summary>Sessions that were made within an interval, by what became of them; <paramref name="Live"/> ones have not ended.</summary>
public sealed record HistogramBucket(DateTimeOffset At, int Completed, int Failed, int Cancelled, int Live);

/// <summary>What readers of sessions have in common.</summary>
public static class SessionReading
{
    /// <summary>The view with the ends of outputs as they were at its last event, when any step has run.</summary>
    public static async ValueTask<SessionView> WithOutputs(this ISessionReader reader, SessionView view, CancellationToken cancellationToken) =>
        view.Steps.Any(s => s.Attempt > 0 || s.StartedAt is not null)
            ? view with { Outputs = await reader.OutputTails(view.TenantId, view.SessionId, view.LastEventSeq, cancellationToken) }
            : view;
}
