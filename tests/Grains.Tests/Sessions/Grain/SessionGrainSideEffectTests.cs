using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;
using static Cavra.Actors.Grains.Sessions.SessionTestHost;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Regression tests for side effects that the simulator found missing or endlessly repeated (docs/internals/simulation.md).</summary>
public class SessionGrainSideEffectTests
{
    private static readonly Actor Approver = new() { Subject = "anna", Tenant = Demo, Roles = ["approver"] };

    [Fact]
    public async Task DecideStep_EarlierApprovalMissed_SendsCommandImmediately()
    {
        await using var host = await StartAsync();
        await RunToApprovalGateAsync(host, Steps(1).WithGatesAt(1));
        ApproveWithoutNotifying(host);

        var late = await host.Session.ExecuteCommandAsync(new DecideStep { Actor = Approver, StepNumber = 1, Approved = true });

        late.Refusal!.Code.ShouldBe("already_decided");
        (await host.StandIns.WaitForNextFrameAsync<CommandFrame>()).StepNumber.ShouldBe(1);
    }

    [Fact]
    public async Task WorkerSlot_WaitingForApproval_IsMarkedWaitingUntilApproved()
    {
        await using var host = await StartAsync();
        await RunToApprovalGateAsync(host, Steps(1).WithGatesAt(1));
        await host.StandIns.WaitForCallAsync("waits asg-7-1");

        await host.Session.ExecuteCommandAsync(new DecideStep { Actor = Approver, StepNumber = 1, Approved = true });

        await host.StandIns.WaitForCallAsync("goes on asg-7-1");
    }

    [Theory]
    [InlineData("key-1", "body-1", null)]
    [InlineData("key-2", "body-1", "already_decided")]
    [InlineData("key-1", "body-2", "already_decided")]
    public async Task F01_DecideStep_VoteCountedButCommitFailed_OnlySameRequestSucceeds(string key, string body, string? refusal)
    {
        await using var host = await StartAsync();
        await RunToApprovalGateAsync(host, Steps(1).WithGatesAt(1));
        var vote = new DecideStep { Actor = Approver, StepNumber = 1, Approved = true, Idempotency = new("key-1", "body-1", "POST /approve") };
        host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.Before);
        (await host.Session.ExecuteCommandAsync(vote)).Refusal!.Code.ShouldBe("unavailable");

        var retry = await host.Session.ExecuteCommandAsync(vote with { Idempotency = new(key, body, "POST /approve") });

        (retry.Refusal?.Code).ShouldBe(refusal);
        (await host.StandIns.WaitForNextFrameAsync<CommandFrame>()).StepNumber.ShouldBe(1);
    }

    [Fact]
    public async Task DecideStep_MissedApprovalCompletesSession_ReleasesSlot()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1).WithSharedGate(2, 1));
        await host.ReportFramesAsync(CreateResultFrame(command));
        ApproveWithoutNotifying(host);

        await host.Session.ExecuteCommandAsync(new DecideStep { Actor = Approver, StepNumber = 1, Approved = true });

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Completed);
        await host.StandIns.WaitForCallAsync("release asg-7-1");
    }

    [Fact]
    public async Task B08_RequestReconcile_ConflictingWriterGone_StillAssignsWorker()
    {
        await using var host = await StartAsync();
        host.StandIns.OfferedWorker = null;
        await host.SubmitNewSessionAsync(Steps(1));
        host.StandIns.OfferedWorker = WorkerA;
        host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.Conflict);

        await host.Session.RequestReconcileAsync();

        (await host.StandIns.WaitForNextFrameAsync<AssignFrame>()).Attempt.ShouldBe(1);
    }

    [Fact]
    public async Task B08_OnDeadlineMissed_OtherActivationWrote_ReloadsOnce()
    {
        await using var host = await StartAsync();
        await host.RunToFirstCommandAsync(Steps(1));
        await using var other = await StartAsync(journal: host.Journal);
        await other.Session.ExecuteCommandAsync(new PauseSession("x") { Actor = Operator });
        var loads = host.Journal.LoadCount;

        await host.Session.OnDeadlineMissedAsync();
        await host.Session.GetViewAsync();
        await host.Session.OnDeadlineMissedAsync();

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Executing);
        host.Journal.LoadCount.ShouldBe(loads + 1);
    }

    [Fact]
    public async Task B01_PreflightDeadline_SweepsAndRepeatedAcks_IsNotExtended()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1));
        var assign = await host.StandIns.WaitForNextFrameAsync<AssignFrame>();

        for (var seconds = 0; seconds < 120; seconds += 30)
        {
            await host.ReportFramesAsync(CreateAckFrame(assign));
            host.Time.Advance(TimeSpan.FromSeconds(30));
            await host.Session.OnDeadlineMissedAsync();
        }

        (await host.Session.GetViewAsync())!.AssignmentRetryCount.ShouldBeGreaterThan(0);
    }

    [Fact]
    public async Task Cancel_CommitResponseLost_StillWithdrawsDispatchRequest()
    {
        await using var host = await StartAsync();
        host.StandIns.OfferedWorker = null;
        await host.SubmitNewSessionAsync(Steps(1));
        host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.After);
        (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).Refusal!.Code.ShouldBe("unavailable");

        await host.Session.RequestReconcileAsync();

        await host.StandIns.WaitForCallAsync("withdraw 7");
    }

    [Fact]
    public async Task ReconcileWorkerSlot_RequestStillPending_KeepsSlot()
    {
        await using var host = await StartAsync();
        host.StandIns.OfferedWorker = null;
        await host.SubmitNewSessionAsync(Steps(1));
        var assignment = AssignmentId.ForSession(TestSessionId, 1);

        await host.Session.OnWorkerReconnectedAsync(WorkerA, assignment, release: null);
        await host.Session.ReconcileWorkerSlotAsync(WorkerA, assignment);

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Queued);
        host.StandIns.Calls.ShouldNotContain($"release {assignment}");
    }

    [Fact]
    public async Task F01_GetView_CrashBeforeFinalSideEffects_RunsThem()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1));
        await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator });
        await using var next = await StartAsync(journal: host.Journal);

        (await next.Session.GetViewAsync())!.State.ShouldBe(SessionState.Cancelled);
        next.Time.Advance(TimeSpan.FromSeconds(1));

        await next.StandIns.WaitForCallAsync("withdraw 7");
    }

    [Fact]
    public async Task B05_ReconcileWorkerSlot_CurrentAssignment_ConfirmsIt()
    {
        await using var host = await StartAsync();
        await host.RunToFirstCommandAsync(Steps(1));

        await host.Session.ReconcileWorkerSlotAsync(WorkerA, AssignmentId.ForSession(TestSessionId, 1));

        await host.StandIns.WaitForCallAsync("keep asg-7-1");
    }

    [Fact]
    public async Task B08_ReconcileWorkerSlot_EndedByOtherActivation_ReleasesSlot()
    {
        await using var host = await StartAsync();
        await host.RunToFirstCommandAsync(Steps(1));
        await using var other = await StartAsync(journal: host.Journal);
        await other.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator });

        await host.Session.ReconcileWorkerSlotAsync(WorkerA, AssignmentId.ForSession(TestSessionId, 1));

        await host.StandIns.WaitForCallAsync("release asg-7-1");
    }

    [Fact]
    public async Task ReconcileWorkerSlot_UnknownSession_ReleasesSlot()
    {
        await using var host = await StartAsync();

        await host.Session.ReconcileWorkerSlotAsync(WorkerA, AssignmentId.ForSession(TestSessionId, 1));

        await host.StandIns.WaitForCallAsync("release asg-7-1");
    }

    [Fact]
    public async Task B08_Resume_PausedByOtherActivation_Succeeds()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(2));
        await using var other = await StartAsync(journal: host.Journal);
        await other.Session.ExecuteCommandAsync(new PauseSession("x") { Actor = Operator });
        await other.ReportFramesAsync(CreateResultFrame(command));
        (await other.Session.GetViewAsync())!.State.ShouldBe(SessionState.Paused);
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Executing);

        var resumed = await host.Session.ExecuteCommandAsync(new GiveDirective(DirectiveKind.Resume, "x") { Actor = Operator });

        resumed.Refusal.ShouldBeNull();
        (await host.StandIns.WaitForNextFrameAsync<CommandFrame>()).StepNumber.ShouldBe(2);
    }

    [Fact]
    public async Task B08_ReportFrames_ReassignedByOtherActivation_AcceptsAck()
    {
        await using var host = await StartAsync();
        await host.RunToFirstCommandAsync(Steps(1));
        await using var other = await StartAsync(journal: host.Journal);
        await other.Session.OnWorkerLostAsync(WorkerA, AssignmentId.ForSession(TestSessionId, 1), isSilent: false);
        await other.Session.ExecuteCommandAsync(new GiveDirective(DirectiveKind.Retry, "x") { Actor = Operator });
        var assign = await other.StandIns.WaitForNextFrameAsync<AssignFrame>();
        assign.Attempt.ShouldBe(2);

        (await host.ReportFramesAsync(CreateAckFrame(assign)))[0].Code.ShouldBeNull();
    }

    [Fact]
    public async Task B08_WorkerReconnect_EndedByOtherActivation_ResendsNoCommand()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));
        await using var other = await StartAsync(journal: host.Journal);
        await other.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator });
        var commandCount = host.StandIns.SentFrames.Count(f => f is CommandFrame);

        await host.Session.OnWorkerReconnectedAsync(WorkerA, command.AssignmentId, release: null);
        await host.StandIns.WaitForCallAsync("release asg-7-1");

        host.StandIns.SentFrames.Count(f => f is CommandFrame).ShouldBe(commandCount);
    }

    [Fact]
    public async Task Create_CommitResponseLost_KeepsSlot()
    {
        await using var host = await StartAsync();
        host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.After);
        (await host.SubmitNewSessionAsync(Steps(1))).Refusal!.Code.ShouldBe("unavailable");

        await host.Session.RequestReconcileAsync();

        await host.StandIns.WaitForNextFrameAsync<AssignFrame>();
        host.StandIns.Calls.ShouldNotContain("withdraw 7");
    }

    [Fact]
    public async Task Create_NotCommitted_WithdrawsRequestOnReconcile()
    {
        await using var host = await StartAsync();
        host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.Before);
        (await host.SubmitNewSessionAsync(Steps(1))).Refusal!.Code.ShouldBe("unavailable");

        await host.Session.RequestReconcileAsync();

        await host.StandIns.WaitForCallAsync("withdraw 7");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Reminder_TableDownForOneMinute_RetriesAboutOncePerSecond(bool ended)
    {
        var time = new ManualTimeProvider(T0);
        var executor = new SeededTurnExecutor(1, time);
        var host = executor.RunToCompletion(() => StartAsync(time, executor));
        executor.RunToCompletion(async () =>
        {
            await RunToApprovalGateAsync(host, Steps(1).WithGatesAt(1));
            if (ended) await Task.Delay(TimeSpan.FromSeconds(5), time);
            host.Reminders.IsDown = true;
            if (ended) await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator });
            await Task.Delay(TimeSpan.FromMinutes(1), time);
            host.Reminders.FailedCallCount.ShouldBeInRange(10, 130);
            host.Reminders.IsDown = false;
            await Task.Delay(TimeSpan.FromSeconds(10), time);
            host.Reminders.Count.ShouldBe(ended ? 0 : 1);
        });
        host.Host.Crash();
    }

    [Fact]
    public void Journal_DownForOneMinute_RetriesAboutOncePerSecond()
    {
        var time = new ManualTimeProvider(T0);
        var executor = new SeededTurnExecutor(1, time);
        var host = executor.RunToCompletion(() => StartAsync(time, executor));
        executor.RunToCompletion(async () =>
        {
            await RunToApprovalGateAsync(host, Steps(1).WithGatesAt(1));
            host.Journal.IsDown = host.Reminders.IsDown = true;
            (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).Refusal!.Code.ShouldBe("unavailable");
            var before = executor.StepCount;
            await Task.Delay(TimeSpan.FromMinutes(1), time);
            (executor.StepCount - before).ShouldBeInRange(50, 2000);
        });
        host.Host.Crash();
    }

    [Fact]
    public void Journal_OverloadedForOneMinuteAfterDeadline_RetriesAboutOncePerSecond()
    {
        const int faultCount = 1000;
        var time = new ManualTimeProvider(T0);
        var executor = new SeededTurnExecutor(1, time);
        var host = executor.RunToCompletion(() => StartAsync(time, executor));
        executor.RunToCompletion(async () =>
        {
            host.StandIns.OfferedWorker = null;
            await host.SubmitNewSessionAsync(Steps(1));
            for (var i = 0; i < faultCount; i++) host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.Overloaded);
            await Task.Delay(new Domain.Sessions.SessionOptions().QueueTimeout + TimeSpan.FromMinutes(1), time);
            (faultCount - host.Journal.Faults.Count).ShouldBeInRange(10, 130);
        });
        host.Host.Crash();
    }

    private static async Task RunToApprovalGateAsync(SessionTestHost host, SessionPlan plan)
    {
        await host.SubmitNewSessionAsync(plan);
        var assign = await host.StandIns.WaitForNextFrameAsync<AssignFrame>();
        await host.ReportFramesAsync(CreateAckFrame(assign), CreatePreflightFrame(assign));
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.WaitingForApproval);
    }

    /// <summary>Approves the tasks without notifying the session, as if both the vote's response and the nudge were lost.</summary>
    private static void ApproveWithoutNotifying(SessionTestHost host)
    {
        foreach (var (id, task) in host.StandIns.Approvals)
        {
            var vote = new ApprovalVote("ben", "approver", true, null, host.Time.GetUtcNow()) { Held = ["approver"] };
            host.StandIns.Approvals[id] = task with { State = ApprovalState.Approved, Votes = [vote], ResolvedAt = host.Time.GetUtcNow() };
        }
    }

    /// <summary>
    /// A resuming session locks its targets before the resume is committed. Reporting them as free in that window let another session lock
    /// them too.
    /// </summary>
    [Fact]
    public async Task IsUsingTargets_ResumeCommitInFlight_ReturnsTrue()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Plan(Step(1), Step(2, s => s with { Targets = ["host:db-1"] })));
        await host.ReportFramesAsync(CreateStartedFrame(command));
        (await host.Session.ExecuteCommandAsync(new PauseSession("wait") { Actor = Operator })).Refusal.ShouldBeNull();
        await host.ReportFramesAsync(CreateResultFrame(command));
        (await host.Session.IsUsingTargetsAsync()).ShouldBeFalse("it is paused and has not acted on them");

        var (arrived, release) = (new TaskCompletionSource(), new TaskCompletionSource());
        host.Journal.AppendBarrier = (arrived, release);
        var resumed = host.Session.ExecuteCommandAsync(new GiveDirective(DirectiveKind.Resume, "go on") { Actor = Operator });
        await arrived.Task.WaitAsync(TimeSpan.FromSeconds(30));
        (await host.Session.IsUsingTargetsAsync()).ShouldBeTrue();

        host.Journal.AppendBarrier = null;
        release.SetResult();
        (await resumed).Refusal.ShouldBeNull();
        (await host.Session.IsUsingTargetsAsync()).ShouldBeTrue();
    }

    /// <summary>If the resume fails, the session stays paused and must not block other sessions.</summary>
    [Fact]
    public async Task IsUsingTargets_ResumeCommitFailed_ReturnsFalse()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Plan(Step(1), Step(2, s => s with { Targets = ["host:db-1"] })));
        await host.ReportFramesAsync(CreateStartedFrame(command));
        await host.Session.ExecuteCommandAsync(new PauseSession("wait") { Actor = Operator });
        await host.ReportFramesAsync(CreateResultFrame(command));

        host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.Overloaded);
        (await host.Session.ExecuteCommandAsync(new GiveDirective(DirectiveKind.Resume, "go on") { Actor = Operator })).Refusal!.Code.ShouldBe("unavailable");
        (await host.Session.IsUsingTargetsAsync()).ShouldBeFalse();
    }
}
