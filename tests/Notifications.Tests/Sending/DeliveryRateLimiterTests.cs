using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Notifications.Tests.Sending;

public sealed class DeliveryRateLimiterTests
{
    private readonly ManualTimeProvider _time = new();

    [Fact]
    public void AcquirePermits_BurstWithOneSecondInterval_GrantsOnePerSecond()
    {
        var limiter = new DeliveryRateLimiter(new SlackNotificationProvider().MinSendInterval, _time);
        limiter.AcquirePermits(4).ShouldBe(1);
        limiter.RecordSent(1);
        limiter.AcquirePermits(4).ShouldBe(0);
        _time.Advance(TimeSpan.FromSeconds(1));
        limiter.AcquirePermits(4).ShouldBe(1);
    }

    [Fact]
    public void AcquirePermits_SharedChannel_SharesPermitAndFreesUnusedOne()
    {
        var limiter = new DeliveryRateLimiter(new SlackNotificationProvider().MinSendInterval, _time);
        limiter.AcquirePermits(4).ShouldBe(1);
        limiter.AcquirePermits(4).ShouldBe(0, "the other connector has the turn");
        limiter.RecordSent(0);
        limiter.AcquirePermits(4).ShouldBe(1);
        limiter.RecordThrottled(7, TimeSpan.FromSeconds(20));
        limiter.RecordSent(0);
        limiter.AcquirePermits(4).ShouldBe(0, "the endpoint's wish for rest holds");
    }

    [Fact]
    public void RecordThrottled_RetryAfter_PausesSendingWithoutCountingAttempt()
    {
        var limiter = new DeliveryRateLimiter(TimeSpan.Zero, _time);
        for (var attempt = 1; attempt <= 30; attempt++)
        {
            limiter.RecordThrottled(7, TimeSpan.FromSeconds(20)).ShouldBe(_time.GetUtcNow() + TimeSpan.FromSeconds(20));
            limiter.AcquirePermits(4).ShouldBe(0);
            _time.Advance(TimeSpan.FromSeconds(20));
            limiter.AcquirePermits(4).ShouldBe(4);
        }

        limiter.CountUnthrottledAttempts(7, attempts: 31, isFinished: false).ShouldBe(1);
        limiter.CountUnthrottledAttempts(7, attempts: 32, isFinished: true).ShouldBe(2);
    }
}
