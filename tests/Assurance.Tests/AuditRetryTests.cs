namespace Cavra.Actors.Assurance;

public sealed class AuditRetryTests
{
    [Theory]
    [InlineData(1, 0, "wait", 15)]
    [InlineData(1, 14, "wait", 15)]
    [InlineData(1, 15, "retry", 15)]
    [InlineData(2, 29, "wait", 30)]
    [InlineData(2, 30, "retry", 30)]
    [InlineData(3, 600, "suppress", 60)]
    [InlineData(9, 0, "suppress", 3840)]
    public void BuildRetryPlan_DecisionDependsOnFailureCountAndElapsedTime(int failures, int minutesSince, string action, int delay)
    {
        var plan = AssuranceTestData.CreateRetryPlan(
            AssuranceTestData.Now, AssuranceTestData.CreateFailedDelivery("d", "splunk", failures, AssuranceTestData.Now.AddMinutes(-minutesSince)));
        var decision = plan.RetryDecisions.ShouldHaveSingleItem();
        (decision.Action, decision.RetryDelayMinutes, decision.RetryCount, decision.LatestDeliveryId).ShouldBe(
            (action, delay, failures, $"row-{failures}")
        );
        decision.NextRetryAt.ShouldBe(AssuranceTestData.Now.AddMinutes(delay - minutesSince));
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
    public void GetRetryDelayMinutes_ExtremePolicy_IsCappedAt30Days() =>
        AuditRetryPlanner.GetRetryDelayMinutes(int.MaxValue, new(100, 10_080, 10)).ShouldBe(30 * 24 * 60);

    [Fact]
    public void ApplyDelivery_Success_ClearsFailuresForThatProviderOnly()
    {
        var state = new AuditDeliveryState("d", "a", [])
            .ApplyDelivery(AssuranceTestData.CreateDelivery(AssuranceTestData.Now, ("slack", false), ("webhook", false)), "r1")
            .ApplyDelivery(AssuranceTestData.CreateDelivery(AssuranceTestData.Now, ("slack", true)), "r2");
        AssuranceTestData.CreateRetryPlan(AssuranceTestData.Now.AddDays(1), state).RetryDecisions.ShouldHaveSingleItem().Provider.ShouldBe("webhook");
        state.ApplyDelivery(AssuranceTestData.CreateDelivery(AssuranceTestData.Now, ("webhook", true)), "r3").IsFailing.ShouldBeFalse();
    }

    [Fact]
    public void MarkRetryStarted_SucceedsOncePerAcceptedFailure()
    {
        var state = AssuranceTestData.CreateFailedDelivery("d", "slack", 1, AssuranceTestData.Now);
        state.MarkRetryStarted("slack", 1, AssuranceTestData.Now).ShouldBeNull("nobody accepted it");
        state.ApplyRetryReview("slack", 2, "accepted").ShouldBeNull("there was no second failure");
        state.ApplyRetryReview("slack", 1, "deferred")!.MarkRetryStarted("slack", 1, AssuranceTestData.Now).ShouldBeNull();
        state
            .ApplyRetryReview("slack", 1, "accepted")!
            .ApplyRetryReview("slack", 1, "dismissed")!
            .MarkRetryStarted("slack", 1, AssuranceTestData.Now)
            .ShouldBeNull("the last word counts");
        var started = state.ApplyRetryReview("slack", 1, "accepted")!.MarkRetryStarted("slack", 1, AssuranceTestData.Now)!;
        started.MarkRetryStarted("slack", 1, AssuranceTestData.Now).ShouldBeNull("it began");
        AssuranceTestData.CreateRetryPlan(AssuranceTestData.Now.AddMinutes(1), started).RetryDecisions.ShouldBeEmpty("it is under way");
        var failedAgain = started.ApplyDelivery(AssuranceTestData.CreateDelivery(AssuranceTestData.Now, ("slack", false)), "r2");
        failedAgain.FindProviderProgress("slack")!.Failures.ShouldBe(2);
        failedAgain.MarkRetryStarted("slack", 2, AssuranceTestData.Now).ShouldBeNull("the second retry was not accepted");
    }

    [Fact]
    public void FailAbandonedRetries_AfterTimeout_CountsRetryAsFailure()
    {
        var started = AssuranceTestData.CreateFailedDelivery("d", "slack", 1, AssuranceTestData.Now).ApplyRetryReview("slack", 1, "accepted")!.MarkRetryStarted("slack", 1, AssuranceTestData.Now)!;
        started.FailAbandonedRetries(AssuranceTestData.Now.AddMinutes(4)).ShouldBe(started);
        started.FailAbandonedRetries(AssuranceTestData.Now.AddMinutes(5)).FindProviderProgress("slack")!.Failures.ShouldBe(2);
        AssuranceTestData.CreateRetryPlan(AssuranceTestData.Now.AddHours(1), started).RetryDecisions.ShouldHaveSingleItem().RetryCount.ShouldBe(2);
    }
}
