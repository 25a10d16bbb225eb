using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class SessionHazardTests
{
    [Fact]
    public void A06_StepResult_RepeatedAfterCompletion_IsAppliedOnce()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker();
        var result = scenario.CreateResult();

        scenario.ReportFrame(result).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.State.ShouldBe(SessionState.Completed);
        var eventCount = scenario.Events.Count;
        scenario.ReportFrame(result, WorkerA).ShouldBeOfType<SessionDecision.NoOp>().Code.ShouldBe("duplicate");
        scenario.ReportFrame(result, WorkerA).ShouldBeOfType<SessionDecision.NoOp>();

        scenario.Events.Count.ShouldBe(eventCount);
    }

    [Fact]
    public void C02_Approval_WorkerChanges_IsRequestedAgain()
    {
        var scenario = new SessionScenario(Steps(2).WithGatesAt(1)).AssignWorker();
        var first = scenario.Current.OpenApproval!;
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));
        scenario.CastVote(true);
        scenario.State.ShouldBe(SessionState.Queued);
        scenario.AssignWorker(WorkerB);

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.Current.OpenApproval!.Request.Digest.ShouldNotBe(first.Request.Digest);
        scenario.GetLastEvent<ApprovalRequested>().Rules[0].Id.ShouldBe("approval.worker-changed");
        scenario.Events.OfType<PolicyDecided>().ShouldBeEmpty("nothing ran on the old approval");
        scenario.CastVote(true, "bert");
        scenario.Current.Run!.Key.Step.ShouldBe(1);
        ApprovalGateEvaluator.GetCoveringApprovals(scenario.Current, 1, 1).ShouldBe([scenario.Current.Approvals[^1].Id]);
    }

    [Fact]
    public void C02_PhaseApproval_WorkerLostMidPhase_IsRequestedForRemainingSteps()
    {
        var scenario = new SessionScenario(Steps(3).WithSharedGate(1, 1, 2, 3)).AssignWorker().CastVote(true).SucceedStep();
        scenario.Current.Run!.Key.Step.ShouldBe(2);
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));
        scenario.State.ShouldBe(SessionState.Paused);
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "go on") { Actor = Operator });
        scenario.AssignWorker(WorkerB);

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.Current.OpenApproval!.Request.StepNumbers.ShouldBe([2, 3]);
    }

    [Fact]
    public void A07_StepResult_WrongStepOrCancelledSession_IsRefused()
    {
        var scenario = new SessionScenario(Steps(3)).AssignWorker().SucceedStep();

        GetRefusalCode(scenario.ReportFrame(scenario.CreateResult() with { StepNumber = 3 })).ShouldBe("stale_assignment");
        GetRefusalCode(scenario.ReportFrame(scenario.CreateResult() with { Attempt = 2 })).ShouldBe("stale_assignment");
        GetRefusalCode(scenario.ReportFrame(scenario.CreateResult() with { StepNumber = 99 })).ShouldBe("stale_assignment");
        var running = scenario.CreateResult();
        scenario.ExecuteCommand(new CancelSession("stop") { Actor = Operator });
        var eventCount = scenario.Events.Count;
        GetRefusalCode(scenario.ReportFrame(running, WorkerA)).ShouldBe("stale_assignment");

        scenario.Events.Count.ShouldBe(eventCount);
        scenario.State.ShouldBe(SessionState.Cancelled);
    }

    [Fact]
    public void D03_StepResult_FromAnotherWorker_IsRefused()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker();

        GetRefusalCode(scenario.ReportFrame(scenario.CreateResult(), WorkerB)).ShouldBe("stale_assignment");
        scenario.State.ShouldBe(SessionState.Executing);
    }

    [Fact]
    public void B01_Assignment_NoAckInFiveSeconds_RequeuesAndRefusesLateAck()
    {
        var scenario = new SessionScenario(Steps(1)).OfferWorker();
        var lateAck = scenario.CreateAck();

        scenario.AdvanceTime(TimeSpan.FromMilliseconds(4999)).ShouldBeOfType<SessionDecision.NoOp>();
        scenario.AdvanceTime(TimeSpan.FromMilliseconds(1)).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.State.ShouldBe(SessionState.Queued);
        scenario.GetLastEvent<SessionAssignmentFailed>().Reason.ShouldBe(AssignmentFailure.NoAck);
        GetRefusalCode(scenario.ReportFrame(lateAck, WorkerA)).ShouldBe("stale_assignment");
        scenario.Now += TimeSpan.FromSeconds(5);
        scenario.OfferWorker().GetLastEvent<SessionAssigned>().Attempt.ShouldBe(2);
    }

    [Fact]
    public void B02_Assignment_ThreeAttemptsWithBackoffFail_FailsSession()
    {
        var scenario = new SessionScenario(Steps(1));
        foreach (var wait in new[] { 5, 15 })
        {
            scenario.OfferWorker().AdvanceTime(TimeSpan.FromSeconds(5));
            scenario.Current.Placement.NextTryAt.ShouldBe(scenario.Now + TimeSpan.FromSeconds(wait));
            scenario.ApplyInput(new SessionInput.WorkerOffered(WorkerA, TransportChannel.Websocket)).ShouldBeOfType<SessionDecision.NoOp>("it is too early");
            scenario.Now += TimeSpan.FromSeconds(wait);
        }

        scenario.OfferWorker().AdvanceTime(TimeSpan.FromSeconds(5));

        scenario.State.ShouldBe(SessionState.Failed);
        scenario.Current.Reason.ShouldBe(SessionReason.FailedAssignment);
        scenario.Current.AssignmentRetries.ShouldBe(3);
        scenario.Events.OfType<SessionAssigned>().Count().ShouldBe(3);
        scenario.ApplyInput(new SessionInput.WorkerOffered(WorkerA, TransportChannel.Websocket)).ShouldBeOfType<SessionDecision.NoOp>();
    }

    [Fact]
    public void Assignment_LastAttemptFailsPreflight_EndsAsPreflightFailed()
    {
        var scenario = new SessionScenario(Steps(1), options: Options with { AssignmentAttempts = 1 }).OfferWorker();

        scenario.ReportFrame(scenario.CreatePreflight(ok: false));

        scenario.Current.Reason.ShouldBe(SessionReason.PreflightFailed);
        scenario.Current.Detail.ShouldStartWith("assignment_error: pre-flight");
    }

    [Fact]
    public void Assignment_NoWorkerFor30Minutes_FailsWithoutUsingAttempt()
    {
        var scenario = new SessionScenario(Steps(1));

        scenario.AdvanceTime(TimeSpan.FromMinutes(30));

        scenario.Current.Reason.ShouldBe(SessionReason.FailedAssignment);
        scenario.Current.AssignmentRetries.ShouldBe(0);
    }

    [Fact]
    public void Assignment_AckedWithoutPreflight_TimesOutAfterSixtySeconds()
    {
        var scenario = new SessionScenario(Steps(1)).OfferWorker();
        var ackedAt = scenario.Now;

        scenario.AdvanceTime(TimeSpan.FromSeconds(30), ackedAt).ShouldBeOfType<SessionDecision.NoOp>();
        scenario.AdvanceTime(TimeSpan.FromSeconds(30), ackedAt).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.GetLastEvent<SessionAssignmentFailed>().Reason.ShouldBe(AssignmentFailure.AssignmentError);
    }

    [Fact]
    public void B05_LateResult_OldFence_OnlyResolvesUnknownOutcome()
    {
        var scenario = new SessionScenario(Steps(2)).AssignWorker();
        var lateResult = scenario.CreateResult();
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));

        scenario.ReportFrame(lateResult, WorkerA).ShouldBeOfType<SessionDecision.LateResultRecorded>();

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Steps[0].Outcome.ShouldBe(StepOutcome.Succeeded);
        scenario.Current.Steps[0].State.ShouldBe(StepState.Failed);
        scenario.ReportFrame(lateResult, WorkerA).ShouldBeOfType<SessionDecision.NoOp>("it was taken once");
    }

    [Fact]
    public void B05_LateResult_SessionReassigned_IsRefused()
    {
        var scenario = new SessionScenario(Steps(2)).AssignWorker();
        var lateResult = scenario.CreateResult();
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "confirmed") { Actor = Operator });
        scenario.AssignWorker(WorkerB);
        var eventCount = scenario.Events.Count;

        GetRefusalCode(scenario.ReportFrame(lateResult, WorkerA)).ShouldBe("stale_assignment");

        scenario.Events.Count.ShouldBe(eventCount);
    }

    [Fact]
    public void StepOutput_SequenceGap_IsRefusedWithLastAckedSequence()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker();
        scenario.ReportFrame(scenario.CreateOutput(1)).AckedStreamSeq.ShouldBe(1);

        var gap = scenario.ReportFrame(scenario.CreateOutput(3));
        GetRefusalCode(gap).ShouldBe("out_of_order");
        gap.AckedStreamSeq.ShouldBe(1);
        scenario.ReportFrame(scenario.CreateOutput(1)).ShouldBeOfType<SessionDecision.NoOp>().AckedStreamSeq.ShouldBe(1);
        GetRefusalCode(scenario.ReportFrame(scenario.CreateResult() with { LastStreamSeq = 2 })).ShouldBe("out_of_order");
        scenario.ReportFrame(scenario.CreateOutput(2)).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.ReportFrame(scenario.CreateResult()).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.Current.Steps[0].OutputBytes.ShouldBe(4);
    }

    [Fact]
    public void StepResult_InlineOutput_IsStoredInChunks()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker();

        scenario.ReportFrame(scenario.CreateResult() with { Stdout = new string('a', 70_000), Stderr = "oops" });

        scenario.Events.OfType<StepOutput>()
            .Select(e => (e.StreamSeq, e.ChunkType, e.Data.Length))
            .ShouldBe([(1, "stdout", 32768), (2, "stdout", 32768), (3, "stdout", 4464), (4, "stderr", 4)]);
        scenario.Current.Steps[0].OutputBytes.ShouldBe(70_004);
    }

    [Fact]
    public void A08_Cancel_RacesStepResult_FirstOneWins()
    {
        var cancelled = new SessionScenario(Steps(1)).AssignWorker();
        var result = cancelled.CreateResult();
        cancelled.ExecuteCommand(new CancelSession("stop") { Actor = Operator });
        cancelled.ReportFrame(result, WorkerA);
        cancelled.Events[^1].ShouldBeOfType<SessionCancelled>();

        var completed = new SessionScenario(Steps(1)).AssignWorker().SucceedStep();
        GetRefusalCode(completed.ExecuteCommand(new CancelSession("stop") { Actor = Operator })).ShouldBe("already_ended");
        completed.Events[^1].ShouldBeOfType<SessionCompleted>();
    }

    [Fact]
    public void Pause_StepRunning_TakesEffectAfterStep()
    {
        var scenario = new SessionScenario(Steps(2)).AssignWorker();
        scenario.ExecuteCommand(new PauseSession("lunch") { Actor = Operator });
        scenario.State.ShouldBe(SessionState.Executing);

        scenario.SucceedStep().State.ShouldBe(SessionState.Paused);
        scenario.Current.Reason.ShouldBeNull();
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "back") { Actor = Operator });
        scenario.SucceedStep().State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void Pause_WhileQueued_ResumeQueuesAgain()
    {
        var scenario = new SessionScenario(Steps(1));
        scenario.ExecuteCommand(new PauseSession("wait") { Actor = Operator });
        scenario.State.ShouldBe(SessionState.Paused);

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "go") { Actor = Operator });

        scenario.State.ShouldBe(SessionState.Queued);
        scenario.Current.StartedAt.ShouldBeNull();
        scenario.AssignWorker().SucceedStep().State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void ManualRollback_StepRunning_StopsStepFirst()
    {
        var scenario = new SessionScenario(Steps(2, WithRollback)).AssignWorker().SucceedStep();
        scenario.ExecuteCommand(new RollBackSession(null, "undo") { Actor = Operator });
        scenario.State.ShouldBe(SessionState.Executing);
        scenario.Current.Run!.Stop.ShouldNotBeNull();

        scenario.ReportFrame(scenario.CreateResult(StepOutcome.Failed, null, StepReason.Cancelled));

        scenario.State.ShouldBe(SessionState.Rollback);
        scenario.FinishStep(StepOutcome.Succeeded, 0).FinishStep(StepOutcome.Succeeded, 0);
        scenario.Current.Reason.ShouldBe(SessionReason.RolledBack);
        scenario.State.ShouldBe(SessionState.Failed);
    }

    [Fact]
    public void ManualRollback_SingleStep_PausesAfterwards()
    {
        var scenario = new SessionScenario(Steps(3, WithRollback).WithGatesAt(3)).AssignWorker().SucceedStep().SucceedStep();
        scenario.State.ShouldBe(SessionState.WaitingForApproval);

        scenario.ExecuteCommand(new RollBackSession(1, "undo the first") { Actor = Operator });
        scenario.FinishStep(StepOutcome.Succeeded, 0);

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Steps.Select(s => s.State).ShouldBe([StepState.RolledBack, StepState.Succeeded, StepState.Pending]);
        GetRefusalCode(scenario.ExecuteCommand(new RollBackSession(9, "?") { Actor = Operator })).ShouldBe("no_such_step");
    }

    private static string GetRefusalCode(SessionDecision decision) => decision.ShouldBeOfType<SessionDecision.Refused>().Refusal.Code;
}
