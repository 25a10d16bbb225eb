using Cavra.Actors.Operations;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo;

/// <summary>
/// Reactivates the grains of a silo that died, because nothing else would call a session that is waiting in a queue. Only the first
/// surviving silo starts the sweep, because one sweep covers all active sessions.
/// </summary>
internal sealed partial class SiloFailureRecoveryService(
    IClusterMembershipService membership,
    ILocalSiloDetails localSilo,
    IGrainFactory grains,
    TimeProvider time,
    ILogger<SiloFailureRecoveryService> log
) : BackgroundService
{
    private const int MaxAttempts = 10;
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var previous = membership.CurrentSnapshot;
        await foreach (var snapshot in membership.MembershipUpdates.WithCancellation(stoppingToken))
        {
            var hasSiloDied = snapshot.CreateUpdate(previous).Changes.Any(c => c.Status == SiloStatus.Dead);
            previous = snapshot;
            if (hasSiloDied && IsFirstActiveSilo(snapshot)) await RunRecoverySweepAsync(stoppingToken);
        }
    }

    private bool IsFirstActiveSilo(ClusterMembershipSnapshot snapshot) =>
        snapshot.Members.Values.Where(m => m.Status == SiloStatus.Active).Select(m => m.SiloAddress).Order()
            .FirstOrDefault()?.Equals(localSilo.SiloAddress)
        == true;

    private async Task RunRecoverySweepAsync(CancellationToken cancellationToken)
    {
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            try
            {
                LogSessionsReactivated(await grains.GetGrain<IRecovery>("all").RunSweepAsync());
                return;
            }
            catch (TimeoutException)
            {
                // The call timed out, but the sweep continues in the grain.
                return;
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                // The recovery grain itself may have been on the dead silo.
                LogRecoveryFailed(e, attempt);
                await Task.Delay(RetryInterval, time, cancellationToken);
            }
        }
    }

    [LoggerMessage(2506, LogLevel.Information, "A silo left the cluster; reactivated {Sessions} runs in progress")]
    private partial void LogSessionsReactivated(int sessions);

    [LoggerMessage(2507, LogLevel.Warning, "A silo left the cluster, and its runs could not be reactivated (attempt {Try})")]
    private partial void LogRecoveryFailed(Exception error, int @try);
}
