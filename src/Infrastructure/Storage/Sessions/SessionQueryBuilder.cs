using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Storage.Schema;
using Cavra.Actors.Storage.Teams;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>
/// Builds queries over a tenant's sessions whose cost does not grow with the table. A single filter uses an index that is ordered by time.
/// Multiple filters and text search scan a window: the newest sessions that match the first filter.
/// </summary>
internal sealed class SessionQueryBuilder
{
    private const string Table = "execution_sessions";
    private const string OrderBySql = "ORDER BY created_at DESC, session_id DESC";

    // Active and finished sessions store their worker in different columns, each with its own index.
    private const string ActiveWorkerCondition = "live AND worker_id =";
    private const string FinishedWorkerCondition = "ended_worker_id =";
    private const string AnyWorkerCondition = "(any worker) =";

    // Marks the position of the parameter in a condition that does not end with it.
    private const string ValuePlaceholder = "{value}";

    // With more plans than this, a scan of the newest sessions usually fills a page sooner.
    private const int MaxPlanLookups = 500;

    private static readonly SessionState[] FinishedStates = [SessionState.Completed, SessionState.Failed, SessionState.Cancelled];

    private readonly SessionFilter _filter;
    private readonly int _scanWindow;
    private readonly NpgsqlBatchCommand _command;

    private SessionQueryBuilder(TenantId tenant, SessionFilter filter, int scanWindow) =>
        (_filter, _scanWindow, _command) = (filter, scanWindow, DatabaseExecutor.CreateCommand("", tenant.Value));

    /// <summary>Returns whether the filter needs a scan window, in which case a page can be short even though more sessions match.</summary>
    internal static bool UsesScanWindow(SessionFilter filter) =>
        // Few sessions are active or belong to one ticket or investigation, so those filters need no window.
        !IsActiveState(filter.State) && filter is { TicketId: null, ParentId: null, Ids: null } && !UsesPlanIndex(filter)
            && (HasUnindexedTerms(filter) || GetIndexedTerms(filter).Count() > 1);

    /// <summary>Sessions are displayed with their runbook's title, so a search checks the few titles once.</summary>
    internal static string BuildRunbooksByTitleSql(string pattern) => $"""
        SELECT v.runbook_id FROM runbooks r JOIN runbook_versions v
            ON v.tenant_id = r.tenant_id AND v.runbook_id = r.runbook_id AND v.version = r.newest_version
        WHERE r.tenant_id = $1 AND v.canonical ->> 'title' ILIKE {pattern}
        """;

    /// <summary>Returns the LIKE pattern that matches the text literally, at any position.</summary>
    internal static string ToContainsPattern(string text) => $"%{EscapeLikePattern(text)}%";

    internal static string EscapeLikePattern(string text) => text.Replace("\\", "\\\\", StringComparison.Ordinal)
        .Replace("%", "\\%", StringComparison.Ordinal)
        .Replace("_", "\\_", StringComparison.Ordinal);

    /// <summary>Builds the query for a page, newest first. It reads one extra row to detect whether another page exists.</summary>
    internal static NpgsqlBatchCommand BuildPageCommand(string columns, TenantId tenant, SessionFilter filter, int scanWindow)
    {
        var query = new SessionQueryBuilder(tenant, filter, scanWindow);
        return query.CompleteCommand(query.BuildFilteredSelect(columns, query.GetUnindexedTerms(), filter.Limit + 1));
    }

    /// <summary>Builds the query for the last session of a full scan window. It returns no row if the list ends within the window.</summary>
    internal static NpgsqlBatchCommand BuildWindowEndCommand(TenantId tenant, SessionFilter filter, int scanWindow)
    {
        var query = new SessionQueryBuilder(tenant, filter, scanWindow);
        return query.CompleteCommand($"{query.BuildNewestFirstSelect("created_at, session_id", [.. GetIndexedTerms(filter).Take(1)], $"{scanWindow}")} OFFSET {scanWindow - 1}");
    }

    /// <summary>Builds the query that counts sessions by state: all active sessions, and the newest finished ones up to a limit.</summary>
    internal static NpgsqlBatchCommand BuildCountsCommand(TenantId tenant, SessionFilter filter, int maxFinished, int scanWindow)
    {
        var query = new SessionQueryBuilder(tenant, filter, scanWindow);
        var activeSql = query.BuildWhereClause(
            [new("live"), .. ReplaceWorkerCondition(ActiveWorkerCondition, GetIndexedTerms(filter)), .. query.GetUnindexedTerms()]);
        var finishedSql = query.BuildFilteredSelect("state", [new("NOT live"), .. query.GetUnindexedTerms()], maxFinished);
        return query.CompleteCommand($"""
            SELECT state, count(*)::int, true FROM {Table} WHERE {activeSql} GROUP BY state
            UNION ALL SELECT state, count(*)::int, false FROM ({finishedSql}) newest GROUP BY state
            """);
    }

    /// <summary>
    /// Builds the query that counts sessions by state and creation interval: all active sessions, and the newest finished ones up to a
    /// limit. Without a filter, the limit applies per state, which allows an index-only scan.
    /// </summary>
    internal static NpgsqlBatchCommand BuildHistogramCommand(
        TenantId tenant, SessionFilter filter, TimeSpan interval, int maxFinished, int scanWindow)
    {
        const string Columns = "created_at, ended_state AS state";
        var query = new SessionQueryBuilder(tenant, filter, scanWindow);
        var activeSql = query.BuildWhereClause(
            [new("live"), .. ReplaceWorkerCondition(ActiveWorkerCondition, GetIndexedTerms(filter)), .. query.GetUnindexedTerms()]);
        var finishedSql = IsFiltered(filter)
            ? query.BuildFilteredSelect(Columns, [new("NOT live"), .. query.GetUnindexedTerms()], maxFinished)
            : string.Join(" UNION ALL ", FinishedStates.Select(
                s => $"({query.BuildNewestFirstSelect(Columns, [CreateFinishedStateTerm(s)], query.AddParameter(maxFinished))})"));
        var (width, origin) = (query.AddParameter(interval), query.AddParameter(filter.Since!.Value.UtcDateTime));
        return query.CompleteCommand($"""
            SELECT date_bin({width}, created_at, {origin}) AS at, state, count(*)::int, min(created_at), live FROM (
                SELECT created_at, state, true AS live FROM {Table} WHERE {activeSql}
                UNION ALL SELECT created_at, state, false FROM ({finishedSql}) newest) sessions
            GROUP BY at, state, live ORDER BY at
            """);
    }

    /// <summary>Returns whether the filter has any condition other than a time range.</summary>
    internal static bool IsFiltered(SessionFilter filter) =>
        HasUnindexedTerms(filter) || filter.Host is not null || GetIndexedTerms(filter).Any();

    private static bool HasUnindexedTerms(SessionFilter filter) => filter is not { Text: null, VisibleScopes: null, RequiredPlans: null };

    private static bool UsesPlanIndex(SessionFilter filter) =>
        filter is { RequiredPlans.Digests.Count: <= MaxPlanLookups, Text: null, Host: null } && !GetIndexedTerms(filter).Any();

    private static bool IsActiveState(SessionState? state) =>
        state is not (null or SessionState.Completed or SessionState.Failed or SessionState.Cancelled);

    /// <summary>Builds the SELECT statement for the filter, using a scan window if necessary.</summary>
    /// <param name="unindexedTerms">Additional conditions that no index covers.</param>
    private string BuildFilteredSelect(string columns, IEnumerable<SessionFilterTerm> unindexedTerms, int limit)
    {
        var terms = GetIndexedTerms(_filter).ToList();
        if (UsesPlanIndex(_filter)) terms.Add(CreateNewestOfPlansTerm(limit));
        if (!UsesScanWindow(_filter)) return BuildNewestFirstSelect(columns, [.. terms, .. unindexedTerms], AddParameter(limit));
        var outerConditions = string.Join(" AND ", terms.Skip(1).Concat(unindexedTerms).Select(RenderTerm));
        return $"SELECT {columns} FROM ({BuildNewestFirstSelect("*", [.. terms.Take(1)], $"{_scanWindow}")}) newest WHERE {outerConditions} {OrderBySql} LIMIT {AddParameter(limit)}";
    }

    // The index has only finished sessions, so that a run adds one entry to it.
    private SessionFilterTerm CreateNewestOfPlansTerm(int limit)
    {
        var digests = AddParameter(_filter.RequiredPlans!.Digests!.ToArray());
        var count = AddParameter(limit);
        var ofPlan = BuildNewestFirstSelect("created_at, session_id", [new("NOT live AND plan_digest = plan.digest")], count);
        return new($"""
            session_id = ANY (ARRAY(
                (SELECT session_id FROM unnest({digests}) AS plan (digest), LATERAL ({ofPlan}) finished {OrderBySql} LIMIT {count})
                UNION ALL SELECT unnest({AddParameter(_filter.RequiredPlans.Runs.ToArray())})
                UNION ALL SELECT session_id FROM {Table} WHERE tenant_id = $1 AND live))
            """);
    }

    private string BuildPlanCondition(PlanMatches plans) => plans.Runs.Count == 0
        ? BuildDigestCondition(plans)
        : $"({BuildDigestCondition(plans)} OR session_id IN (SELECT unnest({AddParameter(plans.Runs.ToArray())})))";

    // IS TRUE prevents a join, so that PostgreSQL keeps the order of the index that it scans.
    private string BuildDigestCondition(PlanMatches plans) => plans.Digests is { } digests
        ? $"(plan_digest IN (SELECT unnest({AddParameter(digests.ToArray())}))) IS TRUE"
        : $"(SELECT m.terms @@ (SELECT {AddParameter(plans.Query)}::tsquery) FROM plan_search m WHERE m.tenant_id = $1 AND m.digest = plan_digest)";

    private string BuildNewestFirstSelect(string columns, IReadOnlyList<SessionFilterTerm> terms, string limit)
    {
        if (terms.All(t => t.Condition != AnyWorkerCondition))
            return $"SELECT {columns} FROM {Table} WHERE {BuildWhereClause(terms)} {OrderBySql} LIMIT {limit}";
        // Limit each half separately. With one limit over the union, PostgreSQL reads every session that the worker ever ran.
        var (activeSql, finishedSql) = (BuildNewestFirstSelect("*", ReplaceWorkerCondition(ActiveWorkerCondition, terms), limit),
            BuildNewestFirstSelect("*", ReplaceWorkerCondition(FinishedWorkerCondition, terms), limit));
        return $"SELECT {columns} FROM (({activeSql}) UNION ALL ({finishedSql})) parts {OrderBySql} LIMIT {limit}";
    }

    private static List<SessionFilterTerm> ReplaceWorkerCondition(string workerCondition, IEnumerable<SessionFilterTerm> terms) =>
        [.. terms.Select(t => t.Condition == AnyWorkerCondition ? t with { Condition = workerCondition } : t)];

    private string BuildWhereClause(IEnumerable<SessionFilterTerm> terms)
    {
        List<string> conditions = ["tenant_id = $1", .. terms.Select(RenderTerm)];
        if (_filter.Host is { } host)
            conditions.Add($"session_id IN (SELECT h.session_id FROM host_history h WHERE h.tenant_id = $1 AND h.host = {AddParameter(host)})");
        if (_filter.Since is { } since) conditions.Add($"created_at >= {AddParameter(since.UtcDateTime)}");
        if (_filter.Until is { } until) conditions.Add($"created_at < {AddParameter(until.UtcDateTime)}");
        if (SessionCursor.ParseOrNull(_filter.Cursor) is { } last)
            conditions.Add($"(created_at, session_id) < ({AddParameter(last.CreatedAt)}, {AddParameter(last.Session)})");
        return string.Join(" AND ", conditions);
    }

    // Yields the most selective condition first.
    private static IEnumerable<SessionFilterTerm> GetIndexedTerms(SessionFilter filter)
    {
        var isLive = IsActiveState(filter.State);
        if (isLive) yield return new("live AND state =", WireNames<SessionState>.GetName(filter.State));
        if (filter.Ids is { } ids)
            yield return new($"session_id = ANY ({ValuePlaceholder})", ids.Select(id => id.Value).ToArray());
        if (filter.ParentId is { } parent)
            yield return new("parent_id =", parent.Value);
        if (filter.TicketId is { } ticket)
            yield return new("ticket_id =", ticket);
        if (filter.WorkerId is { } worker)
            yield return new(filter.State is null ? AnyWorkerCondition : isLive ? ActiveWorkerCondition : FinishedWorkerCondition, worker.Value);
        if (filter.RequestedBy is { } person)
            yield return new("requested_by =", person);
        if (filter.RunbookId is { } runbook)
            yield return new("runbook_id =", runbook);
        if (filter.State is { } state && !isLive)
            yield return CreateFinishedStateTerm(state);
        // Sessions started by a user have no source, unless the user gave a reason.
        if (filter.Source is { } source)
            yield return new($"{LargeIndexManager.OriginExpression} =", WireNames<SessionSource>.GetName(source));
        if (filter.Environment is { } environment)
            yield return new("environment =", WireNames<TargetEnvironment>.GetName(environment));
    }

    private static SessionFilterTerm CreateFinishedStateTerm(SessionState state) => new("ended_state =", WireNames<SessionState>.GetName(state));

    private IEnumerable<SessionFilterTerm> GetUnindexedTerms()
    {
        if (_filter.VisibleScopes is { } scopes)
            yield return new(AccessScopeSql.BuildCondition(ValuePlaceholder), scopes.ToArray());
        if (_filter.RequiredPlans is { } required)
            yield return new(BuildPlanCondition(required));
        if (_filter.Text is not { } text)
            yield break;
        var pattern = AddParameter(ToContainsPattern(text));
        var inPlan = _filter.TextPlans is { } plans ? BuildPlanCondition(plans) : "false";
        var inTitle = $"runbook_id IN ({BuildRunbooksByTitleSql(pattern)})";
        yield return new($"(concat_ws(' ', ticket_id, runbook_id, requested_by) ILIKE {pattern} OR {inTitle} OR {inPlan})");
    }

    private string RenderTerm(SessionFilterTerm term) => term.Value is null ? term.Condition
        : term.Condition.Contains(ValuePlaceholder, StringComparison.Ordinal)
            ? term.Condition.Replace(ValuePlaceholder, AddParameter(term.Value), StringComparison.Ordinal)
        : $"{term.Condition} {AddParameter(term.Value)}";

    private string AddParameter(object value)
    {
        _command.Parameters.Add(new() { Value = value });
        return $"${_command.Parameters.Count}";
    }

    private NpgsqlBatchCommand CompleteCommand(string text)
    {
        _command.CommandText = text;
        return _command;
    }

    private readonly record struct SessionFilterTerm(string Condition, object? Value = null);
}

/// <summary>The position of the last session in a page.</summary>
internal readonly record struct SessionCursor(DateTime CreatedAt, long Session)
{
    /// <summary>Parses a cursor. Returns null if the cursor is null.</summary>
    /// <exception cref="BadCursorException">The cursor is not valid for a session list.</exception>
    internal static SessionCursor? ParseOrNull(string? cursor)
    {
        if (PageCursorCodec.DecodeCursor(cursor, 2) is not [var ticksText, var session])
            return null;
        var ticks = PageCursorCodec.ParseNumber(ticksText);
        return ticks >= 0 && ticks <= DateTime.MaxValue.Ticks
            ? new(new DateTime(ticks, DateTimeKind.Utc), PageCursorCodec.ParseNumber(session))
            : throw new BadCursorException();
    }

    /// <inheritdoc/>
    public override string ToString() => PageCursorCodec.EncodeCursor(CreatedAt.Ticks, Session);
}
