using Cavra.Actors.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.Silo.Tests;

/// <summary>Tests how long an API server retries connecting to a silo at startup.</summary>
public sealed class SiloConnectionRetryFilterTests
{
    [Fact]
    public async Task ShouldRetryConnectionAttempt_NoSilo_RetriesForTwoMinutes()
    {
        var time = new ManualTimeProvider();
        var filter = new SiloConnectionRetryFilter(time, NullLogger<SiloConnectionRetryFilter>.Instance);

        foreach (var attemptSeconds in new[] { 0, 5, 100 })
        {
            time.Advance(TimeSpan.FromSeconds(attemptSeconds));
            var shouldRetry = filter.ShouldRetryConnectionAttempt(new InvalidOperationException("no silo"), CancellationToken.None);
            time.Advance(TimeSpan.FromSeconds(1));
            (await shouldRetry).ShouldBeTrue();
        }

        time.Advance(TimeSpan.FromSeconds(20));
        (await filter.ShouldRetryConnectionAttempt(new InvalidOperationException("no silo"), CancellationToken.None)).ShouldBeFalse();
    }
}
