namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

internal sealed class PostgresTimeouts(SqlSession session, Action<string> writeNote)
    : OwnTimeouts(session, ["lock_timeout", "statement_timeout", "idle_in_transaction_session_timeout"], "LOCAL", writeNote)
{
    /// <summary>The session returns to a savepoint that still has them.</summary>
    internal override bool ReturnAfterCancellation => true;

    internal static Task SetAsync(SqlSession session, string scope, TimeSpan lockTimeout, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var seconds = SqlStatementRunner.ToSeconds(timeout);
        var sql = $"SET {scope} lock_timeout = '{SqlStatementRunner.ToSeconds(lockTimeout)}s'; SET {scope} statement_timeout = '{seconds}s'; "
            + $"SET {scope} idle_in_transaction_session_timeout = '{seconds}s'";
        return session.ExecuteAsync(sql, cancellationToken);
    }

    protected override string FormatQuery(string name) => $"SELECT '{name} = ' || pg_catalog.quote_literal(pg_catalog.current_setting('{name}'))";
}
