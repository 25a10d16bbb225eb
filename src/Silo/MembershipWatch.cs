using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Clustering.Redis;

namespace Cavra.Actors.Silo;

/// <summary>
/// Looks whether the store of the membership is there and still names this silo. One that does not answer is waited for. One that came back empty is
/// as bad as a partition: nobody can declare a silo dead that no table names, and calls to it would fail for ever; so the silo ends, and joins anew
/// when it is started again.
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
    // One reading may fall between two writes of a store that is being set up again.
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
            // It answers, and has no table at all.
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
