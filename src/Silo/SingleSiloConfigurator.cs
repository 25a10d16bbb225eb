using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Statistics;

namespace Cavra.Actors.Silo;

/// <summary>
/// Reduces Orleans background work that only a multi-silo cluster needs. That work accounts for half of an idle server's CPU time.
/// </summary>
internal static class SingleSiloConfigurator
{
    internal static void Configure(ISiloBuilder silo)
    {
        // The silo would evict itself: its membership entry is timestamped with the system clock but checked against the server's clock,
        // which `CAVRA_CLOCK_OFFSET` can shift.
        silo.Configure<ClusterMembershipOptions>(static o => o.EvictWhenMaxJoinAttemptTimeExceeded = false);
        silo.Configure<DeploymentLoadPublisherOptions>(static o => o.DeploymentLoadPublisherRefreshTime = TimeSpan.FromMinutes(1));
        silo.Services.AddSingleton<IEnvironmentStatisticsProvider, NoOpStatisticsProvider>();
        silo.Services.AddKeyedSingleton<TimeProvider>(
            TimeProviderNames.Membership, static (s, _) => new SlowedTimeProvider(s.GetRequiredService<TimeProvider>()));
    }

    /// <summary>
    /// Reports no load statistics, because load only affects grain placement and there is only one silo. The default Orleans provider polls
    /// the runtime every second.
    /// </summary>
    private sealed class NoOpStatisticsProvider : IEnvironmentStatisticsProvider, IDisposable
    {
        private const long Mebibyte = 1024 * 1024;
        private readonly Meter _meter = new("Microsoft.Orleans");

        // The default Orleans provider publishes these two metrics, so this replacement must publish them too.
        public NoOpStatisticsProvider()
        {
            _meter.CreateObservableGauge(
                "orleans-runtime-total-physical-memory", static () => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / Mebibyte, "MB");
            _meter.CreateObservableGauge("orleans-runtime-available-memory", static () => GetAvailableBytes() / Mebibyte, "MB");
        }

        public EnvironmentStatistics GetEnvironmentStatistics() => default;

        public void Dispose() => _meter.Dispose();

        private static long GetAvailableBytes() => Math.Max(0, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes - GC.GetTotalMemory(false));
    }

    /// <summary>
    /// Slows the Orleans stall detector, which has no option to configure it. Orleans checks ten times a second whether this process has
    /// stalled, to avoid blaming other silos. This provider slows timestamps and sub-second periodic timers; the current time and one-shot
    /// timers are unchanged.
    /// </summary>
    private sealed class SlowedTimeProvider(TimeProvider time) : TimeProvider
    {
        private const int SlowdownFactor = 100;

        public override long TimestampFrequency => time.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

        public override long GetTimestamp() => time.GetTimestamp() / SlowdownFactor;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            period > TimeSpan.Zero && period < TimeSpan.FromSeconds(1)
                ? time.CreateTimer(callback, state, dueTime * SlowdownFactor, period * SlowdownFactor)
                : time.CreateTimer(callback, state, dueTime, period);
    }
}
