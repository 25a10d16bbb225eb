using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class SessionFlowTests
{
    [Fact]
    public void Session_AllStepsSucceed_CompletesWithEventsInOrder()
    {
        var scenario = new SessionScenario(Steps(3)).AssignWorker().SucceedStep().SucceedStep().SucceedStep();

        scenario.State.ShouldBe(SessionState.Completed);
        scenario.GetEventTypes()
            .ShouldBe([
                "session.created",
                "session.queued",
                "session.assigned",
                "policy.decided",
                "execution.step.started",
                "execution.step.completed",
                "policy.decided",
                "execution.step.started",
                "execution.step.completed",
                "policy.decided",
                "execution.step.started",
                "execution.step.completed",
                "session.completed",
            ]);
        scenario.Current.Steps.ShouldAllBe(s => s.State == StepState.Succeeded && s.Outcome == StepOutcome.Succeeded);
        scenario.Current.Placement.Kind.ShouldBe(PlacementKind.None);
    }

    [Fact]
    public void StateTransitions_FullSession_EachStartsFromPreviousState()
    {
        var scenario = new SessionScenario(Steps(2).WithGatesAt(1)).AssignWorker().CastVote(true).SucceedStep().SucceedStep();

        SessionState? previousState = null;
        foreach (var transition in scenario.Events.OfType<MovingEvent>().Where(e => e.To is not null))
        {
            transition.From.ShouldBe(previousState);
            previousState = transition.To;
        }

        previousState.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void Create_PlanWithDeniedStep_IsRefusedWithRules()
    {
        var scenario = new SessionScenario(Plan(Step(1, s => s with { Decision = Denied })), create: false);

        var refused = scenario.ExecuteCommand(
                new CreateSession
                {
                    Actor = Operator,
                    TicketId = "INC-1",
                    Plan = Plan(Step(1, s => s with { Decision = Denied })),
                }
            )
            .ShouldBeOfType<SessionDecision.Refused>();

        refused.Refusal.Code.ShouldBe("policy_denied");
        refused.Refusal.Rules.ShouldHaveSingleItem().Id.ShouldBe("scope.deny");
    }

    [Fact]
    public void AutomaticGate_StepReached_ApprovesWithoutWaiting()
    {
        var scenario = new SessionScenario(Steps(1).WithAutomaticGatesAt(1)).AssignWorker();

        var resolved = scenario.GetLastEvent<ApprovalResolved>();
        resolved.Automatic.ShouldBeTrue();
        resolved.Rules.ShouldHaveSingleItem().Id.ShouldBe("auto.confidence");
        scenario.State.ShouldBe(SessionState.Executing);
        scenario.Events.ShouldNotContain(e => e is ApprovalRequested);
        SessionViewBuilder.BuildSessionView(scenario.Current).Approvals.ShouldBeEmpty("nobody was asked");
    }

    [Fact]
    public void Resume_PausedWhileQueued_GetsWorkerBeforeRequestingApproval()
    {
        var scenario = new SessionScenario(Steps(1).WithGatesAt(1));
        scenario.ExecuteCommand(new PauseSession("wait") { Actor = Operator });

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "go") { Actor = Operator });

        scenario.State.ShouldBe(SessionState.Queued);
        scenario.Current.Placement.Kind.ShouldBe(PlacementKind.Seeking);
        scenario.AssignWorker().State.ShouldBe(SessionState.WaitingForApproval);
        scenario.CastVote(true).SucceedStep().State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void PhaseGate_OneApproval_CoversAllSteps()
    {
        var scenario = new SessionScenario(Steps(3).WithSharedGate(1, 1, 2, 3)).AssignWorker();

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.Current.Steps.ShouldAllBe(s => s.State == StepState.AwaitingApproval);
        scenario.CastVote(true).SucceedStep().SucceedStep().SucceedStep();
        scenario.State.ShouldBe(SessionState.Completed);
        scenario.Events.OfType<ApprovalRequested>().ShouldHaveSingleItem();
    }

    [Fact]
    public void FinalGate_AfterLastStep_RequiresApprovalToComplete()
    {
        var scenario = new SessionScenario(Steps(2).WithSharedGate(3, 2)).AssignWorker().SucceedStep().SucceedStep();

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.Current.Steps[1].State.ShouldBe(StepState.Succeeded);
        scenario.CastVote(true).State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void RequireApprovalVerdict_NoPlannedGate_StillRequestsApproval()
    {
        var step = Step(1, s => s with { Decision = Allowed with { Verdict = Verdict.RequireApproval } });

        var scenario = new SessionScenario(Plan(step)).AssignWorker();

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
    }

    [Fact]
    public void Rejection_ThenRetry_RequestsNewApproval()
    {
        var scenario = new SessionScenario(Steps(2).WithGatesAt(1)).AssignWorker().CastVote(false);
        var first = scenario.Current.Approvals[0];

        scenario.State.ShouldBe(SessionState.Paused);
        scenario.Current.Reason.ShouldBe(SessionReason.Rejected);
        scenario.Current.Steps[0].ShouldSatisfyAllConditions(
            s => s.State.ShouldBe(StepState.Failed), s => s.Reason.ShouldBe(StepReason.Rejected), s => s.Outcome.ShouldBe(StepOutcome.NotRun));

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Retry, "again") { Actor = Operator });

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.Current.OpenApproval!.Id.ShouldNotBe(first.Id);
        scenario.Current.OpenApproval.Request.Digest.ShouldNotBe(first.Request.Digest);
    }

    [Fact]
    public void Rejection_ThenResume_RequestsApprovalForNextStep()
    {
        var scenario = new SessionScenario(Steps(2).WithSharedGate(1, 1, 2)).AssignWorker().CastVote(false);

        scenario.ExecuteCommand(new GiveDirective(DirectiveKind.Resume, "skip it") { Actor = Operator });

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.Current.OpenApproval!.Request.StepNumbers.ShouldBe([2]);
        scenario.CastVote(true).SucceedStep().State.ShouldBe(SessionState.Completed);
        scenario.Events.OfType<StepStarted>().ShouldHaveSingleItem().Step.ShouldBe(2);
        scenario.Current.Detail.ShouldMention("step 1 ... rejected ... continued");
    }

    [Fact]
    public void Approval_SlaBreached_EscalatesToSuccessor()
    {
        var scenario = new SessionScenario(Steps(1).WithGatesAt(1)).AssignWorker();
        var first = scenario.Current.OpenApproval!.Id;

        scenario.ApplyApprovalUpdate(ApprovalState.Expired, "sla", []);

        scenario.State.ShouldBe(SessionState.WaitingForApproval);
        scenario.GetLastEvent<ApprovalExpired>().Successor.ShouldBe(scenario.Current.OpenApproval!.Id);
        scenario.Current.OpenApproval.Request.EscalatedFrom.ShouldBe(first);
        scenario.Current.OpenApproval.Request.Rules.ShouldBe(scenario.Current.Approvals[0].Request.Rules, "the successor says why people are asked, too");
        var late = scenario.ExecuteCommand(
                new DecideStep
                {
                    Actor = Operator,
                    StepNumber = 1,
                    Approved = true,
                    ApprovalId = first,
                }
            )
            .ShouldBeOfType<SessionDecision.Refused>();
        late.Refusal.Code.ShouldBe("approval_expired");
        late.Refusal.Extra["successor"].ShouldBe(scenario.Current.OpenApproval.Id.Value);
        scenario.CastVote(true).State.ShouldBe(SessionState.Executing);
    }

    [Fact]
    public void Approval_RepeatedlyExpires_DoublesSlaUpToOneDay()
    {
        var scenario = new SessionScenario(Steps(1).WithGatesAt(1)).AssignWorker();
        var waits = new List<TimeSpan>();
        for (var i = 0; i < 12; i++)
        {
            waits.Add(scenario.Current.OpenApproval!.Request.ExpiresAt - scenario.Current.OpenApproval.Request.RequestedAt);
            scenario.ApplyApprovalUpdate(ApprovalState.Expired, "sla", []);
        }

        waits.Take(3).ShouldBe([waits[0], waits[0] * 2, waits[0] * 4]);
        waits[^1].ShouldBe(TimeSpan.FromDays(1));
    }

    [Fact]
    public void ApprovalUpdate_ReceivedTwice_RecordsVoteOnce()
    {
        var scenario = new SessionScenario(Steps(1).WithGatesAt(1)).AssignWorker();
        var vote = new ApprovalVote("anna", "approver", true, null, T0) { Held = ["approver"] };

        scenario.ApplyApprovalUpdate(ApprovalState.Notified, null, [vote]);
        scenario.ApplyApprovalUpdate(ApprovalState.Notified, null, [vote]);

        scenario.Events.OfType<ApprovalVoted>().ShouldHaveSingleItem();
        scenario.Events.OfType<ApprovalNotified>().ShouldHaveSingleItem();
    }

    [Fact]
    public void C01_C02_ComputeApprovalDigest_AnyInputDiffers_ChangesDigest()
    {
        var session = new SessionScenario(Steps(2).WithGatesAt(1)).AssignWorker().Current;

        string[] digests =
        [
            ApprovalGateEvaluator.ComputeApprovalDigest(session, [1], [1], "w"),
            ApprovalGateEvaluator.ComputeApprovalDigest(session, [1], [2], "w"),
            ApprovalGateEvaluator.ComputeApprovalDigest(session, [2], [1], "w"),
            ApprovalGateEvaluator.ComputeApprovalDigest(session, [1, 2], [1, 1], "w"),
            ApprovalGateEvaluator.ComputeApprovalDigest(session with { Id = new(8) }, [1], [1], "w"),
            ApprovalGateEvaluator.ComputeApprovalDigest(session with { Tenant = new("other") }, [1], [1], "w"),
            ApprovalGateEvaluator.ComputeApprovalDigest(session, [1], [1], "w2"),
        ];

        digests.Distinct().Count().ShouldBe(digests.Length);
    }

    [Fact]
    public void Assignment_FirstAttempt_UsesFenceOne()
    {
        var scenario = new SessionScenario(Steps(1)).AssignWorker();

        scenario.Current.Placement.Assignment.ShouldBe(AssignmentId.ForSession(TestSessionId, 1));
        scenario.GetLastEvent<SessionAssigned>().Attempt.ShouldBe(1);
    }
}
