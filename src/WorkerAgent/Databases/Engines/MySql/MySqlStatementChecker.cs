using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Checks;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

/// <summary>Has MySQL or MariaDB prepare statements, and looks up the rights that preparing does not check in the user's grants.</summary>
internal sealed class MySqlStatementChecker(SqlSession session) : IStatementChecker
{
    private const int NotPreparable = 1295;
    private const int ReadOnlyTransaction = 1792;

    private HashSet<string> _privileges = [];

    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        await session.ExecuteAsync("SET SESSION lock_wait_timeout = 1, innodb_lock_wait_timeout = 1", cancellationToken);
        _privileges = MySqlRightFinder.ReadPrivileges(await session.QueryAsync(new("SHOW GRANTS", []), cancellationToken));
    }

    public async Task<SqlProblem?> FindProblemAsync(SqlStatement statement, CheckScope scope, CancellationToken cancellationToken)
    {
        var terms = new SqlTerms(statement.Text, MySqlEngine.Instance);
        if (terms.IsAmbiguous)
            return null;
        var right = MySqlRightFinder.FindRight(terms.Words);
        try
        {
            await PrepareIfHarmlessAsync(statement.Text, terms.Words, cancellationToken);
            if (scope >= CheckScope.Privileges && right is not null && !await HasRightAsync(right, terms.Words, cancellationToken))
                return SqlProblem.ForMissingRight($"the {right.Privileges[0]} privilege", right.Operation);
            if (terms.Words is ["use", _])
                await session.ExecuteAsync(statement.Text, cancellationToken);
            else if (scope == CheckScope.Everything)
                await CheckTableExistsAsync(terms, cancellationToken);
            return null;
        }
        catch (MySqlException error) when (FindScope(error) is { } needed)
        {
            return scope < needed ? null : new(error, Operation: needed == CheckScope.Privileges ? right?.Operation : null);
        }
    }

    /// <summary>Returns the scope in which an error is certain, or null. None of these messages quotes a stored value.</summary>
    private static CheckScope? FindScope(MySqlException error) => error.Number switch
    {
        1064 or 1149 => CheckScope.Syntax,
        1044 or 1142 or 1143 or 1227 or 1370 => CheckScope.Privileges,
        // An unknown or ambiguous name, or a wrong number of values.
        1049 or 1052 or 1054 or 1109 or 1136 or 1146 or 1193 or 1305 => CheckScope.Everything,
        _ => null,
    };

    /// <summary>MariaDB evaluates some expressions while it prepares them, such as <c>ESCAPE f()</c>.</summary>
    private Task PrepareIfHarmlessAsync(string sql, ImmutableArray<string> words, CancellationToken cancellationToken)
    {
        var isRowChange = words[0] is "insert" or "update" or "delete" or "replace";
        if (isRowChange && SqlExplainScript.OnlyExplains("EXPLAIN\n" + sql, MySqlEngine.Instance))
            return PrepareAsync(sql, "READ WRITE", cancellationToken);
        var isHarmless = words[0] switch
        {
            // A read-only transaction rejects the change after the check of its privileges, and before its expressions.
            _ when isRowChange => true,
            "create" when MySqlDelimiters.IsProgram(sql) => true,
            "alter" or "grant" or "revoke" or "create" when !words.Contains("select") && !words.Contains("values") => true,
            "call" => words.Count(word => word == "(") <= 1,
            _ => !words.Contains("(") || SqlScript.IsProvenRead(sql, MySqlEngine.Instance),
        };
        return isHarmless ? PrepareAsync(sql, "READ ONLY", cancellationToken) : Task.CompletedTask;
    }

    private async Task PrepareAsync(string sql, string accessMode, CancellationToken cancellationToken)
    {
        var text = $"CONVERT(X'{Convert.ToHexString(Encoding.UTF8.GetBytes(sql))}' USING utf8mb4)";
        try
        {
            await session.ExecuteAsync($"ROLLBACK; START TRANSACTION {accessMode}; SET @cavra_sql = {text}", cancellationToken);
            await session.ExecuteAsync("PREPARE cavra_check FROM @cavra_sql", cancellationToken);
        }
        catch (MySqlException error) when (error.Number is NotPreparable or ReadOnlyTransaction)
        {
            // The syntax is valid.
        }
    }

    private async Task CheckTableExistsAsync(SqlTerms terms, CancellationToken cancellationToken)
    {
        if (terms.Words is not (["alter" or "optimize" or "analyze" or "drop", "table", not "if", ..] or ["truncate", _, ..]))
            return;
        try
        {
            foreach (var table in terms.ListNames(1, "table").Take(1))
                await PrepareAsync($"SELECT 1 FROM {table}", "READ ONLY", cancellationToken);
        }
        catch (MySqlException error) when (FindScope(error) is CheckScope.Privileges or CheckScope.Syntax)
        {
            // The statement itself does not need to read the table.
        }
    }

    private async Task<bool> HasRightAsync(MySqlRight right, ImmutableArray<string> words, CancellationToken cancellationToken)
    {
        if (_privileges.Contains(MySqlRightFinder.AllPrivileges) || _privileges.Overlaps(right.Privileges))
            return true;
        if (words[0] != "kill")
            return false;
        // Users can always end their own sessions.
        const string Sql = "SELECT id FROM information_schema.processlist WHERE user = substring_index(user(), '@', 1)";
        return words.Contains("id") || !words[^1].All(char.IsAsciiDigit)
            || (await session.QueryAsync(new(Sql, []), cancellationToken)).Contains(words[^1]);
    }
}
