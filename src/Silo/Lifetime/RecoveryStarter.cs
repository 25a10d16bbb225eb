using Cavra.Actors.Grains.Operations;
using Cavra.Actors.Operations;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Lifetime;

/// <summary>
/// Sweeps once, in the background, when the host listens: whatever lived when the last host ended is looked at again. A session that wakes gives its
/// worker a grace to come back, and ten thousand of them take longer to wake than that grace lasts, so none is woken before workers can come.
/// </summary>
internal sealed partial class RecoveryStarter(
    IGrainFactory grains,
    HostListening listening,
    IServiceProvider services,
    TimeProvider time,
    ILogger<RecoveryStarter> log
) : BackgroundService
{
    // For a silo without an edge of its own, which nobody tells anything.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        GrainTelemetry.Begin(services);
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await Task.WhenAny(listening.Since, Task.Delay(LongestWait, time, stoppingToken));
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await grains.GetGrain<IRecovery>("all").Sweep().WaitAsync(stoppingToken);
                return;
            }
            catch (TimeoutException)
            {
                // A long sweep goes on by itself.
                return;
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                LogFailed(e);
                await Task.Delay(RetryInterval, time, stoppingToken);
            }
        }
    }

    [LoggerMessage(2103, LogLevel.Warning, "Could not reactivate existing runs and approvals after startup; will retry")]
    private partial void LogFailed(Exception error);
}
