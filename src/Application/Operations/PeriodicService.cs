using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.Application.Operations;

/// <summary>A background service that runs at a fixed interval. A failed iteration is logged and never stops the server.</summary>
/// <param name="interval">The time between iterations.</param>
public abstract class PeriodicService(TimeSpan interval, TimeProvider time) : BackgroundService
{
    private bool _hasFailed;

    protected TimeProvider Time { get; } = time;

    /// <summary>Runs one iteration.</summary>
    public abstract Task RunOnceAsync(CancellationToken cancellationToken);

    /// <summary>Completes when the first iteration may start.</summary>
    protected virtual Task WaitUntilReadyAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Logs a failed iteration.</summary>
    /// <param name="isFirstFailure">Whether this is the first failure since the last successful iteration.</param>
    protected abstract void OnIterationFailed(Exception error, bool isFirstFailure);

    /// <summary>Runs one iteration and logs any failure instead of throwing.</summary>
    public async Task RunOnceAndLogFailureAsync(CancellationToken cancellationToken)
    {
        try
        {
            await RunOnceAsync(cancellationToken);
            _hasFailed = false;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            OnIterationFailed(e, isFirstFailure: !_hasFailed);
            _hasFailed = true;
        }
    }

    /// <inheritdoc/>
    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await WaitUntilReadyAsync(stoppingToken);
        using var timer = new PeriodicTimer(interval, Time);
        do await RunOnceAndLogFailureAsync(stoppingToken);
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }
}
