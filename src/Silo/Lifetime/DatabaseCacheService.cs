using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Lifetime;

/// <summary>
/// An in-memory cache of database rows. It refreshes at startup, after each change made through this process, and every few seconds to pick
/// up changes from other processes. If a refresh fails, the previously loaded rows stay in use.
/// </summary>
internal abstract partial class DatabaseCacheService(TimeProvider time, ILogger log) : BackgroundService
{
    private readonly SemaphoreSlim _refreshLock = new(1, 1);

    protected TimeProvider Time { get; } = time;

    /// <summary>How often the cache polls for changes made through other processes.</summary>
    protected virtual TimeSpan RefreshInterval => TimeSpan.FromSeconds(5);

    /// <summary>Reloads changed rows. Refreshes run one at a time, and the caller sees everything that was stored before its call.</summary>
    public async Task RefreshAsync(CancellationToken cancellationToken)
    {
        bool hasChanged;
        await _refreshLock.WaitAsync(cancellationToken);
        try
        {
            hasChanged = await ReloadCacheAsync(cancellationToken);
        }
        finally
        {
            _refreshLock.Release();
        }

        if (hasChanged) OnCacheChanged();
    }

    /// <inheritdoc/>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await RefreshAsync(cancellationToken);
        await base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        _refreshLock.Dispose();
        base.Dispose();
    }

    /// <summary>Loads the stored rows into the cache. Returns true if the cached data changed.</summary>
    protected abstract Task<bool> ReloadCacheAsync(CancellationToken cancellationToken);

    /// <summary>Called after a refresh that changed the cached data.</summary>
    protected virtual void OnCacheChanged() { }

    /// <summary>Saves data that was buffered since the previous periodic refresh.</summary>
    protected virtual Task FlushPendingWritesAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(RefreshInterval, Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                await RefreshAsync(stoppingToken);
                await FlushPendingWritesAsync(stoppingToken);
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                LogRefreshFailed(e);
            }
        }
    }

    [LoggerMessage(2221, LogLevel.Warning, "Could not refresh this server's cache; using the previously loaded data")]
    private partial void LogRefreshFailed(Exception error);
}
