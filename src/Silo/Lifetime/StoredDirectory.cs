using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Lifetime;

/// <summary>
/// Rows of the database in memory: read at the start, after every change made through this process, and every few seconds for those made through
/// another. While they cannot be read, those read before stay in use.
/// </summary>
internal abstract partial class StoredDirectory(TimeProvider time, ILogger log) : BackgroundService
{
    private readonly SemaphoreSlim _reading = new(1, 1);

    /// <summary>The process' clock.</summary>
    protected TimeProvider Time { get; } = time;

    /// <summary>How soon a change that was made through another process is known here.</summary>
    protected virtual TimeSpan Interval => TimeSpan.FromSeconds(5);

    /// <summary>Reads what has changed. One reads at a time; a caller finds what was stored before its call.</summary>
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

    /// <summary>Takes over what is stored; whether it differs from what was known.</summary>
    protected abstract Task<bool> Read(CancellationToken cancellationToken);

    /// <summary>Tells others of a change.</summary>
    protected virtual void Changed() { }

    /// <summary>Writes what was gathered since the last time.</summary>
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
