using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.Application.Operations;

/// <summary>Background work that looks at intervals. A look that fails never ends the host: the next one may succeed.</summary>
/// <param name="interval">Between two looks.</param>
/// <param name="time">The process' clock.</param>
public abstract class RepeatedWork(TimeSpan interval, TimeProvider time) : BackgroundService
{
    private bool _hasFailed;

    /// <summary>The process' clock.</summary>
    protected TimeProvider Time { get; } = time;

    /// <summary>One look.</summary>
    public abstract Task Look(CancellationToken cancellationToken);

    /// <summary>What the first look waits for.</summary>
    protected virtual Task Begin(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Logs a look that failed.</summary>
    /// <param name="error">Why.</param>
    /// <param name="isFirst">Whether the look before it succeeded.</param>
    protected abstract void Failed(Exception error, bool isFirst);

    /// <summary>Looks once, and logs a failure.</summary>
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
