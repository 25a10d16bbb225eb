using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;
using static Cavra.Actors.Grains.Sessions.SessionTestHost;

namespace Cavra.Actors.Grains.Sessions;

public class SessionGrainTests
{
    private static readonly Actor Approver = new() { Subject = "anna", Tenant = Demo, Roles = ["approver"] };

    [Fact]
    public async Task ReportFrames_ThreeStepsInBatches_CommitsFiveTimes()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(3));
        for (var step = 1; step <= 3; step++)
        {
            (await host.ReportFramesAsync(CreateStartedFrame(command), CreateOutputFrame(command, 1), CreateResultFrame(command, 1)))
                .ShouldAllBe(r => r.Accepted && !r.Duplicate);
            if (step < 3) command = await host.StandIns.WaitForNextFrameAsync<CommandFrame>();
        }

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Completed);
        host.Journal.Commits.Count.ShouldBe(5);
        host.Reminders.WriteCount.ShouldBe(0);
        EventChain.FindFirstBreak(Demo, TestSessionId, host.Journal.GetEvents(TestSessionId)).ShouldBeNull();
        host.Journal.Commits.ShouldAllBe(c => !c.Audit.IsEmpty || c.Events.All(e => !e.Payload.Contains("\"to\":", StringComparison.Ordinal)), "I8");
        host.Journal.Commits[0].Audit.Select(a => (a.Action, a.Actor, a.Detail)).ShouldBe(
        [
            ("session.create", "olga", "none > queued > assigning_worker"),
            ("session.assigned", "system", "worker worker-a"),
        ]);
    }

    [Fact]
    public async Task ReportResult_LastStep_ReleasesWorker()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));

        await host.ReportFramesAsync(CreateResultFrame(command));

        (await host.StandIns.WaitForNextFrameAsync<CancelFrame>()).StepNumber.ShouldBeNull();
        await host.StandIns.WaitForCallAsync("release asg-7-1");
        host.Journal.Commits[^1].Assignments.ShouldHaveSingleItem().Status.ShouldBe("released");
        host.Journal.Commits[^1].Outbox.ShouldHaveSingleItem().EventType.ShouldBe("session.completed");
    }

    [Fact]
    public async Task A06_ReportResult_RepeatedAfterRestart_IsDuplicate()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));
        await host.ReportFramesAsync(CreateResultFrame(command));
        await host.RestartAsync();

        var receipt = (await host.ReportFramesAsync(CreateResultFrame(command))).ShouldHaveSingleItem();

        receipt.ShouldSatisfyAllConditions(r => r.Accepted.ShouldBeTrue(), r => r.Duplicate.ShouldBeTrue());
    }

    [Fact]
    public async Task A05_Create_TicketBusy_RefusalNamesActiveSession()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1));

        var reply = await host.SubmitNewSessionAsync(Steps(1), number: 8);

        reply.Refusal!.Code.ShouldBe("ticket_busy");
        reply.Refusal.Extra["session_id"].ShouldBe("7");
        await host.StandIns.WaitForCallAsync("withdraw 8");
    }

    [Fact]
    public async Task A02_Create_SameKeyAndBody_IsReplayed_A03_OtherBodyIsRefused()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1), new("k", "body-1", "POST /executions"));

        (await host.SubmitNewSessionAsync(Steps(1), new("k", "body-1", "POST /executions"), "INC-2", 8)).Replayed.ShouldBeTrue();
        (await host.SubmitNewSessionAsync(Steps(1), new("k", "body-2", "POST /executions"), "INC-2", 9)).Refusal!.Code.ShouldBe("idempotency_key_reused");
    }

    [Fact]
    public async Task ExecuteCommand_OtherTenant_ReturnsNotFound()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1));

        var reply = await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator with { Tenant = new("other") } });

        reply.Refusal!.Code.ShouldBe("not_found");
        reply.View.ShouldBeNull();
    }

    [Fact]
    public async Task DecideStep_Approved_SendsCommandWithApprovalToken()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1).WithGatesAt(1));
        var assign = await host.StandIns.WaitForNextFrameAsync<AssignFrame>();
        await host.ReportFramesAsync(CreateAckFrame(assign), CreatePreflightFrame(assign));

        (await host.Session.ExecuteCommandAsync(new DecideStep { Actor = Operator, StepNumber = 1, Approved = true })).Refusal!.Code.ShouldBe("self_approval");
        var reply = await host.Session.ExecuteCommandAsync(new DecideStep { Actor = Approver, StepNumber = 1, Approved = true });

        reply.View!.State.ShouldBe(SessionState.Executing);
        reply.View.Approvals.ShouldHaveSingleItem().Votes.ShouldHaveSingleItem().By.ShouldBe("anna");
        (await host.StandIns.WaitForNextFrameAsync<CommandFrame>()).ApprovalToken.ShouldStartWith("appr-");
        host.Journal.Commits[^1].Audit.ShouldContain(a => a.Action == "session.approve" && a.Actor == "anna");
        (
            await host.Session.ExecuteCommandAsync(
                new DecideStep
                {
                    Actor = Approver,
                    StepNumber = 1,
                    Approved = true,
                }
            )
        ).Refusal!.Extra["decided_by"].ShouldBe("anna");
    }

    [Fact]
    public async Task RequestReconcile_GateDecidedWhileInactive_AppliesDecision()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1).WithGatesAt(1));
        var assign = await host.StandIns.WaitForNextFrameAsync<AssignFrame>();
        await host.ReportFramesAsync(CreateAckFrame(assign), CreatePreflightFrame(assign));
        await host.Host.GetGrain<Cavra.Actors.Approvals.IApprovalTask>("appr-7-1").CastVoteAsync(new(Approver, true, null, null, null, null));
        await host.RestartAsync();

        await host.Session.RequestReconcileAsync();

        await host.Journal.WaitForEventTypeAsync(TestSessionId, EventTypes.PolicyDecided);
        host.Journal.GetEvents(TestSessionId).ShouldContain(e => e.EventType == EventTypes.ApprovalVote);
    }

    [Fact]
    public async Task Pause_GateOpen_VoidsApprovalTask()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1).WithGatesAt(1));
        var assign = await host.StandIns.WaitForNextFrameAsync<AssignFrame>();
        await host.ReportFramesAsync(CreateAckFrame(assign), CreatePreflightFrame(assign));

        (await host.Session.ExecuteCommandAsync(new PauseSession("x") { Actor = Operator })).View!.State.ShouldBe(SessionState.Paused);

        await host.StandIns.WaitForCallAsync("void appr-7-1");
    }

    [Fact]
    public async Task A07_ReportResult_Stale_IsRefusedAndOnlyAudited()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(2));
        var eventCount = host.Journal.GetEvents(TestSessionId).Count;

        var receipt = (await host.ReportFramesAsync(CreateResultFrame(command) with { StepNumber = 2 })).ShouldHaveSingleItem();

        receipt.Code.ShouldBe("stale_assignment");
        host.Journal.GetEvents(TestSessionId).Count.ShouldBe(eventCount);
        host.Journal.AuditEntries.ShouldHaveSingleItem().Action.ShouldBe("agent.result");
    }

    [Fact]
    public async Task ManualRollback_StepRunning_CancelsOnlyTheStep()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1, WithRollback));

        (await host.Session.ExecuteCommandAsync(new RollBackSession(null, "undo") { Actor = Operator })).Refusal.ShouldBeNull();
        (await host.StandIns.WaitForNextFrameAsync<CancelFrame>()).StepNumber.ShouldBe(1);
        await host.ReportFramesAsync(CreateResultFrame(command) with { Status = StepOutcome.Failed, ExitCode = null, Reason = StepReason.Cancelled });

        var rollbackCommand = await host.StandIns.WaitForNextFrameAsync<CommandFrame>();
        rollbackCommand.ShouldSatisfyAllConditions(
            c => c.IsRollback.ShouldBeTrue(),
            c => c.AssignmentId.ShouldBe(command.AssignmentId),
            c => c.Digest.ShouldBe("back-1")
        );
    }

    [Fact]
    public async Task ExplainWait_Queued_ExplainsEachWorker()
    {
        await using var host = await StartAsync();
        host.StandIns.OfferedWorker = null;
        await host.SubmitNewSessionAsync(Steps(1));

        var explanation = await host.Session.ExplainWaitAsync();

        explanation!.WaitingFor.ShouldBe("a matching worker");
        explanation.QueuePosition.ShouldBe(1);
        explanation.Workers.ShouldHaveSingleItem().Rule.ShouldBe("offline");
    }

    [Fact]
    public async Task SessionCalls_UnknownSession_ReturnNotFound()
    {
        await using var host = await StartAsync();

        (await host.Session.GetViewAsync()).ShouldBeNull();
        (await host.Session.ExplainWaitAsync()).ShouldBeNull();
        (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).Refusal!.Code.ShouldBe("not_found");
        (
            await host.ReportFramesAsync(
                new StepStartedFrame
                {
                    SessionId = TestSessionId,
                    AssignmentId = new("asg-7-1"),
                    StepNumber = 1,
                }
            )
        ).ShouldHaveSingleItem().Code.ShouldBe("not_found");
    }
}
