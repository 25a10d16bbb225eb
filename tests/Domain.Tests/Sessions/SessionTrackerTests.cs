using Cavra.Actors.Approvals;
using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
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

    private static SessionTurn CreateTurn(SessionScenario scenario) => new(scenario.Current, new(TestSessionId, T0, "system", Options, null));
}
