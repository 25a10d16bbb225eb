using System.Data.Common;
using Cavra.Actors.WorkerAgent.Changes;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <summary>Identifies a PostgreSQL transaction, so that the server can be asked for its outcome if the response to COMMIT is lost.</summary>
/// <param name="ServerEpoch">Changes with a crash or failover, after which another transaction can have the same ID.</param>
internal sealed record PendingCommit(string TransactionId, string ServerEpoch)
{
    private const string EpochSql =
        "concat(extract(epoch FROM pg_postmaster_start_time()), '/', extract(epoch FROM pg_stat_get_bgwriter_stat_reset_time()))";

    private static readonly TimeSpan ResolveTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns null if the session's transaction has written nothing.</summary>
    internal static async Task<PendingCommit?> FindAsync(SqlSession session, CancellationToken cancellationToken)
    {
        const string Sql = $"SELECT id, {EpochSql} FROM txid_current_if_assigned() id WHERE id IS NOT NULL";
        return await session.QueryAsync(new(Sql, []), cancellationToken) is [var id, var epoch] ? new(id, epoch) : null;
    }

    /// <summary>Returns whether the transaction was committed, or null if the server does not tell in time.</summary>
    internal async Task<bool?> ResolveAsync(DatabaseConnectionFactory connections, TimeProvider time)
    {
        const string Sql = $"SELECT concat(txid_status($1)) WHERE {EpochSql} = $2";
        using var deadline = new CancellationTokenSource(ResolveTimeout, time);
        try
        {
            await using var session = await connections.OpenSessionAsync(_ => { }, deadline.Token);
            while (true)
            {
                var status = await session.QueryAsync(new(Sql, [TransactionId, ServerEpoch]), deadline.Token);
                if (status is not ["in progress"])
                    return status switch { ["committed"] => true, ["aborted"] => false, _ => null };
                await Task.Delay(RetryDelay, time, deadline.Token);
            }
        }
        catch (Exception error) when (error is DbException or StepStartException or OperationCanceledException)
        {
            return null;
        }
    }
}
