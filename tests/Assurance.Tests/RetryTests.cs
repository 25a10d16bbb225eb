namespace Cavra.Actors.Assurance;

public sealed class RetryTests
{
    [Theory]
    [InlineData(1, 0, "wait", 15)]
    [InlineData(1, 14, "wait", 15)]
    [InlineData(1, 15, "retry", 15)]
    [InlineData(2, 29, "wait", 30)]
    [InlineData(2, 30, "retry", 30)]
    [InlineData(3, 600, "suppress", 60)]
    [InlineData(9, 0, "suppress", 3840)]
    public void Decision_FollowsFailuresAndTime(int failures, int minutesSince, string action, int delay)
    {
        var plan = Given.Plan(Given.Now, Given.Failed("d", "splunk", failures, Given.Now.AddMinutes(-minutesSince)));
        var decision = plan.RetryDecisions.ShouldHaveSingleItem();
        (decision.Action, decision.RetryDelayMinutes, decision.RetryCount, decision.LatestDeliveryId).ShouldBe(
            (action, delay, failures, $"row-{failures}")
        );
        decision.NextRetryAt.ShouldBe(Given.Now.AddMinutes(delay - minutesSince));
        (plan.RetryableCount, plan.WaitingCount, plan.SuppressedCount, plan.DecisionCount).ShouldBe(
            (action == "retry" ? 1 : 0, action == "wait" ? 1 : 0, action == "suppress" ? 1 : 0, 1)
        );
        plan.AlertLevel.ShouldBe(
            action switch
            {
                "retry" => "critical",
                "wait" => "warning",
                _ => "healthy",
            }
        );
    }

    [Fact]
    public void Delay_HasABound_WhateverThePolicy() =>
        AuditRetryPlanner.GetRetryDelayMinutes(int.MaxValue, new(100, 10_080, 10)).ShouldBe(30 * 24 * 60);

    [Fact]
    public void Success_ClearsFailures_OfThatProviderOnly()
    {
        var state = new AuditDeliveryState("d", "a", [])
            .ApplyDelivery(Given.Delivery(Given.Now, ("slack", false), ("webhook", false)), "r1")
            .ApplyDelivery(Given.Delivery(Given.Now, ("slack", true)), "r2");
        Given.Plan(Given.Now.AddDays(1), state).RetryDecisions.ShouldHaveSingleItem().Provider.ShouldBe("webhook");
        state.ApplyDelivery(Given.Delivery(Given.Now, ("webhook", true)), "r3").IsFailing.ShouldBeFalse();
    }

    [Fact]
    public void Retry_NeedsAnAcceptanceOfExactlyThatFailure_AndBeginsOnce()
    {
        var state = Given.Failed("d", "slack", 1, Given.Now);
        state.MarkRetryStarted("slack", 1, Given.Now).ShouldBeNull("nobody accepted it");
        state.ApplyRetryReview("slack", 2, "accepted").ShouldBeNull("there was no second failure");
        state.ApplyRetryReview("slack", 1, "deferred")!.MarkRetryStarted("slack", 1, Given.Now).ShouldBeNull();
        state
            .ApplyRetryReview("slack", 1, "accepted")!
            .ApplyRetryReview("slack", 1, "dismissed")!
            .MarkRetryStarted("slack", 1, Given.Now)
            .ShouldBeNull("the last word counts");
        var begun = state.ApplyRetryReview("slack", 1, "accepted")!.MarkRetryStarted("slack", 1, Given.Now)!;
        begun.MarkRetryStarted("slack", 1, Given.Now).ShouldBeNull("it began");
        Given.Plan(Given.Now.AddMinutes(1), begun).RetryDecisions.ShouldBeEmpty("it is under way");
        var again = begun.ApplyDelivery(Given.Delivery(Given.Now, ("slack", false)), "r2");
        again.FindProviderProgress("slack")!.Failures.ShouldBe(2);
        again.MarkRetryStarted("slack", 2, Given.Now).ShouldBeNull("the second retry was not accepted");
    }

    [Fact]
    public void RetryWithoutAnEnd_CountsAsAFailure_AfterItsTime()
    {
        var begun = Given.Failed("d", "slack", 1, Given.Now).ApplyRetryReview("slack", 1, "accepted")!.MarkRetryStarted("slack", 1, Given.Now)!;
        begun.FailAbandonedRetries(Given.Now.AddMinutes(4)).ShouldBe(begun);
        begun.FailAbandonedRetries(Given.Now.AddMinutes(5)).FindProviderProgress("slack")!.Failures.ShouldBe(2);
        Given.Plan(Given.Now.AddHours(1), begun).RetryDecisions.ShouldHaveSingleItem().RetryCount.ShouldBe(2);
    }
}
