using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>Builds missing indexes on large tables in the background after startup.</summary>
internal sealed class IndexMaker : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _work;

    private IndexMaker(Func<CancellationToken, Task> work) => _work = work(_stop.Token);

    /// <summary>Starts building the missing indexes. Returns null if none are missing.</summary>
    internal static IndexMaker? Start(string ownerConnectionString, DatabaseLayout layout, ILogger log, TimeProvider time)
        => layout.LacksIndexes ? new(token => MakeAsync(ownerConnectionString, layout, log, time, token)) : null;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private static async Task MakeAsync(
        string ownerConnectionString, DatabaseLayout layout, ILogger log, TimeProvider time, CancellationToken cancellationToken)
    {
        try
        {
            await using var connection = await DatabaseCheck.OpenAsync(ownerConnectionString, cancellationToken);
            if (layout.Enter(null) is { Length: > 0 } enter)
            {
#pragma warning disable CA2100 // A quoted name.
                await using var command = new NpgsqlCommand(enter, connection);
#pragma warning restore CA2100
                await command.ExecuteNonQueryAsync(cancellationToken);
            }

            await LargeIndexes.MakeAllAsync(connection, log, time, cancellationToken);
        }
        catch (Exception e) when (e is NpgsqlException or StorageStartException or IOException && !cancellationToken.IsCancellationRequested)
        {
            log.IndexNotMade(e);
        }
    }
}
