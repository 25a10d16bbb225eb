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
        var pace = new DeliveryPace(new SlackKind().Interval, _time);
        pace.Allowed(4).ShouldBe(1);
        pace.Sent(1);
        pace.Allowed(4).ShouldBe(0);
        _time.Advance(TimeSpan.FromSeconds(1));
        pace.Allowed(4).ShouldBe(1);
    }

    [Fact]
    public void TwoConnectorsTellOneChannel_OneTurnASecondIsForBoth_AndAnUnusedOneIsFreeAgain()
    {
        var pace = new DeliveryPace(new SlackKind().Interval, _time);
        pace.Allowed(4).ShouldBe(1);
        pace.Allowed(4).ShouldBe(0, "the other connector has the turn");
        pace.Sent(0);
        pace.Allowed(4).ShouldBe(1);
        pace.Waits(7, TimeSpan.FromSeconds(20));
        pace.Sent(0);
        pace.Allowed(4).ShouldBe(0, "the endpoint's wish for rest holds");
    }

    [Fact]
    public void AnEndpointAsksForRest_NothingElseIsSentMeanwhile_AndItIsNoTry()
    {
        var pace = new DeliveryPace(TimeSpan.Zero, _time);
        for (var attempt = 1; attempt <= 30; attempt++)
        {
            pace.Waits(7, TimeSpan.FromSeconds(20)).ShouldBe(_time.GetUtcNow() + TimeSpan.FromSeconds(20));
            pace.Allowed(4).ShouldBe(0);
            _time.Advance(TimeSpan.FromSeconds(20));
            pace.Allowed(4).ShouldBe(4);
        }

        pace.Tries(7, attempts: 31, ended: false).ShouldBe(1);
        pace.Tries(7, attempts: 32, ended: true).ShouldBe(2);
    }
}
