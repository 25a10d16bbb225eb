using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Storage.Schema;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>
/// Statements over a tenant's sessions whose work does not grow with the table. A single filter is the begin of an index, which is read in order of
/// time. Several filters at once, and text, are looked for in a window: the newest sessions that pass the first of them.
/// </summary>
internal sealed class SessionQuery
{
    private const string Table = "execution_sessions";
    private const string Order = "ORDER BY created_at DESC, session_id DESC";

    // The worker of sessions that live and that of sessions that have ended stand in different columns, each with an index.
    private const string LiveWorker = "live AND worker_id =";
    private const string EndedWorker = "ended_worker_id =";
    private const string AnyWorker = "(any worker) =";

    // Where the value stands in a condition that does not end with it.
    private const string Value = "{value}";

    // Sessions are shown under the title of their runbook. Few runbooks are looked through once; no session is for its title.
    private const string Titled = $"""
        SELECT v.runbook_id FROM runbooks r JOIN runbook_versions v
            ON v.tenant_id = r.tenant_id AND v.runbook_id = r.runbook_id AND v.version = r.newest_version
        WHERE r.tenant_id = $1 AND v.canonical ->> 'title' ILIKE {Value}
        """;

    private static readonly SessionState[] EndedStates = [SessionState.Completed, SessionState.Failed, SessionState.Cancelled];

    private readonly SessionFilter _filter;
    private readonly int _window;
    private readonly NpgsqlBatchCommand _command;

    private SessionQuery(TenantId tenant, SessionFilter filter, int window) =>
        (_filter, _window, _command) = (filter, window, DatabaseReads.Sql("", tenant.Value));

    /// <summary>Whether a page may end before the list does, because its window did.</summary>
    internal static bool IsWindowed(SessionFilter filter) =>
        // Few sessions live, and few are of one ticket or investigation: those are all read.
        !IsLive(filter.State) && filter.TicketId is null && filter.ParentId is null && (filter.Text is not null || Terms(filter).Count() > 1);

    /// <summary>A page, newest first; one row more than the limit says that there is another page.</summary>
    internal static NpgsqlBatchCommand Page(string columns, TenantId tenant, SessionFilter filter, int window)
    {
        var query = new SessionQuery(tenant, filter, window);
        return query.Finish(query.Select(columns, Text(filter), filter.Limit + 1));
    }

    /// <summary>The last session of a full window; no row when the list ends within it.</summary>
    internal static NpgsqlBatchCommand WindowEnd(TenantId tenant, SessionFilter filter, int window)
    {
        var query = new SessionQuery(tenant, filter, window);
        return query.Finish($"{query.Newest("created_at, session_id", [.. Terms(filter).Take(1)], $"{window}")} OFFSET {window - 1}");
    }

    /// <summary>Sessions by state: all that live, and of those that have ended the newest, up to a number.</summary>
    internal static NpgsqlBatchCommand Counts(TenantId tenant, SessionFilter filter, int mostEnded, int window)
    {
        var query = new SessionQuery(tenant, filter, window);
        var live = query.Where([new("live"), .. On(LiveWorker, Terms(filter)), .. Text(filter)]);
        var ended = query.Select("state", [new("NOT live"), .. Text(filter)], mostEnded);
        return query.Finish($"""
            SELECT state, count(*)::int, true FROM {Table} WHERE {live} GROUP BY state
            UNION ALL SELECT state, count(*)::int, false FROM ({ended}) newest GROUP BY state
            """);
    }

    /// <summary>
    /// Sessions by state and the interval in which they were made: all that live, and of those that have ended the newest, up to a number; without a
    /// filter as many of each state, which an index answers alone.
    /// </summary>
    internal static NpgsqlBatchCommand Histogram(TenantId tenant, SessionFilter filter, TimeSpan interval, int mostEnded, int window)
    {
        const string Columns = "created_at, ended_state AS state";
        var query = new SessionQuery(tenant, filter, window);
        var live = query.Where([new("live"), .. On(LiveWorker, Terms(filter)), .. Text(filter)]);
        var ended = IsFiltered(filter)
            ? query.Select(Columns, [new("NOT live"), .. Text(filter)], mostEnded)
            : string.Join(" UNION ALL ", EndedStates.Select(s => $"({query.Newest(Columns, [Ended(s)], query.Parameter(mostEnded))})"));
        var (width, origin) = (query.Parameter(interval), query.Parameter(filter.Since!.Value.UtcDateTime));
        return query.Finish($"""
            SELECT date_bin({width}, created_at, {origin}) AS at, state, count(*)::int, min(created_at), live FROM (
                SELECT created_at, state, true AS live FROM {Table} WHERE {live}
                UNION ALL SELECT created_at, state, false FROM ({ended}) newest) sessions
            GROUP BY at, state, live ORDER BY at
            """);
    }

    /// <summary>Whether only some of the tenant's sessions are looked for, whatever their time.</summary>
    internal static bool IsFiltered(SessionFilter filter) => filter.Text is not null || filter.Host is not null || Terms(filter).Any();

    private static bool IsLive(SessionState? state) =>
        state is not (null or SessionState.Completed or SessionState.Failed or SessionState.Cancelled);

    /// <param name="others">Conditions that no index answers.</param>
    private string Select(string columns, IEnumerable<Term> others, int limit)
    {
        var terms = Terms(_filter).ToList();
        if (!IsWindowed(_filter)) return Newest(columns, [.. terms, .. others], Parameter(limit));
        var rest = string.Join(" AND ", terms.Skip(1).Concat(others).Select(Render));
        return $"SELECT {columns} FROM ({Newest("*", [.. terms.Take(1)], $"{_window}")}) newest WHERE {rest} {Order} LIMIT {Parameter(limit)}";
    }

    private string Newest(string columns, IReadOnlyList<Term> terms, string limit)
    {
        if (terms.All(t => t.Condition != AnyWorker)) return $"SELECT {columns} FROM {Table} WHERE {Where(terms)} {Order} LIMIT {limit}";
        // Each part is cut by itself: over both together PostgreSQL reads all that the worker ever ran.
        var (live, ended) = (Newest("*", On(LiveWorker, terms), limit), Newest("*", On(EndedWorker, terms), limit));
        return $"SELECT {columns} FROM (({live}) UNION ALL ({ended})) parts {Order} LIMIT {limit}";
    }

    private static List<Term> On(string worker, IEnumerable<Term> terms) =>
        [.. terms.Select(t => t.Condition == AnyWorker ? t with { Condition = worker } : t)];

    private string Where(IEnumerable<Term> terms)
    {
        List<string> conditions = ["tenant_id = $1", .. terms.Select(Render)];
        if (_filter.Host is { } host)
            conditions.Add($"session_id IN (SELECT h.session_id FROM host_history h WHERE h.tenant_id = $1 AND h.host = {Parameter(host)})");
        if (_filter.Since is { } since) conditions.Add($"created_at >= {Parameter(since.UtcDateTime)}");
        if (_filter.Until is { } until) conditions.Add($"created_at < {Parameter(until.UtcDateTime)}");
        if (SessionCursor.Read(_filter.Cursor) is { } last)
            conditions.Add($"(created_at, session_id) < ({Parameter(last.CreatedAt)}, {Parameter(last.Session)})");
        return string.Join(" AND ", conditions);
    }

    // The filter that leaves the fewest sessions comes first.
    private static IEnumerable<Term> Terms(SessionFilter filter)
    {
        var isLive = IsLive(filter.State);
        if (isLive) yield return new("live AND state =", WireNames<SessionState>.Name(filter.State));
        if (filter.ParentId is { } parent) yield return new("parent_id =", parent.Value);
        if (filter.TicketId is { } ticket) yield return new("ticket_id =", ticket);
        if (filter.WorkerId is { } worker)
            yield return new(filter.State is null ? AnyWorker : isLive ? LiveWorker : EndedWorker, worker.Value);
        if (filter.RequestedBy is { } person) yield return new("requested_by =", person);
        if (filter.RunbookId is { } runbook) yield return new("runbook_id =", runbook);
        if (filter.State is { } state && !isLive) yield return Ended(state);
        // Sessions of people carry no source, unless they gave a reason.
        if (filter.Source is { } source) yield return new($"{LargeIndexes.Origin} =", WireNames<SessionSource>.Name(source));
        if (filter.Environment is { } environment) yield return new("environment =", WireNames<TargetEnvironment>.Name(environment));
    }

    private static Term Ended(SessionState state) => new("ended_state =", WireNames<SessionState>.Name(state));

    // What people type is text: its signs for "anything" stand for themselves.
    private static IEnumerable<Term> Text(SessionFilter filter)
    {
        if (filter.Text is not { } text) yield break;
        var escaped = text.Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("%", "\\%", StringComparison.Ordinal)
            .Replace("_", "\\_", StringComparison.Ordinal);
        yield return new($"(concat_ws(' ', ticket_id, runbook_id, requested_by) ILIKE {Value} OR runbook_id IN ({Titled}))", $"%{escaped}%");
    }

    private string Render(Term term) => term.Value is null ? term.Condition
        : term.Condition.Contains(Value, StringComparison.Ordinal) ? term.Condition.Replace(Value, Parameter(term.Value), StringComparison.Ordinal)
        : $"{term.Condition} {Parameter(term.Value)}";

    private string Parameter(object value)
    {
        _command.Parameters.Add(new() { Value = value });
        return $"${_command.Parameters.Count}";
    }

    private NpgsqlBatchCommand Finish(string text)
    {
        _command.CommandText = text;
        return _command;
    }

    private readonly record struct Term(string Condition, object? Value = null);
}

/// <summary>Where a page of sessions ended.</summary>
internal readonly record struct SessionCursor(DateTime CreatedAt, long Session)
{
    /// <summary>Reads one; null for none.</summary>
    /// <exception cref="BadCursorException">It is not one of this list.</exception>
    internal static SessionCursor? Read(string? cursor)
    {
        if (Cursors.Read(cursor, 2) is not [var at, var session]) return null;
        var ticks = Cursors.Number(at);
        return ticks >= 0 && ticks <= DateTime.MaxValue.Ticks
            ? new(new DateTime(ticks, DateTimeKind.Utc), Cursors.Number(session))
            : throw new BadCursorException();
    }

    /// <inheritdoc/>
    public override string ToString() => Cursors.Of(CreatedAt.Ticks, Session);
}
