using Cavra.Actors.WorkerAgent.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Channel;

public sealed class WorkerStartLeaseTests
{
    [Fact]
    public void B05_IsHeld_DurationElapsedOnWorkerClock_ReturnsFalse()
    {
        var clock = new SteppedTimestampProvider();
        var lease = new WorkerStartLease(clock);
        lease.IsHeld.ShouldBeFalse();
        var sentAt = clock.GetTimestamp();
        clock.Advance(TimeSpan.FromSeconds(10));
        lease.Renew(sentAt, TimeSpan.FromSeconds(45));
        clock.Advance(TimeSpan.FromSeconds(34.999));
        lease.IsHeld.ShouldBeTrue();
        // The lease duration counts from when the heartbeat was sent, not from when the reply arrived.
        clock.Advance(TimeSpan.FromMilliseconds(1));
        lease.IsHeld.ShouldBeFalse();
    }

    [Fact]
    public void D09_JitteredBackoff_ManyAttempts_ReturnsVariedBoundedDelays()
    {
        var backoff = new JitteredBackoff(new Random(1));
        var delays = Enumerable.Range(0, 40).Select(_ => backoff.GetNextDelay()).ToList();
        delays.ShouldAllBe(wait => wait >= TimeSpan.Zero && wait <= TimeSpan.FromSeconds(15));
        delays[0].ShouldBeLessThanOrEqualTo(TimeSpan.FromMilliseconds(200));
        delays.Skip(10).Distinct().Count().ShouldBeGreaterThan(20);
    }
}
