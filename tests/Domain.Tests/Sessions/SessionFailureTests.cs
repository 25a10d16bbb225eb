using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.HostStepTestData;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class SessionFailureTests
{
    [Theory]
    [InlineData(OnFailure.Fail, TargetEnvironment.Prod, SessionState.Failed)]
    [InlineData(OnFailure.Pause, TargetEnvironment.Dev, SessionState.Paused)]
    [InlineData(OnFailure.Rollback, TargetEnvironment.Dev, SessionState.Failed)]
    [InlineData(OnFailure.Rollback, TargetEnvironment.Staging, SessionState.Paused)]
    internal void StepFailure_NothingToRollBack_FollowsOnFailureAndEnvironment(
        OnFailure onFailure,
        TargetEnvironment environment,
        SessionState expected
    )
    {
        var scenario = new SessionScenario(Steps(2, s => s with { OnFailure = onFailure }).InEnvironment(environment)).AssignWorker().FailStep();

        scenario.State.ShouldBe(expected);
        scenario.Current.Reason.ShouldBe(SessionReason.StepFailed);
    }

    [Fact]
    public void StepFailure_OnFailureContinue_CompletesAndReportsFailure()
    {
        var scenario = new SessionScenario(Plan(Step(1, s => s with { OnFailure = OnFailure.Continue }), Step(2))).AssignWorker().FailStep()
            .SucceedStep();

        scenario.State.ShouldBe(SessionState.Completed);
        scenario.Current.Steps.Select(s => s.State).ShouldBe([StepState.Failed, StepState.Succeeded]);
        scenario.Current.Detail.ShouldNotBeNull().ShouldStartWith("step 1 failed");
    }

    [Fact]
    public void StepFailure_WithRollback_RollsBackInReverseWithPolicyChecks()
    {
        var scenario = new SessionScenario(Steps(3, WithRollback)).AssignWorker().SucceedStep().SucceedStep();
        var eventCount = scenario.Events.Count;

        scenario.FailStep();
        scenario.State.ShouldBe(SessionState.Rollback);
        scenario.FinishStep(StepOutcome.Succeeded, 0).FinishStep(StepOutcome.Succeeded, 0).FinishStep(StepOutcome.Succeeded, 0);

        scenario.State.ShouldBe(SessionState.Failed);
        scenario.Current.Reason.ShouldBe(SessionReason.RolledBack);
        scenario.Current.Steps.ShouldAllBe(s => s.State == StepState.RolledBack);
        scenario.Events.OfType<RollbackCompleted>().Select(e => e.Step).ShouldBe([3, 2, 1]);
        scenario.Events.Skip(eventCount).OfType<PolicyDecided>().Where(e => e.IsRollback).Select(e => e.Step).ShouldBe([3, 2, 1]);
    }

    /// <summary>Covers a command that was lost in transit and resent (found by the simulator, seed 70008871).</summary>
    [Fact]
    public void StepTimeout_CommandArrivesLate_CountsFromStepStart()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker();
        var resultTimeout = scenario.Current.Run!.ResultBy - scenario.Now;
        scenario.Now += resultTimeout - TimeSpan.FromSeconds(1);
        scenario.ReportFrame(scenario.CreateStepStarted()).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.AdvanceTime(resultTimeout - TimeSpan.FromSeconds(1)).ShouldNotBeOfType<SessionDecision.Accepted>();
        scenario.AdvanceTime(TimeSpan.FromSeconds(1)).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.Current.Reason.ShouldBe(SessionReason.TimedOut);
    }

    /// <summary>
    /// The worker may start the step just as it is cancelled, so its targets stay locked for the step's full timeout (simulator seed
    /// 70008871).
    /// </summary>
    [Fact]
    public void Cancel_BeforeStepStartReported_TracksOrphanForFullTimeout()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker();
        var resultTimeout = scenario.Current.Run!.ResultBy - scenario.Now;
        scenario.Now += TimeSpan.FromSeconds(40);

        scenario.ExecuteCommand(new CancelSession("no") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.Current.Orphans.ShouldHaveSingleItem().Until.ShouldBe(scenario.Now + resultTimeout);
    }

    /// <summary>
    /// A failed attempt's changes remain, regardless of the next attempt's state (found by the simulator's model, seeds 97 and 199).
    /// </summary>
    [Fact]
    public void Rollback_RetryPending_UndoesFailedAttempt()
    {
        var scenario = new SessionScenario(Steps(1, s => WithRollback(s) with { MaxRetries = 1, RetryBackoffSeconds = 5 })).AssignWorker().FailStep();
        scenario.Current.Steps[0].State.ShouldBe(StepState.Pending);

        scenario.ExecuteCommand(new RollBackSession(null, "no") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.State.ShouldBe(SessionState.Rollback);
        scenario.FinishStep(StepOutcome.Succeeded, 0);

        scenario.State.ShouldBe(SessionState.Failed);
        scenario.Current.Steps[0].State.ShouldBe(StepState.RolledBack);
        scenario.Current.Steps[0].MayHaveActed.ShouldBeFalse();
    }

    [Fact]
    public void Rollback_RetryRejected_UndoesFailedAttempt()
    {
        var plan = Steps(1, s => WithRollback(s) with { MaxRetries = 1, BlastRadius = BlastRadius.Medium });
        var scenario = new SessionScenario(plan).AssignWorker().FailStep();
        scenario.CastVote(false);
        scenario.State.ShouldBe(SessionState.Paused);

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Rollback, "no") { Actor = Operator }).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.State.ShouldBe(SessionState.Rollback);
    }

    [Fact]
    public void Rollback_Fails_PausesSession()
    {
        var scenario = new SessionScenario(Steps(1, WithRollback)).AssignWorker().FailStep().FinishStep(StepOutcome.Failed, 1);

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Reason.ShouldBe(SessionReason.RollbackFailed);
    }

    [Fact]
    public void C13_Rollback_DeniedByPolicy_PausesWithoutRunning()
    {
        var scenario = new SessionScenario(Steps(1, s => WithRollback(s) with { RollbackDecision = Denied })).AssignWorker().FailStep();

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Run.ShouldBeNull();
        scenario.GetLastEvent<RollbackCompleted>().Outcome.ShouldBe(StepOutcome.NotRun);
    }

    [Fact]
    public void AutomaticRetry_LowBlastRadius_RunsAfterBackoffWithoutApproval()
    {
        var scenario = new SessionScenario(Steps(1, s => s with { MaxRetries = 1, RetryBackoffSeconds = 5 })).AssignWorker().FailStep();

        scenario.Current.Run.ShouldBeNull();
        scenario.AdvanceTime(TimeSpan.FromSeconds(4)).ShouldBeOfType<SessionDecision.NoOp>();
        scenario.AdvanceTime(TimeSpan.FromSeconds(1)).ShouldBeOfType<SessionDecision.Accepted>();
        scenario.Current.Run!.Key.Attempt.ShouldBe(2);
        scenario.FailStep().State.ShouldBe(SessionState.Failed);
        scenario.Events.OfType<StepRetrying>().ShouldHaveSingleItem();
    }

    [Fact]
    public void AutomaticRetry_MediumBlastRadius_RequiresHumanApproval()
    {
        var scenario = new SessionScenario(Steps(1, s => s with { MaxRetries = 1, BlastRadius = BlastRadius.Medium }).WithAutomaticGatesAt(1))
            .AssignWorker().FailStep();

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.Current.OpenApproval!.Request.Attempts.ShouldBe([2]);
        scenario.CastVote(true);
        scenario.Current.Run.ShouldBeNull("the backoff still runs");
        scenario.AdvanceTime(TimeSpan.FromSeconds(5));
        scenario.Current.Run!.Key.Attempt.ShouldBe(2);
    }

    [Fact]
    public void C01_RetryDirective_ApprovedStepFailed_RequiresNewApproval()
    {
        var scenario = new SessionScenario(Steps(1, s => s with { BlastRadius = BlastRadius.Medium, OnFailure = OnFailure.Pause }).WithGatesAt(1))
            .AssignWorker()
            .CastVote(true)
            .FailStep();

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator });

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.CastVote(false);
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "and again") { Actor = Operator });
        scenario.State.ShouldBe(SessionState.WaitingForApproval, "a rejected retry is never approved by rules");
    }

    [Fact]
    public void RetryDirective_StepOfSharedGate_UsesStepsOwnQuorum()
    {
        var plan = Steps(3, s => s with { OnFailure = OnFailure.Pause, Quorum = $"{(s.Number == 1 ? 2 : 1)} of approver" }).WithSharedGate(1, 1, 2, 3);
        plan = plan with { Gates = [plan.Gates[0] with { Quorum = "2 of approver", Rules = [new("gate.two-key", "Step 1 needs two approvals")] }] };
        var scenario = new SessionScenario(plan).AssignWorker().CastVote(true).SucceedStep().FailStep();

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "it is back") { Actor = Operator });

        var request = scenario.GetLastEvent<ApprovalRequested>();
        request.StepNumbers.ShouldBe([2]);
        request.Quorum.ShouldBe("1 of approver");
        request.Rules.ShouldHaveSingleItem().Id.ShouldBe("retry.asked-again");
        scenario.CastVote(true).SucceedStep().SucceedStep().State.ShouldBe(SessionState.Completed, "step 3 was decided at first");
    }

    [Fact]
    public void StepResult_SuccessWithUnexpectedExitCode_FailsStep()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker().FinishStep(StepOutcome.Succeeded, 3);

        scenario.Current.Steps[0].Reason.ShouldBe(StepReason.ExitCode);
        scenario.State.ShouldBe(SessionState.Failed);
    }

    [Fact]
    public void WorkerLostMidStep_WithRollback_RollsBackOnOtherWorkerThenPauses()
    {
        var scenario = new SessionScenario(Steps(2, WithRollback)).AssignWorker();
        scenario.ReportFrame(scenario.CreateStepStarted());

        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));

        scenario.Current.Steps[0].ShouldSatisfyAllConditions(
            s => s.State.ShouldBe(StepState.Failed), s => s.Reason.ShouldBe(StepReason.WorkerLost), s => s.Outcome.ShouldBe(StepOutcome.Unknown));
        scenario.State.ShouldBe(SessionState.Rollback);
        scenario.Current.Placement.Kind.ShouldBe(PlacementKind.Seeking);
        scenario.AssignWorker(WorkerB).FinishStep(StepOutcome.Succeeded, 0);
        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Reason.ShouldBe(SessionReason.WorkerLost);
        scenario.Events.OfType<StepStarted>().ShouldHaveSingleItem("nothing ran again by itself");
    }

    [Fact]
    public void WorkerLostMidStep_WithoutRollback_PausesAndRetriesWithNewFence()
    {
        var scenario = new SessionScenario(Steps(2)).AssignWorker();
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "confirmed") { Actor = Operator });
        scenario.State.ShouldBe(SessionState.Queued);
        scenario.AssignWorker(WorkerB);
        scenario.Current.Run!.Key.ShouldBe(new(AssignmentId.ForSession(TestSessionId, 2), 1, 2, false));
    }

    [Fact]
    public void RetryDirective_AfterWorkerLossRollback_RerunsUndoneSteps()
    {
        var scenario = new SessionScenario(Steps(2, WithRollback)).AssignWorker().SucceedStep();
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));
        scenario.AssignWorker(WorkerB).FinishStep(StepOutcome.Succeeded, 0).FinishStep(StepOutcome.Succeeded, 0);
        scenario.State.ShouldBe(SessionState.Paused);

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "confirmed") { Actor = Operator });

        scenario.Current.Run!.Key.Step.ShouldBe(1);
        scenario.SucceedStep().SucceedStep().State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void StepTimeout_WorkerSilent_PausesAndReleasesWorker()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker();

        scenario.AdvanceTime(TimeSpan.FromSeconds(89)).ShouldBeOfType<SessionDecision.NoOp>();
        scenario.AdvanceTime(TimeSpan.FromSeconds(1)).ShouldBeOfType<SessionDecision.Accepted>();

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Reason.ShouldBe(SessionReason.TimedOut);
        scenario.Current.Placement.HasWorker.ShouldBeFalse();
    }

    [Fact]
    public void LateResult_ConnectionToHostLost_LeavesOutcomeUnknown()
    {
        var scenario = new SessionScenario(Plan(WithThreeHosts(Step(1)))).AssignWorker();
        var result = scenario.CreateResult(StepOutcome.Failed, null, StepReason.ConnectionLost);
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));
        scenario.State.ShouldBe(SessionState.Paused);

        scenario.ReportFrame(result);

        scenario.GetLastEvent<WorkerRecovered>().Outcome.ShouldBe(StepOutcome.Unknown);
        scenario.Current.Steps[0].Outcome.ShouldBe(StepOutcome.Unknown);
        scenario.Current.Detail!.ShouldContain("the outcome on the host is unknown");
    }

    [Fact]
    public void WorkerLostDuringApproval_Reconnects_KeepsAssignment()
    {
        var scenario = new SessionScenario(Steps(1).WithGatesAt(1)).AssignWorker();
        var assignment = scenario.Assignment;

        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, assignment));
        scenario.ApplyInput(new SessionInput.WorkerReconnected(WorkerA, assignment));
        scenario.CastVote(true);

        scenario.Current.Run!.Key.Assignment.ShouldBe(assignment);
        scenario.GetEventTypes().ShouldContain("worker.recovered");
    }

    [Fact]
    public void WorkerLostDuringApproval_NewWorker_RequiresNewApproval()
    {
        var scenario = new SessionScenario(Steps(1).WithGatesAt(1)).AssignWorker();
        scenario.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, scenario.Assignment));

        scenario.CastVote(true).State.ShouldBe(SessionState.Queued);
        scenario.AssignWorker(WorkerB).State.ShouldBe(SessionState.WaitingForApproval);
        scenario.CastVote(true).SucceedStep().State.ShouldBe(SessionState.Completed);
    }
}
