using System.Data;
using System.Data.Common;
using Cavra.Actors.WorkerAgent.Channel;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Sends single statements and passes on their rows, for database steps and for <c>connector: sql</c>.</summary>
internal sealed class StatementSender(CommandBehavior behavior)
{
    /// <summary>Whether the server has started to answer the last statement.</summary>
    internal bool HasResponse { get; private set; }

    /// <summary>Gets the reader after a statement has run to its end.</summary>
    internal Action<DbDataReader>? OnCompleted { get; init; }

    /// <summary>Stops the query on the server. Closing the reader alone would receive all remaining rows.</summary>
    internal static async Task AbandonAsync(DbCommand command, DbDataReader reader)
    {
        try
        {
            await Task.Run(command.Cancel);
            await reader.DisposeAsync();
        }
        catch (Exception error) when (error is DbException or OperationCanceledException)
        {
            // The server confirms the cancellation with an error.
        }
    }

    /// <summary>Returns the server's count of changed rows, which is -1 if there is none. Returns null if the statement was abandoned.</summary>
    /// <param name="readRows">Reads one result set, and returns whether the statement should continue.</param>
    internal async Task<int?> SendAsync(DbCommand command, Func<DbDataReader, Task<bool>> readRows, CancellationToken cancellationToken)
    {
        HasResponse = false;
        await using var reader = await command.ExecuteReaderAsync(behavior, cancellationToken);
        HasResponse = true;
        try
        {
            do
            {
                if (reader.FieldCount == 0 || await readRows(reader))
                    continue;
                await AbandonAsync(command, reader);
                return null;
            }
            while (await reader.NextResultAsync(cancellationToken));
            OnCompleted?.Invoke(reader);
            return reader.RecordsAffected;
        }
        catch (Exception error) when (error is OperationCanceledException or OrchestratorClientException)
        {
            await AbandonAsync(command, reader);
            throw;
        }
    }
}
