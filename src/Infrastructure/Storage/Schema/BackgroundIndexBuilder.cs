using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>Builds missing indexes on large tables in the background after startup.</summary>
internal sealed class BackgroundIndexBuilder : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopSource = new();
    private readonly Task _buildTask;

    private BackgroundIndexBuilder(Func<CancellationToken, Task> work) => _buildTask = work(_stopSource.Token);

    /// <summary>Starts building the missing indexes. Returns null if none are missing.</summary>
    internal static BackgroundIndexBuilder? StartIfNeeded(string ownerConnectionString, DatabaseLayout layout, ILogger logger, TimeProvider time)
        => layout.HasMissingIndexes ? new(token => BuildIndexesAsync(ownerConnectionString, layout, logger, time, token)) : null;

    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        await _buildTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopSource.Dispose();
    }

    private static async Task BuildIndexesAsync(
        string ownerConnectionString, DatabaseLayout layout, ILogger logger, TimeProvider time, CancellationToken cancellationToken)
    {
        try
        {
            await using var connection = await DatabaseStartupChecker.OpenUnpooledAsync(ownerConnectionString, cancellationToken);
            if (layout.BuildConnectionSetupSql(null) is { Length: > 0 } setupSql)
            {
#pragma warning disable CA2100 // A quoted name.
                await using var command = new NpgsqlCommand(setupSql, connection);
#pragma warning restore CA2100
                await command.ExecuteNonQueryAsync(cancellationToken);
            }

            await LargeIndexManager.CreateAllConcurrentlyAsync(connection, logger, time, cancellationToken);
        }
        catch (Exception e) when (e is NpgsqlException or StorageStartException or IOException && !cancellationToken.IsCancellationRequested)
        {
            logger.LogIndexCreationFailed(e);
        }
    }
}
