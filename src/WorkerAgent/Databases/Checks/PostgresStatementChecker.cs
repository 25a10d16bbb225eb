using System.Data;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Connector;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases.Checks;

/// <summary>Has PostgreSQL parse and plan a step's statements in a read-only transaction, and looks up other rights in its catalog.</summary>
internal sealed class PostgresStatementChecker(SqlSession session, ImmutableArray<SqlStatement> statements) : IStatementChecker
{
    private readonly bool _hasOneAction = statements.Count(statement => !SqlScript.IsSetting(statement, isPostgres: true)) == 1;

    public Task BeginAsync(CancellationToken cancellationToken) => session.ExecuteAsync(
        "BEGIN READ ONLY; SET LOCAL lock_timeout = '1s'; SET LOCAL statement_timeout = '5s'; SET LOCAL idle_in_transaction_session_timeout = '10s'",
        cancellationToken);

    public async Task<SqlProblem?> FindProblemAsync(SqlStatement statement, CheckScope scope, CancellationToken cancellationToken)
    {
        if (!_hasOneAction && SqlStatementAnalyzer.IsStandalone(statement.Text))
            return new(null, "a statement such as VACUUM cannot run in a transaction. Send it on its own");
        await session.ExecuteAsync("SAVEPOINT cavra_statement", cancellationToken);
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
            if (scope >= CheckScope.Privileges && SqlExplainScript.OnlyExplains(explain.Text, isPostgres: true))
                await session.QueryAsync(explain, cancellationToken);
        }
        catch (PostgresException error) when (FindScope(error, isParsed) is { } needed)
        {
            if (scope >= needed)
                return new(error);
        }

        // This releases the statement's locks.
        await session.ExecuteAsync("ROLLBACK TO cavra_statement", cancellationToken);
        if (SqlRowScript.SetsSearchPath(statement.Text))
            await session.QueryAsync(statement, cancellationToken);
        return null;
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

    private async Task<SqlProblem?> FindMissingRightAsync(SqlStatement statement, CancellationToken cancellationToken)
    {
        var terms = new SqlTerms(statement.Text, isPostgres: true);
        // Next to other changes, a table that ANALYZE skips is only a warning.
        var canSkip = terms.Words[0] is "analyze" or "analyse" && !SqlStatementAnalyzer.AreMaintenance(statements.Select(each => each.Text));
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
