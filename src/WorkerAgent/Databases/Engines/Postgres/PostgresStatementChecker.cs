using System.Data;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Checks;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <summary>Has PostgreSQL parse and plan a step's statements in a read-only transaction, and looks up other rights in its catalog.</summary>
/// <param name="selectRole">Returns the role as which a statement runs, or null for the login.</param>
internal sealed class PostgresStatementChecker(SqlSession session, ImmutableArray<SqlStatement> statements, Func<SqlStatement, string?> selectRole)
    : IStatementChecker
{
    private readonly bool _hasOneAction = SqlScript.HasOneAction(statements, PostgresEngine.Instance);

    public Task BeginAsync(CancellationToken cancellationToken) => session.ExecuteAsync(
        "BEGIN READ ONLY; SET LOCAL lock_timeout = '1s'; SET LOCAL statement_timeout = '5s'; SET LOCAL idle_in_transaction_session_timeout = '10s'",
        cancellationToken);

    public async Task<SqlProblem?> FindProblemAsync(SqlStatement statement, CheckScope scope, CancellationToken cancellationToken)
    {
        if (!_hasOneAction && PostgresStatementRules.IsStandalone(statement.Text))
            return new(null, "a statement such as VACUUM, or a block with COMMIT, cannot run in a transaction. Send it on its own");
        await session.ExecuteAsync("SAVEPOINT cavra_statement", cancellationToken);
        if (scope >= CheckScope.Privileges && selectRole(statement) is { } role && !await TrySwitchRoleAsync(role, cancellationToken))
            return SqlProblem.ForMissingRight($"membership in the owner role {role}", DatabaseOperation.Schema);

        var isParsed = false;
        try
        {
            await using (var command = session.CreateCommand(statement))
                await (await command.ExecuteReaderAsync(CommandBehavior.SchemaOnly, cancellationToken)).DisposeAsync();
            if (scope >= CheckScope.Privileges && await FindMissingRightAsync(statement, cancellationToken) is { } problem)
                return problem;
            isParsed = true;
            // Planning checks the privileges on columns and views. It can call functions, so they must be known.
            var explain = statement with { Text = "EXPLAIN (COSTS OFF)\n" + statement.Text };
            if (scope >= CheckScope.Privileges && SqlExplainScript.OnlyExplains(explain.Text, PostgresEngine.Instance))
                await session.QueryAsync(explain, cancellationToken);
        }
        catch (PostgresException error) when (FindScope(error, isParsed) is { } needed)
        {
            if (scope >= needed)
                return new(error);
        }

        // This releases the statement's locks.
        await session.ExecuteAsync("ROLLBACK TO cavra_statement", cancellationToken);
        if (PostgresRowScript.SetsSearchPath(statement.Text))
            await session.QueryAsync(statement, cancellationToken);
        return null;
    }

    /// <summary>Has the server read an export's options, by exporting no rows. Planning can call functions, so they must be known.</summary>
    public async Task<SqlProblem?> FindExportProblemAsync(SqlExport export, CancellationToken cancellationToken)
    {
        if (!SqlScript.IsProvenRead(export.Query, PostgresEngine.Instance))
            return null;

        try
        {
            var sql = $"COPY (SELECT * FROM ({export.Query}\n) source LIMIT 0) TO {export.Rest}";
            await using var rows = await ((PostgresSession)session).BeginExportAsync(sql, export.IsBinary, cancellationToken);
            await rows.CopyToAsync(Stream.Null, cancellationToken);
            return null;
        }
        catch (PostgresException error) when (error.File is "copy.c" or "copyto.c" or "gram.y" or "define.c")
        {
            return new(error);
        }
    }

    /// <summary>Returns the scope in which an error is certain, or null if it says nothing about the statement.</summary>
    private static CheckScope? FindScope(PostgresException error, bool isParsed) => error.SqlState switch
    {
        PostgresErrorCodes.InsufficientPrivilege => CheckScope.Privileges,
        _ when isParsed => null,
        // The same code also stands for a wrong number of columns, which an earlier statement can add.
        PostgresErrorCodes.SyntaxError when error.File is "scan.l" or "gram.y" => CheckScope.Syntax,
        ['4', '2', ..] or PostgresErrorCodes.InvalidSchemaName or PostgresErrorCodes.InvalidTextRepresentation => CheckScope.Everything,
        _ => null,
    };

    private async Task<bool> TrySwitchRoleAsync(string role, CancellationToken cancellationToken)
    {
        try
        {
            await session.ExecuteAsync(PostgresOwnership.FormatSwitch("LOCAL", role), cancellationToken);
            return true;
        }
        catch (PostgresException error) when (error.SqlState is PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.InvalidParameterValue)
        {
            return false;
        }
    }

    private async Task<SqlProblem?> FindMissingRightAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        var terms = new SqlTerms(statement.Text, PostgresEngine.Instance);
        // Next to other changes, a table that ANALYZE skips is only a warning.
        var canSkip = terms.Words[0] is "analyze" or "analyse" && !SqlStatementAnalyzer.AreMaintenance(statements.Select(each => each.Text), session.Engine);
        if (canSkip || terms.IsAmbiguous)
            return null;
        foreach (var right in new PostgresRightFinder(terms).ListRights())
        {
            if (await session.QueryAsync(right.DenialQuery, cancellationToken) is [_, ..])
                return SqlProblem.ForMissingRight(right.Name, right.Operation);
        }

        return null;
    }
}
