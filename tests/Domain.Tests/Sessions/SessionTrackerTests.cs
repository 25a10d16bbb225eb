using Cavra.Actors.Approvals;
using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Calls each part of the state machine directly. A scenario only supplies the starting state.</summary>
public sealed class SessionTrackerTests
{
    [Fact]
    public void Approvals_Approved_AreRecordedWithoutStartingTheStep()
    {
        var scenario = new SessionScenario(Steps(1).WithGatesAt(1)).AssignWorker();
        var vote = new ApprovalVote("anna", "approver", true, null, T0);
        var turn = CreateTurn(scenario);

        turn.Approvals.RecordUpdate(scenario.CreateApproval(ApprovalState.Approved, null, [vote])).ShouldBeTrue();

        turn.Session.IsStepApproved(1, attempt: 1).ShouldBeTrue();
        turn.Session.Run.ShouldBeNull();
    }

    [Fact]
    public void Approvals_ApprovedForAnotherDigest_AreRequestedAgain()
    {
        var scenario = new SessionScenario(Steps(1).WithGatesAt(1)).AssignWorker();
        var approved = scenario.CreateApproval(ApprovalState.Approved, null, []);
        var turn = CreateTurn(scenario);

        turn.Approvals.RecordUpdate(approved with { Request = approved.Request with { Digest = "other" } }).ShouldBeFalse();

        turn.Session.IsStepApproved(1, attempt: 1).ShouldBeFalse();
        turn.Session.OpenApproval.ShouldNotBeNull().Request.EscalatedFrom.ShouldBe(approved.Id);
    }

    [Fact]
    public void Placement_AssignmentFails_WaitsAndRaisesTheFence()
    {
        var turn = CreateTurn(new SessionScenario(Steps(1)).OfferWorker());
        var offer = new SessionInput.WorkerOffered(WorkerB, default);

        turn.Placement.FailAssignment(AssignmentFailure.NoAck, "silent", null);

        turn.Placement.HandleOffer(offer).ShouldBeOfType<SessionDecision.NoOp>().Code.ShouldBe("too_early");
        var later = new SessionTurn(turn.Session, new(TestSessionId, turn.Session.Placement.NextTryAt!.Value, "system", Options, null));
        later.Placement.HandleOffer(offer);
        later.Session.Fence.ShouldBe(2);
        later.Session.Placement.Worker.ShouldBe(WorkerB);
    }

    [Fact]
    public void Locks_HeldByAnotherRun_RecordTheWaitOnce()
    {
        var session = new SessionScenario(Steps(1, step => step with { Targets = ["host:web-1"] })).OfferWorker().Current;
        var held = new TargetReply { Taken = false, Locks = [new("host:web-1", new(99))] };
        var turn = new SessionTurn(session, new(TestSessionId, T0, "system", Options, null) { Targets = held });

        turn.Locks.TryPassChecks(1).ShouldBeFalse();
        turn.Locks.TryPassChecks(1).ShouldBeFalse();

        turn.Events.ShouldHaveSingleItem().ShouldBeOfType<PolicyDecided>().HeldBySession.ShouldBe(99);
        turn.Session.TargetsWaitUntil.ShouldBe(T0 + Options.TargetWaitTimeout);
    }

    [Fact]
    public void Takeovers_RunHasContinued_YieldsNothing()
    {
        var turn = CreateTurn(new SessionScenario(Steps(1)).AssignWorker());
        var takeover = new LockTakeover(TestSessionId, ["host:web-1"], turn.Session.PausedSeq, HasUnknownOutcome: false);

        turn.Takeovers.HandleYield(new(new(99), takeover, "urgent") { Actor = Operator }).ShouldBeOfType<SessionDecision.Refused>();

        turn.Events.ShouldBeEmpty();
    }

    [Fact]
    public void Output_RepeatedAndEarlyChunks_AreStoredOnceAndInOrder()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker();
        var turn = CreateTurn(scenario);

        foreach (var number in new[] { 1, 1, 3, 2 })
            turn.Output.HandleChunk(scenario.CreateOutput(number, $"line {number}"));

        turn.Events.OfType<StepStarted>().ShouldHaveSingleItem();
        turn.Events.OfType<StepOutput>().Select(chunk => chunk.Data).ShouldBe(["line 1", "line 2"]);
    }

    [Fact]
    public void Credentials_Lease_IsOpenUntilItsRevocation()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker();
        var lease = new LeaseFrame
        {
            SessionId = TestSessionId,
            AssignmentId = scenario.Assignment,
            StepNumber = 1,
            Attempt = 1,
            IsRollback = false,
            LeaseId = "lease-1",
            CredentialId = "cred-db",
            TtlS = 60,
            Revoked = false,
        };
        var turn = CreateTurn(scenario);

        turn.Credentials.HandleLease(WorkerB, lease).ShouldBeOfType<SessionDecision.Refused>();
        turn.Credentials.HandleLease(WorkerA, lease);
        turn.Session.OpenLeases.ShouldBe(["lease-1"]);

        turn.Credentials.HandleLease(WorkerA, lease with { Revoked = true });
        turn.Session.OpenLeases.ShouldBeEmpty();
    }

    [Fact]
    public void Failures_StepHasRetries_ScheduleOneAndLeaveItsStartToTheMachine()
    {
        var turn = CreateTurnAfterFailure(new SessionScenario(Steps(1, step => step with { MaxRetries = 1 })).AssignWorker());

        turn.Failures.HandleStepFailure(1, SessionReason.StepFailed).ShouldBe(Continuation.Advance);

        turn.Session.Steps[0].Attempt.ShouldBe(2);
        turn.Session.Run.ShouldBeNull();
    }

    [Fact]
    public void Rollbacks_Results_DispatchTheStepsInOrderAndFailTheRun()
    {
        var scenario = new SessionScenario(Steps(2, WithRollback)).AssignWorker().SucceedStep();
        var turn = CreateTurnAfterFailure(scenario);

        turn.Rollbacks.Start([2, 1], AfterRollback.Fail, SessionReason.StepFailed).ShouldBe(Continuation.Wait);

        foreach (var number in new[] { 2, 1 })
        {
            turn.Session.IsAttemptRunning(number, attempt: 1, isRollback: true).ShouldBeTrue();
            var result = scenario.CreateResult() with { StepNumber = number, IsRollback = true };
            turn.Rollbacks.HandleResult(result, new(StepOutcome.Succeeded, null)).ShouldBe(Continuation.Wait);
        }

        turn.Session.Reason.ShouldBe(SessionReason.RolledBack);
    }

    [Fact]
    public void Cleanups_OneIsDue_PostponeTheEndUntilTheyFinish()
    {
        var plan = Plan(Step(1, AsChange), Step(2, step => AsChange(step) with { IsCleanup = true }));
        var turn = CreateTurnAfterFailure(new SessionScenario(plan).AssignWorker());

        turn.Cleanups.StopRun(SessionState.Failed, SessionReason.StepFailed, "step 1 failed").ShouldBe(Continuation.Resume);
        turn.Session.Ended.ShouldBeFalse();

        turn.Cleanups.Finish(turn.Session.Cleanup.ShouldNotBeNull().Started);
        turn.Session.State.ShouldBe(SessionState.Failed);
    }

    [Fact]
    public void Questions_Answered_CompleteTheStepWithoutSeekingAWorker()
    {
        var turn = CreateTurn(new SessionScenario(Plan(Step(1, AsManualStep), Step(2))));
        var open = QuestionTracker.FindOpenQuestion(turn.Session).ShouldNotBeNull();

        turn.Questions.Complete(open, ImmutableArray<NamedValue>.Empty, StepReason.Rejected, "done").ShouldBe(Continuation.Resume);

        turn.Session.Steps[0].State.ShouldBe(StepState.Succeeded);
        turn.Session.Placement.Kind.ShouldBe(PlacementKind.None);
    }

    private static SessionTurn CreateTurnAfterFailure(SessionScenario scenario)
    {
        var turn = CreateTurn(scenario);
        var step = turn.Session.Run!.Key.Step;
        turn.EmitEvent(new StepFailed { Step = step, Attempt = 1, Outcome = StepOutcome.Failed, Reason = StepReason.ExitCode, ExitCode = 1 });
        return turn;
    }

    private static SessionTurn CreateTurn(SessionScenario scenario) => new(scenario.Current, new(TestSessionId, T0, "system", Options, null));
}
