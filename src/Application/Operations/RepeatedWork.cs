using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.Application.Operations;

/// <summary>A background service that runs at a fixed interval. A failed iteration is logged and never stops the server.</summary>
/// <param name="interval">The time between iterations.</param>
public abstract class RepeatedWork(TimeSpan interval, TimeProvider time) : BackgroundService
{
    private bool _hasFailed;

    protected TimeProvider Time { get; } = time;

    /// <summary>Runs one iteration.</summary>
    public abstract Task Look(CancellationToken cancellationToken);

    /// <summary>Completes when the first iteration may start.</summary>
    protected virtual Task Begin(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Logs a failed iteration.</summary>
    /// <param name="isFirst">Whether this is the first failure since the last successful iteration.</param>
    protected abstract void Failed(Exception error, bool isFirst);

    /// <summary>Runs one iteration and logs any failure instead of throwing.</summary>
    public async Task LookSafely(CancellationToken cancellationToken)
    {
        try
        {
            await Look(cancellationToken);
            _hasFailed = false;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            Failed(e, isFirst: !_hasFailed);
            _hasFailed = true;
        }
    }

    /// <inheritdoc/>
    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await Begin(stoppingToken);
        using var tick = new PeriodicTimer(interval, Time);
        do await LookSafely(stoppingToken);
        while (await tick.WaitForNextTickAsync(stoppingToken));
    }
}
