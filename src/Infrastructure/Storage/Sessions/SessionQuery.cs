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
/// Builds queries over a tenant's sessions whose cost does not grow with the table. A single filter uses an index that is ordered by time.
/// Multiple filters and text search scan a window: the newest sessions that match the first filter.
/// </summary>
internal sealed class SessionQuery
{
    private const string Table = "execution_sessions";
    private const string Order = "ORDER BY created_at DESC, session_id DESC";

    // Active and finished sessions store their worker in different columns, each with its own index.
    private const string LiveWorker = "live AND worker_id =";
    private const string EndedWorker = "ended_worker_id =";
    private const string AnyWorker = "(any worker) =";

    // Marks the position of the parameter in a condition that does not end with it.
    private const string Value = "{value}";

    // Sessions are displayed with their runbook's title. Search the few runbook titles once instead of checking a title for every session.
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

    /// <summary>Returns whether the filter needs a scan window, in which case a page can be short even though more sessions match.</summary>
    internal static bool IsWindowed(SessionFilter filter) =>
        // Few sessions are active or belong to one ticket or investigation, so those filters need no window.
        !IsLive(filter.State) && filter.TicketId is null && filter.ParentId is null && (filter.Text is not null || Terms(filter).Count() > 1);

    /// <summary>Builds the query for a page, newest first. It reads one extra row to detect whether another page exists.</summary>
    internal static NpgsqlBatchCommand Page(string columns, TenantId tenant, SessionFilter filter, int window)
    {
        var query = new SessionQuery(tenant, filter, window);
        return query.Finish(query.Select(columns, Text(filter), filter.Limit + 1));
    }

    /// <summary>Builds the query for the last session of a full scan window. It returns no row if the list ends within the window.</summary>
    internal static NpgsqlBatchCommand WindowEnd(TenantId tenant, SessionFilter filter, int window)
    {
        var query = new SessionQuery(tenant, filter, window);
        return query.Finish($"{query.Newest("created_at, session_id", [.. Terms(filter).Take(1)], $"{window}")} OFFSET {window - 1}");
    }

    /// <summary>Builds the query that counts sessions by state: all active sessions, and the newest finished ones up to a limit.</summary>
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
    /// Builds the query that counts sessions by state and creation interval: all active sessions, and the newest finished ones up to a
    /// limit. Without a filter, the limit applies per state, which allows an index-only scan.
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

    /// <summary>Returns whether the filter has any condition other than a time range.</summary>
    internal static bool IsFiltered(SessionFilter filter) => filter.Text is not null || filter.Host is not null || Terms(filter).Any();

    private static bool IsLive(SessionState? state) =>
        state is not (null or SessionState.Completed or SessionState.Failed or SessionState.Cancelled);

    /// <summary>Builds the SELECT statement for the filter, using a scan window if necessary.</summary>
    /// <param name="others">Additional conditions that no index covers.</param>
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
        // Limit each half separately. With one limit over the union, PostgreSQL reads every session that the worker ever ran.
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

    // Yields the most selective condition first.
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
        // Sessions started by a user have no source, unless the user gave a reason.
        if (filter.Source is { } source) yield return new($"{LargeIndexes.Origin} =", WireNames<SessionSource>.Name(source));
        if (filter.Environment is { } environment) yield return new("environment =", WireNames<TargetEnvironment>.Name(environment));
    }

    private static Term Ended(SessionState state) => new("ended_state =", WireNames<SessionState>.Name(state));

    // Escapes LIKE wildcards so that user input is matched literally.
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

/// <summary>The position of the last session in a page.</summary>
internal readonly record struct SessionCursor(DateTime CreatedAt, long Session)
{
    /// <summary>Parses a cursor. Returns null if the cursor is null.</summary>
    /// <exception cref="BadCursorException">The cursor is not valid for a session list.</exception>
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
