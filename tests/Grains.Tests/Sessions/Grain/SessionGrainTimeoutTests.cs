using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;
using static Cavra.Actors.Grains.Sessions.SessionTestHost;

namespace Cavra.Actors.Grains.Sessions;

public class SessionGrainTimeoutTests
{
    [Fact]
    public async Task B01_Assignment_NoAckInFiveSeconds_IsRetriedAfterBackoff()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1));
        var first = await host.StandIns.WaitForNextFrameAsync<AssignFrame>();

        host.Time.Advance(TimeSpan.FromSeconds(5));
        await host.Journal.WaitForEventTypeAsync(TestSessionId, EventTypes.SessionAssignmentFailed);
        await host.Session.ExplainWaitAsync();
        (await host.ReportFramesAsync(CreateAckFrame(first))).ShouldHaveSingleItem().Code.ShouldBe("stale_assignment");
        host.Time.Advance(TimeSpan.FromSeconds(5));

        (await host.StandIns.WaitForNextFrameAsync<AssignFrame>()).Attempt.ShouldBe(2);
    }

    [Fact]
    public async Task Assignment_AckedWithPreflightPending_IgnoresAckDeadline()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1));
        var assign = await host.StandIns.WaitForNextFrameAsync<AssignFrame>();
        await host.ReportFramesAsync(CreateAckFrame(assign));

        host.Time.Advance(TimeSpan.FromSeconds(30));
        await host.Session.ExplainWaitAsync();
        (await host.ReportFramesAsync(CreatePreflightFrame(assign))).ShouldHaveSingleItem().Accepted.ShouldBeTrue();

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Executing);
    }

    [Fact]
    public async Task B04_Assignment_RestartPastAckDeadline_GetsFullGracePeriod()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1));
        await host.StandIns.WaitForNextFrameAsync<AssignFrame>();
        host.Time.Advance(TimeSpan.FromSeconds(4));
        // Let the timer's turn finish. Otherwise the old activation can outlive the restart and see the deadline pass.
        await host.Session.ExplainWaitAsync();
        await host.RestartAsync();
        host.Time.Advance(TimeSpan.FromSeconds(4));

        await host.Session.RequestReconcileAsync();
        var resent = await host.StandIns.WaitForNextFrameAsync<AssignFrame>();
        host.Time.Advance(TimeSpan.FromSeconds(10));
        await host.Session.ExplainWaitAsync();

        // The timer's turn may commit first. Resend frames that were not accepted, as a real worker does.
        var receipts = await host.ReportFramesAsync(CreateAckFrame(resent), CreatePreflightFrame(resent));
        if (receipts.All(r => r.Code == "unavailable")) receipts = await host.ReportFramesAsync(CreateAckFrame(resent), CreatePreflightFrame(resent));
        receipts.ShouldAllBe(r => r.Accepted);
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Executing);
    }

    [Fact]
    public async Task Restart_StepRunning_ResendsCommandAndAcceptsResult()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));
        await host.ReportFramesAsync(CreateStartedFrame(command));
        await host.RestartAsync();

        await host.Session.RequestReconcileAsync();

        var resent = await host.StandIns.WaitForNextFrameAsync<CommandFrame>();
        resent.IdempotencyKey.ShouldBe(command.IdempotencyKey);
        (await host.ReportFramesAsync(CreateResultFrame(resent))).ShouldHaveSingleItem().Accepted.ShouldBeTrue();
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Completed);
    }

    /// <summary>The worker is at its concurrency limit. A step that is still queued on the worker is not treated as lost.</summary>
    [Fact]
    public async Task StepDeadline_StepQueuedOnWorker_KeepsWaitingAndExplainsWhy()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));
        host.StandIns.IsCommandQueued = true;
        for (var minute = 0; minute < 10; minute++)
        {
            // Let each timer tick finish, so that the time does not change while the grain sets its next timer.
            host.Time.Advance(TimeSpan.FromMinutes(1));
            await host.Session.ExplainWaitAsync();
        }

        var explanation = (await host.Session.ExplainWaitAsync())!;
        explanation.Workers.ShouldHaveSingleItem().Rule.ShouldBe("full");
        explanation.WaitingFor.ShouldMention("slot ... step 1 ... worker-a");

        // The step starts, but the next heartbeat arrives before the frame that reports the start.
        host.StandIns.IsCommandQueued = false;
        host.Time.Advance(TimeSpan.FromSeconds(20));
        (await host.Session.ExplainWaitAsync())!.WaitingFor.ShouldBe("step 1 on worker worker-a");

        (await host.ReportFramesAsync(CreateStartedFrame(command), CreateResultFrame(command))).ShouldAllBe(r => r.Accepted);
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Completed);
    }

    [Theory]
    [InlineData(false, false, 0)]
    [InlineData(null, false, 2)] // No recent heartbeat at first, then one more grace period after a heartbeat arrives.
    [InlineData(null, null, 2)]
    [InlineData(true, null, 3)]
    public async Task StepDeadline_NeverStartedAndNotQueued_PausesAfterGracePeriods(bool? queuedAtFirst, bool? queuedLater, int gracePeriods)
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));
        host.StandIns.IsCommandQueued = queuedAtFirst;
        host.Time.Advance(TimeSpan.FromSeconds(command.TimeoutS + 30));
        await host.Session.ExplainWaitAsync();
        host.StandIns.IsCommandQueued = queuedLater;

        for (var grace = 0; grace < gracePeriods; grace++)
        {
            (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Executing);
            host.Time.Advance(TimeSpan.FromSeconds(20));
            await host.Session.ExplainWaitAsync();
        }

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Paused);
    }

    /// <summary>Workers are not trusted, so a worker's report alone cannot hold a session indefinitely.</summary>
    [Fact]
    public async Task StepDeadline_QueuedOnWorkerIndefinitely_PausesAfterOneDay()
    {
        await using var host = await StartAsync();
        await host.RunToFirstCommandAsync(Steps(1));
        host.StandIns.IsCommandQueued = true;
        var end = host.Time.GetUtcNow() + TimeSpan.FromHours(24);
        // Grain calls time out after 30 s. Advancing further during a call would look like an unresponsive worker.
        while (host.Time.GetUtcNow() < end - TimeSpan.FromSeconds(20))
        {
            host.Time.Advance(TimeSpan.FromSeconds(20));
            await host.Session.ExplainWaitAsync();
        }

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Executing);

        host.Time.Advance(TimeSpan.FromSeconds(40));
        await host.Session.ExplainWaitAsync();

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Paused);
    }

    /// <summary>A busy server finishes thousands of sessions per minute, and each would otherwise stay in memory for 15 minutes.</summary>
    [Fact]
    public async Task Deactivation_FinishedSession_UnloadsWithinMinutesAndReloadsOnRead()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1));
        (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).Refusal.ShouldBeNull();
        var active = host.Host.ActivationCount;

        await AdvanceMinutesAsync(host, 4);

        await new Poller(TimeSpan.FromSeconds(30), TimeSpan.Zero).UntilAsync(() => host.Host.ActivationCount < active);
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Cancelled);
        host.Journal.LoadCount.ShouldBe(1);
    }

    [Fact]
    public async Task Deactivation_WaitingForApproval_StaysInMemory()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1).WithGatesAt(1));
        var assign = await host.StandIns.WaitForNextFrameAsync<AssignFrame>();
        await host.ReportFramesAsync(CreateAckFrame(assign), CreatePreflightFrame(assign));
        host.Time.Advance(TimeSpan.FromSeconds(2));
        await host.Session.ExplainWaitAsync();
        host.Reminders.Count.ShouldBe(1, "from now on the timer has nothing to do");

        await AdvanceMinutesAsync(host, 4);

        (await host.Session.GetViewAsync()).ShouldNotBeNull();
        host.Journal.LoadCount.ShouldBe(0);
    }

    [Fact]
    public async Task Reminder_WaitOverTwoSeconds_IsRegisteredUntilSessionEnds()
    {
        await using var host = await StartAsync();
        host.StandIns.OfferedWorker = null;
        await host.SubmitNewSessionAsync(Steps(1));
        await host.Session.ExplainWaitAsync();
        host.Reminders.Count.ShouldBe(0);

        host.Time.Advance(TimeSpan.FromSeconds(2));
        await host.Session.ExplainWaitAsync();
        host.Reminders.Count.ShouldBe(1);
        await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator });
        host.Time.Advance(TimeSpan.FromSeconds(1));
        await host.Session.ExplainWaitAsync();

        host.Reminders.Count.ShouldBe(0);
    }

    [Fact]
    public async Task QueueTimeout_NoWorker_FailsSession()
    {
        await using var host = await StartAsync();
        host.StandIns.OfferedWorker = null;
        await host.SubmitNewSessionAsync(Steps(1));
        host.Time.Advance(TimeSpan.FromSeconds(2));
        await host.Session.ExplainWaitAsync();

        host.Time.Advance(TimeSpan.FromMinutes(30));

        await host.Journal.WaitForEventTypeAsync(TestSessionId, EventTypes.SessionFailed);
        (await host.Session.ExplainWaitAsync())!.State.ShouldBe(SessionState.Failed);
    }

    [Fact]
    public async Task RequestReconcile_WorkerNowAvailable_AssignsSession()
    {
        await using var host = await StartAsync();
        host.StandIns.OfferedWorker = null;
        await host.SubmitNewSessionAsync(Steps(1));
        host.StandIns.OfferedWorker = WorkerA;

        await host.Session.RequestReconcileAsync();

        (await host.StandIns.WaitForNextFrameAsync<AssignFrame>()).Attempt.ShouldBe(1);
    }

    [Fact]
    public async Task QueuedSession_NeverNudged_RequestsWorkerAgainWithinMinute()
    {
        await using var host = await StartAsync();
        host.StandIns.OfferedWorker = null;
        await host.SubmitNewSessionAsync(Steps(1));
        host.StandIns.OfferedWorker = WorkerA;

        for (var second = 0; second < 60; second += 2)
        {
            host.Time.Advance(TimeSpan.FromSeconds(2));
            await host.Session.ExplainWaitAsync();
        }

        (await host.StandIns.WaitForNextFrameAsync<AssignFrame>()).Attempt.ShouldBe(1);
    }

    [Fact]
    public async Task WorkerConnectionChanged_ChannelReopened_SendsPendingFrame()
    {
        await using var host = await StartAsync();
        host.StandIns.IsChannelOpen = false;
        await host.SubmitNewSessionAsync(Steps(1));
        host.StandIns.IsChannelOpen = true;

        await host.Session.OnWorkerReconnectedAsync(WorkerA, Cavra.Actors.Identity.AssignmentId.ForSession(TestSessionId, 1), release: null);

        (await host.StandIns.WaitForNextFrameAsync<AssignFrame>()).AssignmentId.Value.ShouldBe("asg-7-1");
    }

    [Fact]
    public async Task WorkerConnectionChanged_LostMidStep_PausesAndCancelsAssignment()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));

        await host.Session.OnWorkerLostAsync(WorkerA, command.AssignmentId, isSilent: false);
        await host.Journal.WaitForEventTypeAsync(TestSessionId, EventTypes.SessionPaused);

        (await host.StandIns.WaitForNextFrameAsync<CancelFrame>()).AssignmentId.ShouldBe(command.AssignmentId);
        host.Journal.Commits[^1].Outbox.ShouldContain(o => o.EventType == "worker.lost");
        (await host.ReportFramesAsync(CreateResultFrame(command))).ShouldHaveSingleItem().Code.ShouldBe("stale_assignment");
        (await host.Session.GetViewAsync())!.Steps[0].Outcome.ShouldBe(StepOutcome.Succeeded);
    }

    // Lets each tick finish without calling the session, which would keep it in memory.
    private static async Task AdvanceMinutesAsync(SessionTestHost host, int minutes)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        await host.Host.WaitUntilIdleAsync(timeout.Token);
        for (var n = 0; n < minutes; n++)
        {
            host.Time.Advance(TimeSpan.FromMinutes(1));
            await host.Host.WaitUntilIdleAsync(timeout.Token);
        }
    }
}
