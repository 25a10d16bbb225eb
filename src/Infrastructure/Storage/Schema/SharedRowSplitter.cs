using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>
/// Splits the shared event rows that format 6 stored into one row per event (migration 0140). The newest runs are split before the host starts, and
/// the rest in the background. The database records the progress, so any host can continue.
/// </summary>
internal sealed class SharedRowSplitter : IAsyncDisposable
{
    /// <summary>Each run is a subtransaction, and PostgreSQL slows down other connections beyond 64 of them in one transaction.</summary>
    internal const int MaxRunsPerBatch = 50;

    /// <summary>Limits the delay of the start to about a second.</summary>
    internal const int MaxBatchesAtStart = 20;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stop = new();
    private readonly string _ownerConnectionString;
    private readonly DatabaseLayout _layout;
    private readonly ILogger _log;

    private SharedRowSplitter(string ownerConnectionString, DatabaseLayout layout, ILogger log) =>
        (_ownerConnectionString, _layout, _log) = (ownerConnectionString, layout, log);

    /// <summary>Completes when the background work has ended.</summary>
    internal Task Completion { get; private set; } = Task.CompletedTask;

    /// <summary>Splits the newest runs, then continues in the background if more are left.</summary>
    internal static async Task<SharedRowSplitter> StartAsync(
        string ownerConnectionString, DatabaseLayout layout, ILogger log, TimeProvider time, CancellationToken cancellationToken)
    {
        var splitter = new SharedRowSplitter(ownerConnectionString, layout, log);
        if (!await splitter.TrySplitAsync(MaxBatchesAtStart, cancellationToken)) splitter.Completion = splitter.SplitRemainingAsync(time);
        return splitter;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Completion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task SplitRemainingAsync(TimeProvider time)
    {
        _log.SplittingRows();
        while (!await TrySplitAsync(int.MaxValue, _stop.Token)) await Task.Delay(RetryDelay, time, _stop.Token);
        _log.SplitRows();
    }

    /// <returns>Whether the backlog is empty.</returns>
    private async Task<bool> TrySplitAsync(int maxBatches, CancellationToken cancellationToken)
    {
        try
        {
            await using var connection = await DatabaseCheck.OpenAsync(_ownerConnectionString, cancellationToken);
#pragma warning disable CA2100 // A quoted name and a constant.
            await using var command = new NpgsqlCommand($"{_layout.Enter(null)} SELECT * FROM split_shared_rows({MaxRunsPerBatch})", connection);
#pragma warning restore CA2100
            command.CommandTimeout = 0;
            for (var batch = 0; batch < maxBatches; batch++)
            {
                if (await SplitBatchAsync(command, cancellationToken)) return true;
            }
        }
        catch (Exception e) when (e is NpgsqlException or StorageStartException or IOException && !cancellationToken.IsCancellationRequested)
        {
            _log.RowsNotSplit(RetryDelay.TotalSeconds, e);
        }

        return false;
    }

    private async Task<bool> SplitBatchAsync(NpgsqlCommand command, CancellationToken cancellationToken)
    {
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        await row.ReadAsync(cancellationToken);
        foreach (var run in await row.GetFieldValueAsync<long[]>(1, cancellationToken)) _log.RowDamaged(run);
        return row.GetBoolean(0);
    }
}
