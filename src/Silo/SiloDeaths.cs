using Cavra.Actors.Operations;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo;

/// <summary>
/// Reactivates the grains of a silo that died, because nothing else would call a session that is waiting in a queue. Only the first
/// surviving silo starts the sweep, because one sweep covers all active sessions.
/// </summary>
internal sealed partial class SiloDeaths(
    IClusterMembershipService membership,
    ILocalSiloDetails self,
    IGrainFactory grains,
    TimeProvider time,
    ILogger<SiloDeaths> log
) : BackgroundService
{
    private const int Tries = 10;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var known = membership.CurrentSnapshot;
        await foreach (var now in membership.MembershipUpdates.WithCancellation(stoppingToken))
        {
            var died = now.CreateUpdate(known).Changes.Any(c => c.Status == SiloStatus.Dead);
            known = now;
            if (died && IsFirst(now)) await Sweep(stoppingToken);
        }
    }

    private bool IsFirst(ClusterMembershipSnapshot now) =>
        now.Members.Values.Where(m => m.Status == SiloStatus.Active).Select(m => m.SiloAddress).Order().FirstOrDefault()?.Equals(self.SiloAddress)
        == true;

    private async Task Sweep(CancellationToken cancellationToken)
    {
        for (var tried = 1; tried <= Tries; tried++)
        {
            try
            {
                LogWoken(await grains.GetGrain<IRecovery>("all").Sweep());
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
                LogNotSwept(e, tried);
                await Task.Delay(Pause, time, cancellationToken);
            }
        }
    }

    [LoggerMessage(2506, LogLevel.Information, "A silo left the cluster; reactivated {Sessions} active runs")]
    private partial void LogWoken(int sessions);

    [LoggerMessage(2507, LogLevel.Warning, "A silo left the cluster, and its runs could not be reactivated (attempt {Try})")]
    private partial void LogNotSwept(Exception error, int @try);
}
