using System.Data;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <summary>Asks PostgreSQL about statements without running them. The session must be in a transaction.</summary>
internal static class PostgresStatementInspector
{
    // The transaction's locks also reveal the tables behind views and functions.
    private const string RowSecuritySql = """
        SAVEPOINT cavra_check;
        SELECT oid::regclass::text FROM pg_catalog.pg_class
        WHERE CASE WHEN relrowsecurity AND pg_catalog.row_security_active(oid)
            THEN oid IN (SELECT relation FROM pg_catalog.pg_locks WHERE pid = pg_catalog.pg_backend_pid()) END
        ORDER BY 1 LIMIT 10;
        RELEASE cavra_check
        """;

    /// <summary>Returns the statements of a step that captures rows, with their types, and warns about rows that they cannot reach.</summary>
    internal static async Task<ImmutableArray<SqlStatement>> PrepareRowChangeAsync(DatabaseStepContext context, CancellationToken cancellationToken)
    {
        await using var session = await context.Connections.OpenSessionAsync(_ => { }, cancellationToken);
        await session.ExecuteAsync("BEGIN READ ONLY; SET LOCAL lock_timeout = '2s'; SET LOCAL idle_in_transaction_session_timeout = '10s'", cancellationToken);
        var statements = new List<SqlStatement>();
        var parsedShapes = new HashSet<string>(StringComparer.Ordinal);
        foreach (var statement in context.Statements)
        {
            statements.Add(await ApplyTypesAsync(session, statement, cancellationToken));
            // Parsing only takes the tables' locks, which an earlier statement of the same shape already has.
            var shape = PostgresRowScript.FindShape(statements[^1].Text);
            if ((shape is not null && parsedShapes.Contains(shape)) || !await TryParseAsync(session, statements[^1], cancellationToken))
                continue;
            if (shape is not null)
            {
                parsedShapes.Add(shape);
            }
            else if (PostgresRowScript.SetsSearchPath(statement.Text))
            {
                await session.QueryAsync(statement, cancellationToken);
                parsedShapes.Clear();
            }
        }

        var warning = await CheckRowSecurityAsync(session, cancellationToken);
        await session.ExecuteAsync("ROLLBACK", cancellationToken);
        await context.WarnAsync(warning);
        return [.. statements];
    }

    /// <summary>Applies the parameters' declared types. If they do not fit, as for a number in a text column, the server infers them.</summary>
    internal static async Task<SqlStatement> ApplyTypesAsync(SqlSession session, SqlStatement statement, CancellationToken cancellationToken)
    {
        if (statement.Types.IsEmpty)
            return statement;
        var typed = PostgresParameterCasts.Add(statement);
        return await TryParseAsync(session, typed, cancellationToken) ? typed : statement;
    }

    /// <summary>Returns whether the statement is valid. If so, the transaction keeps its table locks.</summary>
    internal static async Task<bool> TryParseAsync(SqlSession session, SqlStatement statement, CancellationToken cancellationToken)
    {
        await session.ExecuteAsync("SAVEPOINT cavra_parse", cancellationToken);
        try
        {
            await using var command = session.CreateCommand(statement);
            await using var reader = await command.ExecuteReaderAsync(CommandBehavior.SchemaOnly, cancellationToken);
        }
        catch (PostgresException error) when (error.SqlState is ['4' or '2', '2', ..])
        {
            await session.ExecuteAsync("ROLLBACK TO cavra_parse; RELEASE cavra_parse", cancellationToken);
            return false;
        }

        await session.ExecuteAsync("RELEASE cavra_parse", cancellationToken);
        return true;
    }

    /// <summary>Returns a warning if the transaction has used a table whose policies apply to its user, or null.</summary>
    internal static async Task<string?> CheckRowSecurityAsync(SqlSession session, CancellationToken cancellationToken)
    {
        try
        {
            var tables = await session.QueryAsync(new(RowSecuritySql, []), cancellationToken);
            return tables.Count == 0 ? null : PostgresSession.FormatRowSecurityWarning(tables);
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            await session.ExecuteAsync("ROLLBACK TO cavra_check; RELEASE cavra_check", cancellationToken);
            return "Warning: cannot check for row-level security, because this user cannot read pg_class or pg_locks.";
        }
    }
}
