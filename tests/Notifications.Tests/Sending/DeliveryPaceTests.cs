using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Notifications.Tests.Sending;

public sealed class DeliveryPaceTests
{
    private readonly ManualTimeProvider _time = new();

    [Fact]
    public void AnEndpointTakesOneASecond_ABurst_GoesOutOneByOne()
    {
        var pace = new DeliveryRateLimiter(new SlackNotificationProvider().MinSendInterval, _time);
        pace.AcquirePermits(4).ShouldBe(1);
        pace.RecordSent(1);
        pace.AcquirePermits(4).ShouldBe(0);
        _time.Advance(TimeSpan.FromSeconds(1));
        pace.AcquirePermits(4).ShouldBe(1);
    }

    [Fact]
    public void TwoConnectorsTellOneChannel_OneTurnASecondIsForBoth_AndAnUnusedOneIsFreeAgain()
    {
        var pace = new DeliveryRateLimiter(new SlackNotificationProvider().MinSendInterval, _time);
        pace.AcquirePermits(4).ShouldBe(1);
        pace.AcquirePermits(4).ShouldBe(0, "the other connector has the turn");
        pace.RecordSent(0);
        pace.AcquirePermits(4).ShouldBe(1);
        pace.RecordThrottled(7, TimeSpan.FromSeconds(20));
        pace.RecordSent(0);
        pace.AcquirePermits(4).ShouldBe(0, "the endpoint's wish for rest holds");
    }

    [Fact]
    public void AnEndpointAsksForRest_NothingElseIsSentMeanwhile_AndItIsNoTry()
    {
        var pace = new DeliveryRateLimiter(TimeSpan.Zero, _time);
        for (var attempt = 1; attempt <= 30; attempt++)
        {
            pace.RecordThrottled(7, TimeSpan.FromSeconds(20)).ShouldBe(_time.GetUtcNow() + TimeSpan.FromSeconds(20));
            pace.AcquirePermits(4).ShouldBe(0);
            _time.Advance(TimeSpan.FromSeconds(20));
            pace.AcquirePermits(4).ShouldBe(4);
        }

        pace.CountUnthrottledAttempts(7, attempts: 31, isFinished: false).ShouldBe(1);
        pace.CountUnthrottledAttempts(7, attempts: 32, isFinished: true).ShouldBe(2);
    }
}
