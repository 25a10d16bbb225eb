namespace Cavra.Actors.Assurance;

public sealed class RetryWorkerPlannerTests
{
    private static readonly DateTimeOffset Yesterday = AssuranceTestData.Now.AddDays(-1);

    [Theory]
    [InlineData(60, "12:00", "12:00")]
    [InlineData(60, "12:59", "12:00")]
    [InlineData(30, "12:31", "12:30")]
    [InlineData(45, "12:10", "12:00")]
    [InlineData(45, "12:46", "12:45")]
    [InlineData(1440, "23:59", "00:00")]
    public void GetWindowStart_RoundsDownToIntervalFromMidnight(int interval, string now, string start)
    {
        var day = new DateTimeOffset(2026, 1, 31, 0, 0, 0, TimeSpan.Zero);
        RetryWorkerPlanner.GetWindowStart(interval, day + TimeSpan.Parse(now)).ShouldBe(day + TimeSpan.Parse(start));
    }

    [Fact]
    public void PlanRun_DryRun_SelectsRetryableDeliveriesUpToLimit()
    {
        var deliveries = Enumerable.Range(1, 7).Select(n => AssuranceTestData.CreateFailedDelivery($"d{n}", "slack", 1, Yesterday)).ToArray();
        var run = RetryWorkerPlanner.PlanRun(AssuranceTestData.CreateRunCommand(maxRetries: 5),
            AssuranceTestData.CreateRetryPlan(AssuranceTestData.Now, deliveries), [.. deliveries], AssuranceTestData.Now);
        (run.Summary.RetryableCount, run.Summary.SelectedRetryCount, run.Summary.ApprovalPendingCount, run.Status).ShouldBe((7, 5, 0, "completed"));
        run.FollowUpActions.ShouldAllBe(a => a.ApprovalState == "not_required");
    }

    [Fact]
    public void PlanRun_LiveRun_SelectsOnlyAcceptedRetries()
    {
        var accepted = AssuranceTestData.CreateFailedDelivery("d1", "slack", 1, Yesterday).ApplyRetryReview("slack", 1, "accepted", new("ack-7", "rita"))!;
        var resolved = AssuranceTestData.CreateFailedDelivery("d2", "slack", 1, Yesterday).ApplyRetryReview("slack", 1, "resolved")!;
        AuditDeliveryState[] deliveries =
        [
            accepted,
            resolved,
            AssuranceTestData.CreateFailedDelivery("d3", "slack", 1, Yesterday),
            AssuranceTestData.CreateFailedDelivery("d4", "slack", 1, Yesterday).ApplyRetryReview("slack", 1, "deferred")!,
        ];
        var run = RetryWorkerPlanner.PlanRun(AssuranceTestData.CreateRunCommand(dryRun: false),
            AssuranceTestData.CreateRetryPlan(AssuranceTestData.Now, deliveries), [.. deliveries], AssuranceTestData.Now);
        run.SelectedRetries.Select(d => d.DeliveryId).ShouldBe(["d1", "d2"]);
        run.FollowUpActions.Select(a => a.ApprovalState).ShouldBe(["accepted", "accepted", "pending", "pending"]);
        run.Summary.ApprovalPendingCount.ShouldBe(2);
        (run.FollowUpActions[0].AcknowledgementId, run.FollowUpActions[0].AcknowledgedBy).ShouldBe(("ack-7", "rita"));
    }

    [Fact]
    public void PlanRun_SameWindowModeAndDecisions_ReturnsSameRunId()
    {
        var failed = AssuranceTestData.CreateFailedDelivery("d1", "slack", 1, Yesterday);
        var accepted = failed.ApplyRetryReview("slack", 1, "accepted")!;
        string GetRunId(RunAuditWorker command, AuditDeliveryState delivery, int minutes = 0)
        {
            var now = AssuranceTestData.Now.AddMinutes(minutes);
            return RetryWorkerPlanner.PlanRun(command, AssuranceTestData.CreateRetryPlan(now, delivery), [delivery], now).RunId;
        }

        var dryRunId = GetRunId(AssuranceTestData.CreateRunCommand(), failed);
        var liveRunId = GetRunId(AssuranceTestData.CreateRunCommand(dryRun: false), accepted);
        GetRunId(AssuranceTestData.CreateRunCommand(), failed, 59).ShouldBe(dryRunId);
        GetRunId(AssuranceTestData.CreateRunCommand(), failed, 60).ShouldNotBe(dryRunId);
        GetRunId(AssuranceTestData.CreateRunCommand(interval: 30), failed).ShouldNotBe(dryRunId);
        GetRunId(AssuranceTestData.CreateRunCommand(enabled: false), failed).ShouldNotBe(dryRunId);
        liveRunId.ShouldNotBe(dryRunId);
        GetRunId(AssuranceTestData.CreateRunCommand(dryRun: false), failed).ShouldNotBe(liveRunId);

        // A live run keeps its ID after its retries finish, whether they succeed or fail.
        var started = accepted.MarkRetryStarted("slack", 1, AssuranceTestData.Now)!;
        GetRunId(AssuranceTestData.CreateRunCommand(dryRun: false),
            started.ApplyDelivery(AssuranceTestData.CreateDelivery(AssuranceTestData.Now, ("slack", true)), "r"), 5).ShouldBe(liveRunId);
        GetRunId(AssuranceTestData.CreateRunCommand(dryRun: false),
            started.ApplyDelivery(AssuranceTestData.CreateDelivery(AssuranceTestData.Now, ("slack", false)), "r"), 5).ShouldBe(liveRunId);
    }

    [Fact]
    public void PlanRun_AfterFailedRun_ReturnsNewStableRunId()
    {
        WorkerRun PlanRunAfter(WorkerRun? last) =>
            RetryWorkerPlanner.PlanRun(
                AssuranceTestData.CreateRunCommand(), AssuranceTestData.CreateRetryPlan(AssuranceTestData.Now), [], AssuranceTestData.Now, last);
        var failed = PlanRunAfter(null) with { Status = "failed" };

        var next = PlanRunAfter(failed);

        next.RunId.ShouldNotBe(failed.RunId);
        PlanRunAfter(next).RunId.ShouldBe(next.RunId);
    }

    [Fact]
    public void PlanRun_DisabledSchedule_SelectsNothing()
    {
        var run = AssuranceTestData.CreateWorkerRun(AssuranceTestData.Now, enabled: false, AssuranceTestData.CreateFailedDelivery("d1", "slack", 1, Yesterday));
        (run.Status, run.Summary.SelectedRetryCount, run.Schedule.Enabled).ShouldBe(("skipped", 0, false));
    }
}
