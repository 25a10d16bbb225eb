using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Grains.Sessions.SessionGiven;
using static Cavra.Actors.Grains.Sessions.SessionHost;

namespace Cavra.Actors.Grains.Sessions;

public class ExecutionSessionClockTests
{
    [Fact]
    public async Task B01_NoAckInFiveSeconds_QueuedAgainAndAssignedAgainAfterTheBackoff()
    {
        await using var host = await StartAsync();
        await host.CreateAsync(Steps(1));
        var first = await host.World.Next<AssignFrame>();

        host.Time.Advance(TimeSpan.FromSeconds(5));
        await host.Journal.UntilType(Number, EventTypes.SessionAssignmentFailed);
        await host.Session.ExplainWaitAsync();
        (await host.TellAsync(Ack(first))).ShouldHaveSingleItem().Code.ShouldBe("stale_assignment");
        host.Time.Advance(TimeSpan.FromSeconds(5));

        (await host.World.Next<AssignFrame>()).Attempt.ShouldBe(2);
    }

    [Fact]
    public async Task AckedButNoPreflight_TheAckDeadlineDoesNotCount()
    {
        await using var host = await StartAsync();
        await host.CreateAsync(Steps(1));
        var assign = await host.World.Next<AssignFrame>();
        await host.TellAsync(Ack(assign));

        host.Time.Advance(TimeSpan.FromSeconds(30));
        await host.Session.ExplainWaitAsync();
        (await host.TellAsync(Preflight(assign))).ShouldHaveSingleItem().Accepted.ShouldBeTrue();

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Executing);
    }

    [Fact]
    public async Task B04_RestartPastTheAckDeadline_TheWorkerGetsAFullGrace()
    {
        await using var host = await StartAsync();
        await host.CreateAsync(Steps(1));
        await host.World.Next<AssignFrame>();
        host.Time.Advance(TimeSpan.FromSeconds(4));
        // Let the timer's turn finish. Otherwise the old activation can outlive the restart and see the deadline pass.
        await host.Session.ExplainWaitAsync();
        await host.RestartAsync();
        host.Time.Advance(TimeSpan.FromSeconds(4));

        await host.Session.RequestReconcileAsync();
        var again = await host.World.Next<AssignFrame>();
        host.Time.Advance(TimeSpan.FromSeconds(10));
        await host.Session.ExplainWaitAsync();

        // The timer's turn may commit first. Resend frames that were not accepted, as a real worker does.
        var receipts = await host.TellAsync(Ack(again), Preflight(again));
        if (receipts.All(r => r.Code == "unavailable")) receipts = await host.TellAsync(Ack(again), Preflight(again));
        receipts.ShouldAllBe(r => r.Accepted);
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Executing);
    }

    [Fact]
    public async Task Restart_WhileAStepRuns_TheCommandIsSentAgainAndTheResultTaken()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1));
        await host.TellAsync(Started(command));
        await host.RestartAsync();

        await host.Session.RequestReconcileAsync();

        var again = await host.World.Next<CommandFrame>();
        again.IdempotencyKey.ShouldBe(command.IdempotencyKey);
        (await host.TellAsync(Result(again))).ShouldHaveSingleItem().Accepted.ShouldBeTrue();
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Completed);
    }

    /// <summary>The worker is at its concurrency limit. A step that is still queued on the worker is not treated as lost.</summary>
    [Fact]
    public async Task StepWaitsForItsTurnPastItsDeadline_IsNotGivenUp_AndWhySaysWhy()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1));
        host.World.LetsWait = true;
        PassMinutes(host, 10);
        var why = (await host.Session.ExplainWaitAsync())!;
        (why.WaitingFor, why.Workers.ShouldHaveSingleItem().Rule).ShouldBe(("a free slot for step 1 on worker worker-a", "full"));

        // The step starts, but the next heartbeat arrives before the frame that reports the start.
        host.World.LetsWait = false;
        host.Time.Advance(TimeSpan.FromSeconds(20));
        (await host.Session.ExplainWaitAsync())!.WaitingFor.ShouldBe("step 1 on worker worker-a");

        (await host.TellAsync(Started(command), Result(command))).ShouldAllBe(r => r.Accepted);
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Completed);
    }

    [Theory]
    [InlineData(false, false, 0)]
    [InlineData(null, false, 2)] // No recent heartbeat at first, then one more grace period after a heartbeat arrives.
    [InlineData(null, null, 2)]
    [InlineData(true, null, 3)]
    public async Task CommandThatNeverBegins_ThoughItsWorkerDoesNotSayThatItWaits_IsLost(bool? heard, bool? then, int graces)
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1));
        host.World.LetsWait = heard;
        host.Time.Advance(TimeSpan.FromSeconds(command.TimeoutS + 30));
        await host.Session.ExplainWaitAsync();
        host.World.LetsWait = then;

        for (var grace = 0; grace < graces; grace++)
        {
            (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Executing);
            host.Time.Advance(TimeSpan.FromSeconds(20));
            await host.Session.ExplainWaitAsync();
        }

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Paused);
    }

    /// <summary>Workers are not trusted, so a worker's report alone cannot hold a session indefinitely.</summary>
    [Fact]
    public async Task WorkerSaysForEverThatAStepWaits_ItIsGivenUpAfterADay()
    {
        await using var host = await StartAsync();
        await host.RunningAsync(Steps(1));
        host.World.LetsWait = true;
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
    public async Task Ended_MakesRoomWithinMinutes_AndIsStillThereForWhoAsks()
    {
        await using var host = await StartAsync();
        await host.CreateAsync(Steps(1));
        (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).Refusal.ShouldBeNull();
        var active = host.Host.ActivationCount;

        PassMinutes(host, 4);

        await new Poller(TimeSpan.FromSeconds(30), TimeSpan.Zero).UntilAsync(() => host.Host.ActivationCount < active);
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Cancelled);
        host.Journal.Loads.ShouldBe(1);
    }

    [Fact]
    public async Task WaitsForAPerson_StaysInMemory()
    {
        await using var host = await StartAsync();
        await host.CreateAsync(Steps(1).GatedAt(1));
        var assign = await host.World.Next<AssignFrame>();
        await host.TellAsync(Ack(assign), Preflight(assign));
        host.Time.Advance(TimeSpan.FromSeconds(2));
        await host.Session.ExplainWaitAsync();
        host.Reminders.Count.ShouldBe(1, "from now on the timer has nothing to do");

        PassMinutes(host, 4);

        (await host.Session.GetViewAsync()).ShouldNotBeNull();
        host.Journal.Loads.ShouldBe(0);
    }

    [Fact]
    public async Task LongWait_GetsAReminderAfterTwoSecondsAndLosesItAtTheEnd()
    {
        await using var host = await StartAsync();
        host.World.Offered = null;
        await host.CreateAsync(Steps(1));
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
    public async Task QueueTimeout_WithoutAnyWorker_FailsAtItsInstant()
    {
        await using var host = await StartAsync();
        host.World.Offered = null;
        await host.CreateAsync(Steps(1));
        host.Time.Advance(TimeSpan.FromSeconds(2));
        await host.Session.ExplainWaitAsync();

        host.Time.Advance(TimeSpan.FromMinutes(30));

        await host.Journal.UntilType(Number, EventTypes.SessionFailed);
        (await host.Session.ExplainWaitAsync())!.State.ShouldBe(SessionState.Failed);
    }

    [Fact]
    public async Task WorkerRoomAgain_NudgeAssigns()
    {
        await using var host = await StartAsync();
        host.World.Offered = null;
        await host.CreateAsync(Steps(1));
        host.World.Offered = WorkerA;

        await host.Session.RequestReconcileAsync();

        (await host.World.Next<AssignFrame>()).Attempt.ShouldBe(1);
    }

    [Fact]
    public async Task DispatcherForgotTheSession_AsksAgainWithinAMinute()
    {
        await using var host = await StartAsync();
        host.World.Offered = null;
        await host.CreateAsync(Steps(1));
        host.World.Offered = WorkerA;

        for (var second = 0; second < 60; second += 2)
        {
            host.Time.Advance(TimeSpan.FromSeconds(2));
            await host.Session.ExplainWaitAsync();
        }

        (await host.World.Next<AssignFrame>()).Attempt.ShouldBe(1);
    }

    [Fact]
    public async Task ChannelClosedThenOpenAgain_TheFrameIsSentThen()
    {
        await using var host = await StartAsync();
        host.World.ChannelOpen = false;
        await host.CreateAsync(Steps(1));
        host.World.ChannelOpen = true;

        await host.Session.OnWorkerConnectionChangedAsync(WorkerA, Cavra.Actors.Identity.AssignmentId.ForSession(Number, 1), lost: false);

        (await host.World.Next<AssignFrame>()).AssignmentId.Value.ShouldBe("asg-7-1");
    }

    [Fact]
    public async Task WorkerLostMidStep_PausesAndTheOldWorkerIsToldToStop()
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(1));

        await host.Session.OnWorkerConnectionChangedAsync(WorkerA, command.AssignmentId, lost: true);
        await host.Journal.UntilType(Number, EventTypes.SessionPaused);

        (await host.World.Next<CancelFrame>()).AssignmentId.ShouldBe(command.AssignmentId);
        host.Journal.Commits[^1].Outbox.ShouldContain(o => o.EventType == "worker.lost");
        (await host.TellAsync(Result(command))).ShouldHaveSingleItem().Code.ShouldBe("stale_assignment");
        (await host.Session.GetViewAsync())!.Steps[0].Outcome.ShouldBe(StepOutcome.Succeeded);
    }

    private static void PassMinutes(SessionHost host, int minutes)
    {
        for (var n = 0; n < minutes; n++) host.Time.Advance(TimeSpan.FromMinutes(1));
    }
}
