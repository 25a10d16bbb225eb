using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Lifetime;

/// <summary>
/// An in-memory cache of database rows. It refreshes at startup, after each change made through this process, and every few seconds to pick
/// up changes from other processes. If a refresh fails, the previously loaded rows stay in use.
/// </summary>
internal abstract partial class StoredDirectory(TimeProvider time, ILogger log) : BackgroundService
{
    private readonly SemaphoreSlim _reading = new(1, 1);

    protected TimeProvider Time { get; } = time;

    /// <summary>How often the cache polls for changes made through other processes.</summary>
    protected virtual TimeSpan Interval => TimeSpan.FromSeconds(5);

    /// <summary>Reloads changed rows. Refreshes run one at a time, and the caller sees everything that was stored before its call.</summary>
    public async Task Refresh(CancellationToken cancellationToken)
    {
        bool hasChanged;
        await _reading.WaitAsync(cancellationToken);
        try
        {
            hasChanged = await Read(cancellationToken);
        }
        finally
        {
            _reading.Release();
        }

        if (hasChanged) Changed();
    }

    /// <inheritdoc/>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await Refresh(cancellationToken);
        await base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        _reading.Dispose();
        base.Dispose();
    }

    /// <summary>Loads the stored rows into the cache. Returns true if the cached data changed.</summary>
    protected abstract Task<bool> Read(CancellationToken cancellationToken);

    /// <summary>Called after a refresh that changed the cached data.</summary>
    protected virtual void Changed() { }

    /// <summary>Saves data that was buffered since the previous periodic refresh.</summary>
    protected virtual Task Write(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var tick = new PeriodicTimer(Interval, Time);
        while (await tick.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                await Refresh(stoppingToken);
                await Write(stoppingToken);
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                LogNotRead(e);
            }
        }
    }

    [LoggerMessage(2221, LogLevel.Warning, "Could not refresh this server's cache; using the previously loaded data")]
    private partial void LogNotRead(Exception error);
}
