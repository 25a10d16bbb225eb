using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.WorkerAgent.Databases.Engines;

/// <summary>Keeps the timeouts that the worker sets for its session out of the results of queries for the server's settings.</summary>
/// <param name="scope">The scope in which they are set, such as <c>SESSION</c>.</param>
internal abstract class OwnTimeouts(SqlSession session, List<string> names, string scope, Action<string> writeNote)
{
    /// <summary>Whether the timeouts are in effect again after a statement was canceled.</summary>
    internal virtual bool ReturnAfterCancellation => false;

    protected SqlSession Session => session;

    /// <summary>Returns the SQL that sets the timeouts again after the statement, or null if they were not lifted.</summary>
    internal async Task<string?> LiftAsync(string sql, CancellationToken cancellationToken)
    {
        if (!sql.Contains("time", StringComparison.OrdinalIgnoreCase) && !sql.Contains("show", StringComparison.OrdinalIgnoreCase)
            && !sql.Contains("pg_settings", StringComparison.OrdinalIgnoreCase))
            return null;

        var words = SqlStatementAnalyzer.ListWords(sql, session.Engine);
        var mentioned = names.FindAll(name => sql.Contains(name, StringComparison.OrdinalIgnoreCase));

        // A timeout that the script sets is no longer the worker's.
        if ((words is ["set" or "reset", ..] && !words.Contains("global")) || words.Contains("set_config"))
        {
            names.RemoveAll(mentioned.Contains);
            Release(sql);
        }

        if (words is not ["show" or "select" or "with", ..] || names.Count == 0 || !MayReadThem(words, mentioned.Count > 0, sql))
            return null;

        if (!ReadsOnlySettings(words) || !SqlScript.IsProvenRead(sql, session.Engine))
        {
            writeNote($"NOTE:  Cavra sets {string.Join(", ", names)} for its own session. To see the server's value, use SHOW.");
            return null;
        }

        return await SetDefaultsAsync(cancellationToken);
    }

    /// <summary>Returns a query for the text <c>name = value</c>, with the setting's current value.</summary>
    protected abstract string FormatQuery(string name);

    /// <summary>Returns whether the SQL mentions a further limit, whose name depends on the server.</summary>
    protected virtual bool NamesTimeLimit(string sql) => false;

    /// <summary>Returns the name of that limit, or null if the worker does not own it.</summary>
    protected virtual Task<string?> FindTimeLimitAsync(CancellationToken cancellationToken) => Task.FromResult<string?>(null);

    /// <summary>Notes a statement with which the script makes a setting itself.</summary>
    protected virtual void Release(string sql)
    {
    }

    private bool MayReadThem(string[] words, bool namesOne, string sql)
    {
        var readsSession = words[0] == "show" || words.Contains("current_setting")
            || words.Any(word => word.StartsWith("@@", StringComparison.Ordinal));
        return words.Any(word => word is "pg_settings" or "session_variables") || words is ["show", "all"] or ["show", "variables", ..]
            or ["show", "session" or "local", "variables", ..]
            || (readsSession && (namesOne || NamesTimeLimit(sql)) && !words.Contains("set_config"));
    }

    /// <summary>A query of other tables could wait for a lock.</summary>
    private static bool ReadsOnlySettings(string[] words) => words.Index().Where(pair => pair.Item is "from" or "join")
        .All(pair => words[(pair.Index + 1)..] is ["pg_settings", ..] or ["pg_catalog", ".", "pg_settings", ..]);

    private async Task<string> SetDefaultsAsync(CancellationToken cancellationToken)
    {
        var lifted = names.ToList();
        if (await FindTimeLimitAsync(cancellationToken) is { } limit)
            lifted.Add(limit);
        var assignments = await session.QueryAsync(new(string.Join(" UNION ALL ", lifted.Select(FormatQuery)), []), cancellationToken);
        await session.ExecuteAsync(string.Join("; ", lifted.Select(name => $"SET {scope} {name} = DEFAULT")), cancellationToken);
        return string.Join("; ", assignments.Select(assignment => $"SET {scope} {assignment}"));
    }
}
