using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;
using static Cavra.Actors.Grains.Sessions.SessionTestHost;

namespace Cavra.Actors.Grains.Sessions;

public class SessionGrainFaultTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task F01_ReportResult_FailsBeforeCommit_AcceptsRetry()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));
        host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.Before);

        (await host.ReportFramesAsync(CreateResultFrame(command))).ShouldHaveSingleItem().Code.ShouldBe("unavailable");
        var retryReceipt = (await host.ReportFramesAsync(CreateResultFrame(command))).ShouldHaveSingleItem();

        retryReceipt.ShouldSatisfyAllConditions(r => r.Accepted.ShouldBeTrue(), r => r.Duplicate.ShouldBeFalse());
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public async Task F01_ReportResult_FailsAfterCommit_TreatsRetryAsDuplicate()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));
        host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.After);

        (await host.ReportFramesAsync(CreateResultFrame(command))).ShouldHaveSingleItem().Code.ShouldBe("unavailable");
        var retryReceipt = (await host.ReportFramesAsync(CreateResultFrame(command))).ShouldHaveSingleItem();

        retryReceipt.ShouldSatisfyAllConditions(r => r.Accepted.ShouldBeTrue(), r => r.Duplicate.ShouldBeTrue());
        await host.StandIns.WaitForCallAsync("release asg-7-1");
        EventChain.FindFirstBreak(Demo, TestSessionId, host.Journal.GetEvents(TestSessionId)).ShouldBeNull();
    }

    [Fact]
    public async Task F01_Create_FailsAfterCommit_StillAssignsSession()
    {
        await using var host = await StartAsync();
        host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.After);

        (await host.SubmitNewSessionAsync(Steps(1))).Refusal!.Code.ShouldBe("unavailable");
        host.Time.Advance(TimeSpan.FromSeconds(1));

        (await host.StandIns.WaitForNextFrameAsync<AssignFrame>()).SessionId.ShouldBe(TestSessionId);
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.AssigningWorker);
    }

    [Fact]
    public async Task B08_ReportResult_WriteConflict_DuplicatesNothing()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(2));
        host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.Conflict);
        var sent = host.StandIns.SentFrames.Count;

        (await host.ReportFramesAsync(CreateResultFrame(command))).ShouldHaveSingleItem().Code.ShouldBe("unavailable");

        host.StandIns.SentFrames.Skip(sent).OfType<CommandFrame>().ShouldNotContain(c => c.StepNumber == 2, "a turn that lost sends nothing new");
        (await host.ReportFramesAsync(CreateResultFrame(command))).ShouldHaveSingleItem().Accepted.ShouldBeTrue();
        host.Journal.GetEvents(TestSessionId).Count(e => e.EventType == EventTypes.StepCompleted).ShouldBe(1);
    }

    [Fact]
    public async Task B08_WaitForCompletion_WriteConflict_DoesNotBlockNextActivation()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));
        var waiting = host.Session.WaitForCompletionAsync(TimeSpan.FromSeconds(25));
        host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.Conflict);
        (await host.ReportFramesAsync(CreateResultFrame(command))).ShouldHaveSingleItem().Code.ShouldBe("unavailable");

        // The clock never advances, so anything that waits for the 25 s timeout hangs here.
        (await host.ReportFramesAsync(CreateResultFrame(command)).WaitAsync(WaitTimeout)).ShouldHaveSingleItem().Accepted.ShouldBeTrue();
        await waiting.WaitAsync(WaitTimeout);
        (await host.Session.WaitForCompletionAsync(TimeSpan.FromSeconds(25)).WaitAsync(WaitTimeout))!.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public async Task F01_WaitForCompletion_FinalCommitResponseLost_ReturnsAfterReload()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));
        var waiting = host.Session.WaitForCompletionAsync(TimeSpan.FromSeconds(25));
        host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.After);
        (await host.ReportFramesAsync(CreateResultFrame(command))).ShouldHaveSingleItem().Code.ShouldBe("unavailable");

        (await host.ReportFramesAsync(CreateResultFrame(command))).ShouldHaveSingleItem().Duplicate.ShouldBeTrue();

        (await waiting.WaitAsync(WaitTimeout))!.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public async Task WaitForCompletion_CompletionOrTimeout_ReturnsCurrentView()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));
        var shortWait = host.Session.WaitForCompletionAsync(TimeSpan.FromSeconds(1));
        var longWait = host.Session.WaitForCompletionAsync(TimeSpan.FromSeconds(25));
        await host.Session.ExplainWaitAsync();

        host.Time.Advance(TimeSpan.FromSeconds(1));
        (await shortWait.WaitAsync(WaitTimeout))!.State.ShouldBe(SessionState.Executing);
        await host.ReportFramesAsync(CreateResultFrame(command));

        (await longWait.WaitAsync(WaitTimeout))!.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public async Task Session_DatabaseDownForTwentySeconds_RefusesCallsThenRecovers()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));
        host.Journal.IsDown = true;

        (await host.ReportFramesAsync(CreateResultFrame(command))).ShouldHaveSingleItem().Code.ShouldBe("unavailable");
        (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).Refusal!.Code.ShouldBe("unavailable");
        for (var second = 0; second < 20; second++)
        {
            host.Time.Advance(TimeSpan.FromSeconds(1));
            await host.Session.ExplainWaitAsync();
        }

        host.Journal.IsDown = false;
        (await host.ReportFramesAsync(CreateResultFrame(command))).ShouldHaveSingleItem().Accepted.ShouldBeTrue();
        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public async Task WorkerLost_DatabaseDown_IsRecordedAfterRecovery()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1));
        host.Journal.IsDown = true;
        await host.Session.OnWorkerLostAsync(WorkerA, command.AssignmentId, isSilent: false);
        await host.Session.ExecuteCommandAsync(new PauseSession("x") { Actor = Operator });
        host.Journal.IsDown = false;

        host.Time.Advance(TimeSpan.FromSeconds(1));
        await host.Journal.WaitForEventTypeAsync(TestSessionId, EventTypes.WorkerLost);

        (await host.Session.GetViewAsync())!.Reason.ShouldBe(SessionReason.WorkerLost);
    }

    [Fact]
    public async Task Activation_DatabaseDown_ReturnsUnavailable()
    {
        await using var host = await StartAsync();
        await host.SubmitNewSessionAsync(Steps(1));
        await host.RestartAsync();
        host.Journal.IsDown = true;

        (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).Refusal!.Code.ShouldBe("unavailable");
        host.Journal.IsDown = false;

        (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).View!.State.ShouldBe(SessionState.Cancelled);
    }

    [Fact]
    public async Task ExecuteCommand_StoreOverloaded_IsRefusedWithoutChange()
    {
        await using var host = await StartAsync();
        await host.RunToFirstCommandAsync(Steps(1));
        host.Journal.Faults.Enqueue(InMemorySessionJournal.AppendFault.Overloaded);

        (await host.Session.ExecuteCommandAsync(new CancelSession("x") { Actor = Operator })).Refusal!.Code.ShouldBe("unavailable");

        (await host.Session.GetViewAsync())!.State.ShouldBe(SessionState.Executing);
    }

    [Fact]
    public async Task C13_Rollback_ApprovalTasksDown_StillRuns()
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(1, WithRollback));
        host.StandIns.AreApprovalsDown = true;

        await host.ReportFramesAsync(CreateResultFrame(command) with { Status = StepOutcome.Failed, ExitCode = 1 });

        var rollbackCommand = await host.StandIns.WaitForNextFrameAsync<CommandFrame>();
        rollbackCommand.IsRollback.ShouldBeTrue();
        rollbackCommand.Digest.ShouldBe("back-1");
        host.Journal.GetEvents(TestSessionId)
            .ShouldContain(
                e => e.EventType == EventTypes.PolicyDecided && e.Payload.Contains("\"is_rollback\":true", StringComparison.Ordinal),
                "it passed policy all the same"
            );
    }

    [Fact]
    public async Task C13_Gate_ApprovalTasksDown_RetriesOpeningApproval()
    {
        await using var host = await StartAsync();
        host.StandIns.AreApprovalsDown = true;
        await host.SubmitNewSessionAsync(Steps(1).WithGatesAt(1));
        var assign = await host.StandIns.WaitForNextFrameAsync<AssignFrame>();
        await host.ReportFramesAsync(CreateAckFrame(assign), CreatePreflightFrame(assign));
        host.StandIns.Calls.ShouldNotContain("open appr-7-1");
        host.StandIns.AreApprovalsDown = false;

        host.Time.Advance(TimeSpan.FromSeconds(1));
        await host.Journal.WaitForEventTypeAsync(TestSessionId, EventTypes.ApprovalNotified);

        await host.StandIns.WaitForCallAsync("open appr-7-1");
    }
}
