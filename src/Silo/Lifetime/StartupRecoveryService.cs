using System.Threading.Channels;
using Cavra.Actors.Grains.Operations;
using Cavra.Actors.Operations;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Lifetime;

/// <summary>
/// Runs one background recovery sweep after the server starts listening, to reactivate everything that was active when the previous server
/// stopped. A reactivated session gives its worker a grace period to reconnect, and reactivating 10,000 sessions takes longer than that
/// period. The sweep therefore waits until workers can connect. It runs again whenever a failover has lost commits.
/// </summary>
internal sealed partial class StartupRecoveryService(
    IGrainFactory grains,
    ServerListeningSignal listening,
    SiloStorage storage,
    GrainReloader reloader,
    IServiceProvider services,
    TimeProvider time,
    ILogger<StartupRecoveryService> log
) : BackgroundService
{
    // Fallback for a silo that has no API listener and so never receives the listening signal.
    private static readonly TimeSpan ListeningTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly Channel<bool> _sweepRequests = Channel.CreateBounded<bool>(1);

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        GrainTelemetry.InitializeInstruments(services);
        storage.Storage.OnCommitsLost(() =>
        {
            reloader.DeactivateAll();
            _sweepRequests.Writer.TryWrite(true);
        });
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await Task.WhenAny(listening.WhenListening, Task.Delay(ListeningTimeout, time, stoppingToken));
        await SweepAsync(stoppingToken);
        await foreach (var _ in _sweepRequests.Reader.ReadAllAsync(stoppingToken)) await SweepAsync(stoppingToken);
    }

    private async Task SweepAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await grains.GetGrain<IRecovery>("all").RunSweepAsync().WaitAsync(stoppingToken);
                return;
            }
            catch (TimeoutException)
            {
                // The call timed out, but the sweep continues in the grain.
                return;
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                LogRecoveryFailed(e);
                await Task.Delay(RetryInterval, time, stoppingToken);
            }
        }
    }

    [LoggerMessage(2103, LogLevel.Warning, "Could not reactivate existing runs and approvals; will retry")]
    private partial void LogRecoveryFailed(Exception error);
}
