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
internal sealed partial class MembershipStoreMonitor(
    IMembershipTable table,
    ILocalSiloDetails localSilo,
    ClusterSettings settings,
    IFatalErrorHandler fatalErrorHandler,
    TimeProvider time,
    ILogger<MembershipStoreMonitor> log
) : BackgroundService
{
    // Require two misses in a row, because a single read can fall between two writes while the store is being rebuilt.
    private const int MaxConsecutiveMisses = 2;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(settings.DeadSiloTimeout, time);
        var (missCount, isUnreachable) = (0, false);
        while (missCount < MaxConsecutiveMisses && await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                missCount = await IsSiloListedAsync(stoppingToken) ? 0 : missCount + 1;
                if (isUnreachable) LogStoreRecovered();
                isUnreachable = false;
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                if (!isUnreachable) LogStoreUnreachable(e);
                isUnreachable = true;
            }
        }

        fatalErrorHandler.OnFatalException(
            this,
            $"{SiloSettingTable.ClusterMembership.VariableName}: this silo is no longer listed in the membership store, so the store has lost its "
                + "data. The silo is shutting down and will rejoin when restarted. Enable persistence on the store (Redis: appendonly yes).",
            exception: null
        );
    }

    private async Task<bool> IsSiloListedAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await table.ReadRowAsync(localSilo.SiloAddress, cancellationToken)).Members.Count > 0;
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
    private partial void LogStoreUnreachable(Exception error);

    [LoggerMessage(2504, LogLevel.Information, "The membership store has recovered")]
    private partial void LogStoreRecovered();
}
