using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Queries;

/// <summary>Reads sessions from the database. All reads are tenant-scoped, so another tenant's session is treated as not found.</summary>
public interface ISessionReader
{
    /// <summary>Returns the session metadata needed for an event's <c>meta</c> field, or null if the tenant has no such session.</summary>
    Task<SessionHead?> GetSessionHeadAsync(TenantId tenant, SessionId session, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the events after <paramref name="since"/>, oldest first, up to <paramref name="limit"/> events and about 4 MiB of payload.
    /// </summary>
    Task<ImmutableArray<StoredEvent>> ReadEventsAsync(
        TenantId tenant, SessionId session, long since, int limit, CancellationToken cancellationToken) =>
        ReadEventsAsync(tenant, session, since, limit, 4 << 20, cancellationToken);

    /// <summary>
    /// Returns the events after <paramref name="since"/>, oldest first. The last event returned is the one that brings the total payload to
    /// <paramref name="maxBytes"/>.
    /// </summary>
    Task<ImmutableArray<StoredEvent>> ReadEventsAsync(
        TenantId tenant, SessionId session, long since, int limit, int maxBytes, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the session's state just after the given event (the <c>at=</c> parameter), or null if the event does not exist.
    /// </summary>
    Task<SessionView?> GetViewAtEventAsync(TenantId tenant, SessionId session, long eventId, CancellationToken cancellationToken);

    /// <summary>Replays the session up to the given event, or to its last event. Returns null if the session or event does not exist.</summary>
    Task<ISessionSnapshot?> LoadSnapshotAsync(TenantId tenant, SessionId session, long? eventId, CancellationToken cancellationToken);

    /// <summary>Returns one step's events after <paramref name="since"/>, oldest first, up to <paramref name="limit"/> events.</summary>
    Task<ImmutableArray<StoredEvent>> ReadStepEventsAsync(
        TenantId tenant, SessionId session, int step, long since, int limit, CancellationToken cancellationToken);

    /// <summary>
    /// Returns a page of sessions, newest first. Text searches and combined filters scan at most <see cref="SessionFilter.MaxScannedSessions"/>
    /// sessions per page, so such a page can be short or empty and still have a cursor.
    /// </summary>
    Task<Page<SessionView>> ListSessionsAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken);

    /// <summary>Like <see cref="ListSessionsAsync"/>, but without titles, progress, steps and approvals, so that no plan is read.</summary>
    Task<Page<SessionView>> ListRowsAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken);

    /// <summary>
    /// Counts the matching sessions in each state, covering all active sessions and the newest 10,000 finished sessions. Ignores the
    /// filter's state, limit and cursor.
    /// </summary>
    Task<SessionCounts> CountByStateAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken);

    /// <summary>
    /// Groups the matching sessions by creation time. The filter must specify both <see cref="SessionFilter.Since"/> and
    /// <see cref="SessionFilter.Until"/>.
    /// </summary>
    Task<SessionHistogram> GetHistogramAsync(TenantId tenant, SessionFilter filter, TimeSpan interval, CancellationToken cancellationToken);

    /// <summary>Returns the last 8 KiB of each output stream for every step that has output, as of event <paramref name="lastEventId"/>.</summary>
    Task<ImmutableSortedDictionary<int, StepOutputView>> GetOutputTailsAsync(
        TenantId tenant,
        SessionId session,
        long lastEventId,
        CancellationToken cancellationToken
    );

    /// <summary>Returns a shorter tail, the last 1 KiB of each output stream, for the given steps only.</summary>
    Task<ImmutableSortedDictionary<int, StepOutputView>> GetShortOutputTailsAsync(
        TenantId tenant, SessionId session, int[] steps, long lastEventId, CancellationToken cancellationToken);

    /// <summary>Returns a byte range of a step's output.</summary>
    /// <param name="stream"><c>stdout</c>, <c>stderr</c> or <c>all</c>.</param>
    /// <param name="host">The host to filter by, or null for all hosts.</param>
    Task<OutputSlice> ReadStepOutputAsync(
        TenantId tenant,
        SessionId session,
        int step,
        string stream,
        long offset,
        int limit,
        CancellationToken cancellationToken,
        string? host = null
    );

    /// <summary>Returns those of the sessions that belong to the tenant.</summary>
    Task<IReadOnlyList<SessionId>> FilterByTenantAsync(TenantId tenant, SessionId[] sessions, CancellationToken cancellationToken);

    /// <summary>Returns the sessions of a time range that reverse changes of these runs, oldest first.</summary>
    Task<IReadOnlyList<SessionId>> FindUndosAsync(
        TenantId tenant, IReadOnlySet<SessionId> runs, DateTimeOffset since, DateTimeOffset until, CancellationToken cancellationToken);

    /// <summary>Returns the ticket's active session, or null if there is none.</summary>
    Task<SessionId?> FindActiveSessionAsync(TenantId tenant, string ticketId, CancellationToken cancellationToken);
}

/// <summary>The session metadata needed to build an event's <c>meta</c> field.</summary>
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
    /// <summary>The maximum number of sessions scanned per page when no index covers the whole filter.</summary>
    public const int MaxScannedSessions = 50_000;

    /// <summary>Whether to include steps and approvals.</summary>
    public bool IncludeSteps { get; init; } = true;

    /// <summary>The IDs of the access scopes whose runs the caller may view, or null for all runs.</summary>
    public IReadOnlyList<long>? VisibleScopes { get; init; }

    public SessionState? State { get; init; }
    public string? TicketId { get; init; }
    public TargetEnvironment? Environment { get; init; }
    public WorkerId? WorkerId { get; init; }
    public string? RequestedBy { get; init; }
    public SessionSource? Source { get; init; }

    /// <summary>Matches only sessions that ran on this host within the retained host history.</summary>
    public string? Host { get; init; }
    public string? RunbookId { get; init; }
    public SessionId? ParentId { get; init; }

    /// <summary>Matches only these sessions.</summary>
    public IReadOnlyList<SessionId>? Ids { get; init; }
    public DateTimeOffset? Until { get; init; }
    public string? Text { get; init; }
    public DateTimeOffset? Since { get; init; }
    public int Limit { get; init; } = 50;
    public string? Cursor { get; init; }

    /// <summary>Matches only sessions whose plan has all of these targets.</summary>
    public IReadOnlyList<TargetReference> Targets { get; init; } = [];

    /// <summary>Matches only sessions whose plan changes something, or changes the targets that the filter names.</summary>
    public bool OnlyChanges { get; init; }

    /// <summary>The environments in which the caller may read commands and targets, or null for all.</summary>
    public IReadOnlyList<TargetEnvironment>? ReadableEnvironments { get; init; }

    /// <summary>The plans of which a session must have one. The reader derives them from the other filters.</summary>
    public PlanMatches? RequiredPlans { get; init; }

    /// <summary>The plans that contain <see cref="Text"/>. The reader sets them.</summary>
    public PlanMatches? TextPlans { get; init; }
}

/// <summary>The stored plans that match a search.</summary>
/// <param name="Query">The search in the store's syntax.</param>
/// <param name="Digests">The digests of the plans, or null if there are too many to list.</param>
public sealed record PlanMatches(string Query, IReadOnlyList<string>? Digests)
{
    /// <summary>The newest runs that match together with their reason, or the names that they changed.</summary>
    public IReadOnlyList<long> Runs { get; init; } = [];
}

/// <summary>One page of a list. A null cursor marks the last page.</summary>
public sealed record Page<T>(ImmutableArray<T> Items, string? NextCursor);

/// <summary>A byte range of a step's output. <paramref name="Total"/> is the current length of the stream.</summary>
public sealed record OutputSlice(byte[] Bytes, long Offset, long Total);

/// <summary>
/// The number of runs in each state. States without runs are omitted. <paramref name="Complete"/> is false if older finished runs were not
/// counted.
/// </summary>
public sealed record SessionCounts(ImmutableArray<StateCount> Items, bool Complete);

/// <summary>The number of runs in one state.</summary>
public sealed record StateCount(SessionState State, int Count);

/// <summary>Run counts grouped by creation time.</summary>
/// <param name="Since">The start of the first interval.</param>
/// <param name="Until">The exclusive end of the time range.</param>
/// <param name="IntervalSeconds">The length of each interval.</param>
/// <param name="Items">The intervals that contain runs, oldest first.</param>
/// <param name="CompleteSince">
/// The time from which the counts are complete. It is later than <paramref name="Since"/> if there are more runs than one response can
/// count.
/// </param>
public sealed record SessionHistogram(
    DateTimeOffset Since,
    DateTimeOffset Until,
    int IntervalSeconds,
    ImmutableArray<HistogramBucket> Items,
    DateTimeOffset CompleteSince
);

/// <summary>The runs created in one interval, counted by result. <paramref name="Live"/> counts the runs that have not finished.</summary>
public sealed record HistogramBucket(DateTimeOffset At, int Completed, int Failed, int Cancelled, int Live);

public static class SessionReaderExtensions
{
    private const int MaxBriefOutputs = 3;

    /// <summary>
    /// Adds each step's output tail, as of the view's last event. The brief form of a large run gets short tails of only a few steps: the
    /// latest step and the last failed ones.
    /// </summary>
    public static async ValueTask<SessionView> AttachOutputTailsAsync(
        this ISessionReader reader, SessionView view, CancellationToken cancellationToken)
    {
        if (view.Steps.LastOrDefault(s => s.Attempt > 0 || s.StartedAt is not null) is not { } latest) return view;
        if (view.Summary is not { Complete: false })
            return view with { Outputs = await reader.GetOutputTailsAsync(view.TenantId, view.SessionId, view.LastEventSeq, cancellationToken) };
        var steps = view.Steps.Where(s => s.StepNumber == latest.StepNumber || s.Reason is not null)
            .TakeLast(MaxBriefOutputs).Where(s => s.Attempt > 0 || s.StartedAt is not null).Select(s => s.StepNumber).ToArray();
        return view with
        {
            Outputs = await reader.GetShortOutputTailsAsync(view.TenantId, view.SessionId, steps, view.LastEventSeq, cancellationToken),
        };
    }

    /// <summary>Returns whether any step has started, and can therefore have output.</summary>
    public static bool HasStartedSteps(this SessionView view) => view.Steps.Any(s => s.Attempt > 0 || s.StartedAt is not null);
}
