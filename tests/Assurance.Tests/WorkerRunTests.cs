namespace Cavra.Actors.Assurance;

public sealed class WorkerRunTests
{
    private static readonly DateTimeOffset Old = Given.Now.AddDays(-1);

    [Theory]
    [InlineData(60, "12:00", "12:00")]
    [InlineData(60, "12:59", "12:00")]
    [InlineData(30, "12:31", "12:30")]
    [InlineData(45, "12:10", "12:00")]
    [InlineData(45, "12:46", "12:45")]
    [InlineData(1440, "23:59", "00:00")]
    public void Window_IsFlooredFromMidnight(int interval, string now, string start)
    {
        var day = new DateTimeOffset(2026, 1, 31, 0, 0, 0, TimeSpan.Zero);
        RetryWorkerPlanner.GetWindowStart(interval, day + TimeSpan.Parse(now)).ShouldBe(day + TimeSpan.Parse(start));
    }

    [Fact]
    public void DryRun_SelectsWhatCouldBeTriedAgain_AtMostSoMany()
    {
        var deliveries = Enumerable.Range(1, 7).Select(n => Given.Failed($"d{n}", "slack", 1, Old)).ToArray();
        var run = RetryWorkerPlanner.PlanRun(Given.Command(most: 5), Given.Plan(Given.Now, deliveries), [.. deliveries], Given.Now);
        (run.Summary.RetryableCount, run.Summary.SelectedRetryCount, run.Summary.ApprovalPendingCount, run.Status).ShouldBe((7, 5, 0, "completed"));
        run.FollowUpActions.ShouldAllBe(a => a.ApprovalState == "not_required");
    }

    [Fact]
    public void LiveRun_SelectsOnlyWhatWasAccepted()
    {
        var accepted = Given.Failed("d1", "slack", 1, Old).ApplyRetryReview("slack", 1, "accepted", new("ack-7", "rita"))!;
        var resolved = Given.Failed("d2", "slack", 1, Old).ApplyRetryReview("slack", 1, "resolved")!;
        AuditDeliveryState[] deliveries =
        [
            accepted,
            resolved,
            Given.Failed("d3", "slack", 1, Old),
            Given.Failed("d4", "slack", 1, Old).ApplyRetryReview("slack", 1, "deferred")!,
        ];
        var run = RetryWorkerPlanner.PlanRun(Given.Command(dry: false), Given.Plan(Given.Now, deliveries), [.. deliveries], Given.Now);
        run.SelectedRetries.Select(d => d.DeliveryId).ShouldBe(["d1", "d2"]);
        run.FollowUpActions.Select(a => a.ApprovalState).ShouldBe(["accepted", "accepted", "pending", "pending"]);
        run.Summary.ApprovalPendingCount.ShouldBe(2);
        (run.FollowUpActions[0].AcknowledgementId, run.FollowUpActions[0].AcknowledgedBy).ShouldBe(("ack-7", "rita"));
    }

    [Fact]
    public void RunsOfOneWindow_AreTheSame_AsLongAsModeAndDecisionsAre()
    {
        var failed = Given.Failed("d1", "slack", 1, Old);
        var accepted = failed.ApplyRetryReview("slack", 1, "accepted")!;
        string Id(RunAuditWorker command, AuditDeliveryState delivery, int minutes = 0)
        {
            var now = Given.Now.AddMinutes(minutes);
            return RetryWorkerPlanner.PlanRun(command, Given.Plan(now, delivery), [delivery], now).RunId;
        }

        var dry = Id(Given.Command(), failed);
        var live = Id(Given.Command(dry: false), accepted);
        Id(Given.Command(), failed, 59).ShouldBe(dry);
        Id(Given.Command(), failed, 60).ShouldNotBe(dry);
        Id(Given.Command(interval: 30), failed).ShouldNotBe(dry);
        Id(Given.Command(enabled: false), failed).ShouldNotBe(dry);
        live.ShouldNotBe(dry);
        Id(Given.Command(dry: false), failed).ShouldNotBe(live);

        // A live run keeps its ID after its retries finish, whether they succeed or fail.
        var begun = accepted.MarkRetryStarted("slack", 1, Given.Now)!;
        Id(Given.Command(dry: false), begun.ApplyDelivery(Given.Delivery(Given.Now, ("slack", true)), "r"), 5).ShouldBe(live);
        Id(Given.Command(dry: false), begun.ApplyDelivery(Given.Delivery(Given.Now, ("slack", false)), "r"), 5).ShouldBe(live);
    }

    [Fact]
    public void AfterAFailedRun_TheNextIsAnother_AndItsRepeatIsNot()
    {
        WorkerRun After(WorkerRun? last) => RetryWorkerPlanner.PlanRun(Given.Command(), Given.Plan(Given.Now), [], Given.Now, last);
        var failed = After(null) with { Status = "failed" };

        var next = After(failed);

        next.RunId.ShouldNotBe(failed.RunId);
        After(next).RunId.ShouldBe(next.RunId);
    }

    [Fact]
    public void DisabledSchedule_SelectsNothing()
    {
        var run = Given.Run(Given.Now, enabled: false, Given.Failed("d1", "slack", 1, Old));
        (run.Status, run.Summary.SelectedRetryCount, run.Schedule.Enabled).ShouldBe(("skipped", 0, false));
    }
}
