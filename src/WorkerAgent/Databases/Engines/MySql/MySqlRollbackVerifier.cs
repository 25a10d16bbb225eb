using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

/// <summary>Rolls back, and finds out whether that left nothing. Many statements commit implicitly, and some tables have no transactions.</summary>
internal sealed class MySqlRollbackVerifier(MySqlSession session, SqlProgress progress)
{
    /// <summary>Set at the start of the transaction. It disappears on a commit, and when the server rolls back after a deadlock.</summary>
    internal const string StartSavepoint = "cavra_begin";

    private const string IncompleteRollbackCode = "1196";

    private const string NonTransactionalTablesSql = """
        SELECT 1 FROM information_schema.tables LEFT JOIN information_schema.engines USING (engine)
        WHERE NOT transactions <=> 'YES' AND (find_in_set(lower(concat(table_schema, '.', table_name)), ?)
            OR (table_schema = database() AND find_in_set(lower(table_name), ?)))
        """;

    /// <param name="error">The server's error for the pending statement, or null.</param>
    internal async Task<bool> TryRollBackAsync(MySqlException? error, CancellationToken cancellationToken)
    {
        // If the server has rolled back, the failed statement has the warning.
        var isIncomplete = await HasIncompleteRollbackWarningAsync(cancellationToken);
        var isTransactionIntact = session.HasTransaction && await TryRollBackToStartAsync(cancellationToken);
        await session.ExecuteAsync("ROLLBACK", cancellationToken);
        if (isIncomplete || await HasIncompleteRollbackWarningAsync(cancellationToken))
            return false;

        var hasFailed = error is not null && progress.IsLastPending;
        var completed = (hasFailed ? progress.PossiblyCompleted : progress.Sent).ToList();
        if (isTransactionIntact)
            return !completed.Contains(SqlStatementKind.Immediate);
        var hasOwnTransaction = completed is [SqlStatementKind.Begin, ..];
        if (hasOwnTransaction)
            completed.RemoveAt(0);
        var failed = hasFailed ? progress.Sent[^1] : SqlStatementKind.NoEffect;
        if (failed is SqlStatementKind.Immediate or SqlStatementKind.Begin)
            return completed.Count == 0;
        if (failed == SqlStatementKind.Compound)
            return completed.Count == 0 && IsRejectedAsAWhole(error!);
        if (session.HasTransaction || hasOwnTransaction)
            return completed.TrueForAll(kind => kind == SqlStatementKind.Transactional);
        return completed.Count == 0 && (!hasFailed || !await NamesNonTransactionalTableAsync(cancellationToken));
    }

    /// <summary>The server checks syntax and privileges first. Inside a procedure, the same errors can follow a commit.</summary>
    private bool IsRejectedAsAWhole(MySqlException error) =>
        SqlStatementAnalyzer.ListWords(progress.PendingText, MySqlEngine.Instance) is not ["call" or "execute" or "begin" or "set", ..]
        && error.ErrorCode is MySqlErrorCode.ParseError or MySqlErrorCode.DatabaseAccessDenied or MySqlErrorCode.TableAccessDenied
            or MySqlErrorCode.SpecifiedAccessDeniedError or MySqlErrorCode.DatabaseDropExists;

    private async Task<bool> TryRollBackToStartAsync(CancellationToken cancellationToken)
    {
        try
        {
            await session.ExecuteAsync($"ROLLBACK TO {StartSavepoint}", cancellationToken);
            return true;
        }
        catch (MySqlException error) when (session.IsServerError(error))
        {
            return false;
        }
    }

    private async Task<bool> HasIncompleteRollbackWarningAsync(CancellationToken cancellationToken)
    {
        var values = await session.QueryAsync(new("SHOW WARNINGS", []), cancellationToken);
        return values.Chunk(3).Any(warning => warning is [_, IncompleteRollbackCode, _]);
    }

    /// <summary>Outside a transaction, the server does not warn that a failed statement has changed some rows of such a table.</summary>
    private async Task<bool> NamesNonTransactionalTableAsync(CancellationToken cancellationToken)
    {
        var names = string.Join(',', SqlStatementAnalyzer.ListNames(progress.PendingText, MySqlEngine.Instance)).ToLowerInvariant();
        return await session.QueryAsync(new(NonTransactionalTablesSql, [names, names]), cancellationToken) is not [];
    }
}
