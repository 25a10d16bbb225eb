using Cavra.Actors.Access;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Sessions;
using Cavra.Actors.Storage.Teams;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Storage.Search;

/// <summary>Finds the plans that match a filter's text and targets.</summary>
internal sealed class PlanSearcher(DatabaseExecutor database, PlanIndexer indexer, int maxListedPlans = 5000)
{
    /// <summary>Matches the few tickets that can contain a path. They have an index of their own.</summary>
    internal const string PathLikeTicketSql = "(ticket_id LIKE '%/%' OR ticket_id LIKE '%.%')";

    private const int MaxPathLikeTickets = 1000;
    private const int MaxRuns = 10_000;

    // Row-level security would prevent the use of the index. MATERIALIZED stops the limit from making a table scan look cheaper.
    private static readonly string SelectPlansSql = $"""
        WITH matches AS MATERIALIZED (
            SELECT digest FROM plan_search
            WHERE terms @@ (SELECT $2::text::tsquery) AND tenant_id = $1 AND {AccessScopeSql.BuildCondition("$3")})
        SELECT digest FROM matches LIMIT $4
        """;

    private static readonly string SelectRunsSql = $"""
        WITH matches AS MATERIALIZED (SELECT session_id, terms FROM run_search WHERE terms @@ (SELECT $4::text::tsquery) AND tenant_id = $1)
        SELECT session_id FROM (SELECT * FROM matches ORDER BY session_id DESC LIMIT {MaxRuns}) m
        JOIN execution_sessions s USING (session_id) JOIN plan_search p ON p.tenant_id = $1 AND p.digest = s.plan_digest
        WHERE (m.terms || p.terms) @@ (SELECT $2::text::tsquery) AND {AccessScopeSql.BuildCondition("$3", "p.scope_id")}
        """;

    // Reads one index entry for each requester, however many runs there are.
    private static readonly string SelectNamesSql = $"""
        WITH RECURSIVE requesters (name) AS (
            SELECT min(requested_by) FROM execution_sessions WHERE tenant_id = $1
            UNION ALL
            SELECT (SELECT requested_by FROM execution_sessions WHERE tenant_id = $1 AND requested_by > r.name ORDER BY 1 LIMIT 1)
            FROM requesters r WHERE r.name IS NOT NULL
        ), tickets AS MATERIALIZED (SELECT ticket_id FROM execution_sessions WHERE tenant_id = $1 AND {PathLikeTicketSql})
        SELECT EXISTS (SELECT FROM requesters WHERE name ILIKE $2)
                OR EXISTS (SELECT FROM runbooks WHERE tenant_id = $1 AND runbook_id ILIKE $2)
                OR EXISTS (SELECT FROM tickets OFFSET {MaxPathLikeTickets})
                OR EXISTS (SELECT FROM tickets WHERE ticket_id ILIKE $2),
            ARRAY({SessionQueryBuilder.BuildRunbooksByTitleSql("$3")})
        """;

    /// <summary>Returns the filter with its matching plans. Text that only plans can contain is removed, which avoids a scan of the runs.</summary>
    internal async Task<SessionFilter> ResolveAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken)
    {
        var required = ListTags(filter).Select(Quote).ToList();
        var text = filter.Text ?? "";
        var words = BuildWordQuery(text);
        if (words is null && required.Count == 0)
            return filter;

        await indexer.CatchUpAsync(tenant, cancellationToken);
        if (words is not null && await BuildPathQueryAsync(tenant, filter, words, cancellationToken) is { } path)
        {
            required.Add(path);
            filter = filter with { Text = null };
        }
        else if (words is not null)
        {
            filter = filter with { TextPlans = await FindPlansAsync(tenant, filter, words, text, cancellationToken) };
        }

        if (required.Count == 0)
            return filter;
        var plans = await FindPlansAsync(tenant, filter, string.Join(" & ", required), filter.Text is null ? text : "", cancellationToken);
        return filter with { RequiredPlans = plans, Host = filter.OnlyChanges ? null : filter.Host };
    }

    /// <summary>Returns a filter that tests the plan of each scanned run for changes. Returns null for any other search.</summary>
    internal async Task<SessionFilter?> ResolveChangesAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken)
    {
        if (filter is not { OnlyChanges: true, Text: null, Host: null, Targets: [], ReadableEnvironments: null })
            return null;
        await indexer.CatchUpAsync(tenant, cancellationToken);
        return filter with { RequiredPlans = new(Quote(PlanSearchTerms.ChangeTag), Digests: null) };
    }

    /// <summary>Returns the IDs of the newest runs whose plans contain the text, whichever team they belong to.</summary>
    internal async Task<IReadOnlyList<long>> FindRunsAsync(TenantId tenant, string text, DateTimeOffset? until, CancellationToken cancellationToken)
    {
        if (BuildWordQuery(text) is not { } words)
            return [];
        await indexer.CatchUpAsync(tenant, cancellationToken);
        var filter = new SessionFilter { Until = until, Limit = MaxRuns };
        filter = filter with { RequiredPlans = await FindPlansAsync(tenant, filter, words, text, cancellationToken) };
        var select = SessionQueryBuilder.BuildPageCommand("session_id", tenant, filter, SessionFilter.MaxScannedSessions);
        return await database.QueryAsTenantAsync(tenant, select, DatabaseExecutor.CreateListReader(row => row.GetInt64(0)), cancellationToken);
    }

    private static IEnumerable<string> ListTags(SessionFilter filter)
    {
        if (filter.OnlyChanges)
            yield return PlanSearchTerms.ChangeTag;
        if (filter is { OnlyChanges: true, Host: { } host })
            yield return CreateTag(TargetKindNames.Host, host);
        foreach (var named in filter.Targets)
            yield return CreateTag(named.Kind, named.Name);

        string CreateTag(string kind, string target) => PlanSearchTerms.CreateTargetTag(AccessTarget.CreateKey(kind, target), filter.OnlyChanges);
    }

    private static string? BuildWordQuery(string text, string separator = " & ")
    {
        var prefixes = PlanSearchTerms.ListPrefixes(text).Distinct(StringComparer.Ordinal).Select(word => Quote(word) + ":*").ToList();
        return prefixes.Count == 0 ? null : string.Join(separator, prefixes);
    }

    /// <summary>Returns the query for text with a path or file name, unless a ticket, requester or runbook ID may also contain it.</summary>
    private async Task<string?> BuildPathQueryAsync(TenantId tenant, SessionFilter filter, string words, CancellationToken cancellationToken)
    {
        var path = Array.Find(filter.Text!.Split(' '), word => word.AsSpan().ContainsAny('/', '.'));
        if (path is null || filter.ReadableEnvironments is not null)
            return null;
        var select = DatabaseExecutor.CreateCommand(
            SelectNamesSql, tenant.Value, SessionQueryBuilder.ToContainsPattern(path), SessionQueryBuilder.ToContainsPattern(filter.Text));
        var read = DatabaseExecutor.CreateListReader(row => (MayBeName: row.GetBoolean(0), Runbooks: row.GetFieldValue<string[]>(1)));
        var names = (await database.QueryAsSystemAsync(select, read, cancellationToken))[0];
        return names.MayBeName ? null : JoinAlternatives(names.Runbooks.Select(PlanSearchTerms.CreateRunbookTag).Select(Quote).Append(words));
    }

    private async Task<PlanMatches> FindPlansAsync(
        TenantId tenant, SessionFilter filter, string query, string text, CancellationToken cancellationToken)
    {
        if (filter.ReadableEnvironments is [])
            return new(query, []);
        if (filter.ReadableEnvironments is { } environments)
            query += " & " + JoinAlternatives(environments.Select(PlanSearchTerms.CreateEnvironmentTag).Select(Quote));
        var select = DatabaseExecutor.CreateCommand(
            SelectPlansSql, tenant.Value, query, AccessScopeSql.CreateParameter(filter.VisibleScopes), maxListedPlans + 1);
        var digests = await database.QueryAsSystemAsync(select, DatabaseExecutor.CreateListReader(row => row.GetString(0)), cancellationToken);
        var plans = new PlanMatches(query, digests.Count > maxListedPlans ? null : digests);
        if (BuildWordQuery(text, " | ") is not { } anyWord) return plans;
        select = DatabaseExecutor.CreateCommand(SelectRunsSql, tenant.Value, query, AccessScopeSql.CreateParameter(filter.VisibleScopes), anyWord);
        var runs = await database.QueryAsSystemAsync(select, DatabaseExecutor.CreateListReader(row => row.GetInt64(0)), cancellationToken);
        return plans with { Runs = runs };
    }

    private static string JoinAlternatives(IEnumerable<string> queries) => $"({string.Join(" | ", queries)})";

    private static string Quote(string term) =>
        $"'{term.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'";
}
