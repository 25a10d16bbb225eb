using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Statistics;

namespace Cavra.Actors.Silo;

/// <summary>Spares a silo that has no others what Orleans does for their sake: half of the processor time of a host at rest.</summary>
internal static class LoneSilo
{
    internal static void Configure(ISiloBuilder silo)
    {
        // It would evict itself: it is dated by the system's clock and judged by the host's, which may be another (CAVRA_CLOCK_OFFSET).
        silo.Configure<ClusterMembershipOptions>(static o => o.EvictWhenMaxJoinAttemptTimeExceeded = false);
        silo.Configure<DeploymentLoadPublisherOptions>(static o => o.DeploymentLoadPublisherRefreshTime = TimeSpan.FromMinutes(1));
        silo.Services.AddSingleton<IEnvironmentStatisticsProvider, NoLoad>();
        silo.Services.AddKeyedSingleton<TimeProvider>(
            TimeProviderNames.Membership, static (s, _) => new SlowWatch(s.GetRequiredService<TimeProvider>()));
    }

    /// <summary>The load decides where grains are placed, and there is one place. Orleans' own polls the runtime each second.</summary>
    private sealed class NoLoad : IEnvironmentStatisticsProvider, IDisposable
    {
        private const long Mebibyte = 1024 * 1024;
        private readonly Meter _meter = new("Microsoft.Orleans");

        // Orleans' own provider publishes these two metrics, so its replacement must too.
        public NoLoad()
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
    /// Orleans looks ten times a second whether this process stalls, so as not to blame other silos for it, and has no option for that. Its stopwatch
    /// and its periodic timers run slower here; dates and single waits are as they are.
    /// </summary>
    private sealed class SlowWatch(TimeProvider time) : TimeProvider
    {
        private const int Slower = 100;

        public override long TimestampFrequency => time.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

        public override long GetTimestamp() => time.GetTimestamp() / Slower;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            period > TimeSpan.Zero && period < TimeSpan.FromSeconds(1)
                ? time.CreateTimer(callback, state, dueTime * Slower, period * Slower)
                : time.CreateTimer(callback, state, dueTime, period);
    }
}
