using Cavra.Actors.WorkerAgent.Databases.Rows;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>Asks the server what became of a transaction whose <c>COMMIT</c> was not confirmed.</summary>
internal sealed class CommitResolver(Func<CancellationToken, Task<NpgsqlConnection>> connect, TimeProvider time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Waits until the transaction has ended. Returns null if it has not, or if the server cannot be reached.</summary>
    /// <param name="saved">The changes to look for, or null to ask only whether the transaction was aborted.</param>
    internal async Task<CommitOutcome?> ResolveAsync(string transactionId, SavedRows? saved, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(RowLimits.CommitTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            while (true)
            {
                if (await TryResolveAsync(transactionId, saved, linkedCts.Token) is { } outcome)
                    return outcome;
                await Task.Delay(RetryDelay, time, linkedCts.Token);
            }
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    private async Task<CommitOutcome?> TryResolveAsync(string transactionId, SavedRows? saved, CancellationToken cancellationToken)
    {
        try
        {
            await using var connection = new RowConnection(await connect(cancellationToken), cancellationToken);
            // A standby may not have received the commit yet.
            var status = await connection.QueryAsync("SELECT pg_xact_status($1::xid8) WHERE NOT pg_is_in_recovery()", transactionId);
            return status switch
            {
                [] or [["in progress"]] => null,
                [["aborted"]] => CommitOutcome.NotCommitted,
                _ => saved is null ? CommitOutcome.Unknown : await CompareRowsAsync(connection, saved),
            };
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.InvalidParameterValue)
        {
            // The ID is in the future: the server crashed before any of the transaction reached its disk.
            return CommitOutcome.NotCommitted;
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            // No failure to ask may be reported as a failure to commit.
            return null;
        }
    }

    /// <summary>After a crash or failover, the status can be that of another transaction with the same ID, so the rows must confirm it.</summary>
    private static async Task<CommitOutcome> CompareRowsAsync(RowConnection connection, SavedRows saved)
    {
        await connection.ExecuteAsync("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
        var matches = await SavedRowMatcher.MatchAsync(connection, new(connection), saved);
        await connection.RollBackAsync();
        if (SavedRowMatcher.IsOriginal(matches))
            return CommitOutcome.NotCommitted;
        return matches.TrueForAll(match => match.Conflicts.Rows.Count == 0) ? CommitOutcome.Committed : CommitOutcome.Unknown;
    }
}
