using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Clustering.Redis;

namespace Cavra.Actors.Silo;

/// <summary>
/// Checks periodically that the membership store still lists this silo. An unreachable store is retried. A store that lost its data is as
/// harmful as a network partition: an unlisted silo can never be declared dead, so calls to it would fail forever. The silo therefore shuts
/// down, and rejoins when it is restarted.
/// </summary>
internal sealed partial class MembershipWatch(
    IMembershipTable table,
    ILocalSiloDetails self,
    ClusterSettings settings,
    IFatalErrorHandler end,
    TimeProvider time,
    ILogger<MembershipWatch> log
) : BackgroundService
{
    // Require two misses in a row, because a single read can fall between two writes while the store is being rebuilt.
    private const int Certain = 2;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var tick = new PeriodicTimer(settings.DeadAfter, time);
        var (missing, away) = (0, false);
        while (missing < Certain && await tick.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                missing = await IsNamed(stoppingToken) ? 0 : missing + 1;
                if (away) LogBack();
                away = false;
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                if (!away) LogAway(e);
                away = true;
            }
        }

        end.OnFatalException(
            this,
            $"{SettingTable.ClusterMembership.Variable}: this silo is no longer listed in the membership store, so the store has lost its "
                + "data. The silo is shutting down and will rejoin when restarted. Enable persistence on the store (Redis: appendonly yes).",
            exception: null
        );
    }

    private async Task<bool> IsNamed(CancellationToken cancellationToken)
    {
        try
        {
            return (await table.ReadRowAsync(self.SiloAddress, cancellationToken)).Members.Count > 0;
        }
        catch (RedisClusteringException)
        {
            // Redis is reachable but has no membership table.
            return false;
        }
    }

    [LoggerMessage(
        2503,
        LogLevel.Warning,
        "The membership store (CAVRA_CLUSTER__MEMBERSHIP) is not responding. Runs continue, but silos cannot "
            + "join or be declared dead until it recovers"
    )]
    private partial void LogAway(Exception error);

    [LoggerMessage(2504, LogLevel.Information, "The membership store has recovered")]
    private partial void LogBack();
}
