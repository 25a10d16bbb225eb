using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.WorkerAgent.Databases.Connector;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Keeps the timeouts that the worker sets for its session out of the results of queries for the server's settings.</summary>
internal sealed class OwnTimeouts(SqlSession session, bool isPostgres, Action<string> writeNote)
{
    private readonly List<string> _names = isPostgres
        ? ["lock_timeout", "statement_timeout", "idle_in_transaction_session_timeout"]
        : ["innodb_lock_wait_timeout", "lock_wait_timeout", "wait_timeout"];

    private bool _ownsTimeLimit = !isPostgres;

    /// <summary>Returns the SQL that sets the timeouts again after the statement, or null if they were not lifted.</summary>
    internal async Task<string?> LiftAsync(string sql, CancellationToken cancellationToken)
    {
        if (!sql.Contains("time", StringComparison.OrdinalIgnoreCase) && !sql.Contains("show", StringComparison.OrdinalIgnoreCase)
            && !sql.Contains("pg_settings", StringComparison.OrdinalIgnoreCase))
            return null;

        var words = SqlStatementAnalyzer.ListWords(sql, isPostgres);
        var mentioned = _names.FindAll(name => sql.Contains(name, StringComparison.OrdinalIgnoreCase));

        // What the script has set is no longer the worker's.
        if ((words is ["set" or "reset", ..] && !words.Contains("global")) || words.Contains("set_config"))
        {
            _names.RemoveAll(mentioned.Contains);
            _ownsTimeLimit &= !NamesTimeLimit(sql);
        }

        if (words is not ["show" or "select" or "with", ..] || _names.Count == 0 || !MayReadThem(words, mentioned.Count > 0, sql))
            return null;

        if (!ReadsOnlySettings(words) || !SqlScript.IsProvenRead(sql, isPostgres))
        {
            writeNote($"NOTE:  Cavra sets {string.Join(", ", _names)} for its own session. To see the server's value, use SHOW.");
            return null;
        }

        return await SetDefaultsAsync(cancellationToken);
    }

    private static bool MayReadThem(string[] words, bool namesOne, string sql)
    {
        var readsSession = words[0] == "show" || words.Contains("current_setting")
            || words.Any(word => word.StartsWith("@@", StringComparison.Ordinal));
        return words.Any(word => word is "pg_settings" or "session_variables") || words is ["show", "all"] or ["show", "variables", ..]
            or ["show", "session" or "local", "variables", ..]
            || (readsSession && (namesOne || NamesTimeLimit(sql)) && !words.Contains("set_config"));
    }

    private static bool NamesTimeLimit(string sql) => sql.Contains("max_statement_time", StringComparison.OrdinalIgnoreCase)
        || sql.Contains("max_execution_time", StringComparison.OrdinalIgnoreCase);

    /// <summary>A query of other tables could wait for a lock.</summary>
    private static bool ReadsOnlySettings(string[] words) => words.Index().Where(pair => pair.Item is "from" or "join")
        .All(pair => words[(pair.Index + 1)..] is ["pg_settings", ..] or ["pg_catalog", ".", "pg_settings", ..]);

    private async Task<string> SetDefaultsAsync(CancellationToken cancellationToken)
    {
        var names = _names.ToList();
        if (_ownsTimeLimit)
        {
            var version = await session.QueryAsync(new("SELECT VERSION()", []), cancellationToken);
            names.Add(version[0].Contains("MariaDB", StringComparison.OrdinalIgnoreCase) ? "max_statement_time" : "max_execution_time");
        }

        var scope = isPostgres ? "LOCAL" : "SESSION";
        var query = string.Join(" UNION ALL ", names.Select(name => isPostgres
            ? $"SELECT '{name} = ' || pg_catalog.quote_literal(pg_catalog.current_setting('{name}'))"
            : $"SELECT CONCAT('{name} = ', @@{name})"));
        var assignments = await session.QueryAsync(new(query, []), cancellationToken);
        await session.ExecuteAsync(string.Join("; ", names.Select(name => $"SET {scope} {name} = DEFAULT")), cancellationToken);
        return string.Join("; ", assignments.Select(assignment => $"SET {scope} {assignment}"));
    }
}
