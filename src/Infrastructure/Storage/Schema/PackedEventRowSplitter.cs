using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>
/// Splits the packed event rows that format 6 stored into one row per event (migration 0140). The newest runs are split before the server
/// starts, and the rest in the background. Progress is stored in the database, so any server can continue the work.
/// </summary>
internal sealed class PackedEventRowSplitter : IAsyncDisposable
{
    /// <summary>
    /// Each run uses a subtransaction, and more than 64 subtransactions in one transaction slow down other PostgreSQL connections.
    /// </summary>
    internal const int MaxSessionsPerBatch = 50;

    /// <summary>Limits the startup delay to about a second.</summary>
    internal const int MaxBatchesAtStart = 20;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stopSource = new();
    private readonly string _ownerConnectionString;
    private readonly DatabaseLayout _layout;
    private readonly ILogger _logger;

    private PackedEventRowSplitter(string ownerConnectionString, DatabaseLayout layout, ILogger logger) =>
        (_ownerConnectionString, _layout, _logger) = (ownerConnectionString, layout, logger);

    /// <summary>Completes when the background work finishes.</summary>
    internal Task Completion { get; private set; } = Task.CompletedTask;

    /// <summary>Splits the rows of the newest runs, then continues in the background if any remain.</summary>
    internal static async Task<PackedEventRowSplitter> StartAsync(
        string ownerConnectionString, DatabaseLayout layout, ILogger logger, TimeProvider time, CancellationToken cancellationToken)
    {
        var splitter = new PackedEventRowSplitter(ownerConnectionString, layout, logger);
        if (!await splitter.TrySplitBacklogAsync(MaxBatchesAtStart, cancellationToken)) splitter.Completion = splitter.SplitRemainingAsync(time);
        return splitter;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        await Completion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopSource.Dispose();
    }

    private async Task SplitRemainingAsync(TimeProvider time)
    {
        _logger.LogRowSplitStarted();
        while (!await TrySplitBacklogAsync(int.MaxValue, _stopSource.Token)) await Task.Delay(RetryDelay, time, _stopSource.Token);
        _logger.LogRowSplitFinished();
    }

    /// <summary>Splits up to the given number of batches. Returns true if no packed rows remain.</summary>
    private async Task<bool> TrySplitBacklogAsync(int maxBatches, CancellationToken cancellationToken)
    {
        try
        {
            await using var connection = await DatabaseStartupChecker.OpenUnpooledAsync(_ownerConnectionString, cancellationToken);
#pragma warning disable CA2100 // A quoted name and a constant.
            await using var command = new NpgsqlCommand(
                $"{_layout.BuildConnectionSetupSql(null)} SELECT * FROM split_shared_rows({MaxSessionsPerBatch})", connection);
#pragma warning restore CA2100
            command.CommandTimeout = 0;
            for (var batch = 0; batch < maxBatches; batch++)
            {
                if (await SplitBatchAsync(command, cancellationToken)) return true;
            }
        }
        catch (Exception e) when (e is NpgsqlException or StorageStartException or IOException && !cancellationToken.IsCancellationRequested)
        {
            _logger.LogRowSplitFailed(RetryDelay.TotalSeconds, e);
        }

        return false;
    }

    private async Task<bool> SplitBatchAsync(NpgsqlCommand command, CancellationToken cancellationToken)
    {
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        await row.ReadAsync(cancellationToken);
        foreach (var sessionId in await row.GetFieldValueAsync<long[]>(1, cancellationToken)) _logger.LogDamagedEventRow(sessionId);
        return row.GetBoolean(0);
    }
}
