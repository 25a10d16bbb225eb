using Cavra.Actors.Silo;
using Cavra.Actors.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.Cluster;

/// <summary>Tests how long an API server retries connecting to a silo at startup.</summary>
public sealed class SiloConnectionRetryTests
{
    [Fact]
    public async Task NoSilo_IsLookedForDuringTwoMinutes_HoweverLongATryTakes()
    {
        var time = new ManualTimeProvider();
        var patience = new SiloConnectionRetryFilter(time, NullLogger<SiloConnectionRetryFilter>.Instance);

        foreach (var tookSeconds in new[] { 0, 5, 100 })
        {
            time.Advance(TimeSpan.FromSeconds(tookSeconds));
            var again = patience.ShouldRetryConnectionAttempt(new InvalidOperationException("no silo"), CancellationToken.None);
            time.Advance(TimeSpan.FromSeconds(1));
            (await again).ShouldBeTrue();
        }

        time.Advance(TimeSpan.FromSeconds(20));
        (await patience.ShouldRetryConnectionAttempt(new InvalidOperationException("no silo"), CancellationToken.None)).ShouldBeFalse();
    }
}
