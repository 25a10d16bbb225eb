using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Asserts the invariants that hold for every session at all times (docs/internals/invariants.md, I1 to I6).</summary>
internal static class SessionInvariants
{
    public static void AssertAllInvariants(SessionScenario scenario, string context)
    {
        var session = scenario.Current;
        AssertEventSequenceValid(scenario, context);
        AssertFencesIncrease(scenario, context);
        AssertOneResultPerAttempt(scenario, context);
        AssertCommandsAuthorized(scenario, context);
        AssertStateConsistent(session, context);
        AssertOfferedDirectivesMatch(scenario, context);
    }

    /// <summary>
    /// Asserts that a paused session offers exactly the directives that it would accept, and that a retry reruns the steps it lists.
    /// </summary>
    private static void AssertOfferedDirectivesMatch(SessionScenario scenario, string context)
    {
        if (scenario.State != SessionState.Paused) return;
        var offered = DirectiveRules.GetAvailableDirectives(scenario.Current);
        foreach (var kind in Enum.GetValues<DirectiveKind>())
        {
            var accepted = scenario.EvaluateCommand(new GiveDirective(kind, "x") { Actor = SessionTestData.Operator }) as SessionDecision.Accepted;
            var offer = offered.FirstOrDefault(d => d.Directive == kind);
            (offer is not null).ShouldBe(accepted is not null, $"{context}: {kind}");
            if (kind != DirectiveKind.Retry || accepted is null) continue;
            var retriedSteps = accepted.Events.OfType<StepRetrying>().Where(e => !e.Automatic).Select(e => e.Step!.Value).Order().ToArray();
            retriedSteps.ShouldBe([.. offer!.Steps], context);
        }
    }

    /// <summary>I3, I4: event IDs have no gaps, and no event follows the terminal event.</summary>
    private static void AssertEventSequenceValid(SessionScenario scenario, string context)
    {
        for (var index = 0; index < scenario.StoredEvents.Count; index++) scenario.StoredEvents[index].EventId.ShouldBe(index + 1, context);
        var terminalIndex = scenario.Events.FindIndex(e => EventTypes.IsTerminalEvent(e.Type));
        if (terminalIndex >= 0) terminalIndex.ShouldBe(scenario.Events.Count - 1, context);
        scenario.Current.Ended.ShouldBe(terminalIndex >= 0, context);
    }

    /// <summary>I6 and one active assignment: fences increase by one, and a running step belongs to the current assignment.</summary>
    private static void AssertFencesIncrease(SessionScenario scenario, string context)
    {
        var fence = 0;
        foreach (var assigned in scenario.Events.OfType<SessionAssigned>())
        {
            assigned.Attempt.ShouldBe(fence + 1, context);
            fence = assigned.Attempt;
        }

        if (scenario.Current.Run is { } run) run.Key.Assignment.ShouldBe(scenario.Current.Placement.Assignment!.Value, context);
    }

    /// <summary>I5: each step attempt has at most one result.</summary>
    private static void AssertOneResultPerAttempt(SessionScenario scenario, string context)
    {
        var results = scenario.Events.Where(e => e is StepCompleted or StepFailed { Reason: not (StepReason.PolicyDenied or StepReason.Rejected) })
            .Select(e => (e.Step, ((RunEnded)e).Attempt)).ToList();
        results.Distinct().Count().ShouldBe(results.Count, context);
        foreach (var step in scenario.Current.Steps) step.Settled.Distinct().Count().ShouldBe(step.Settled.Length, context);
    }

    /// <summary>
    /// I2: a policy decision precedes every step start. If a gate or a retry requires approval, the approval covers that exact attempt.
    /// </summary>
    private static void AssertCommandsAuthorized(SessionScenario scenario, string context)
    {
        HashSet<(int?, int, bool)> decided = [];
        HashSet<(int, int, string?)> approved = [];
        foreach (var sessionEvent in scenario.Events)
        {
            switch (sessionEvent)
            {
                case ApprovalResolved { Approved: true } resolved:
                    for (var index = 0; index < resolved.StepNumbers.Length; index++)
                        approved.Add((resolved.StepNumbers[index], resolved.Attempts[index], resolved.Automatic ? null : resolved.AssignedWorker));
                    resolved.Digest.ShouldBe(ApprovalGateEvaluator.ComputeApprovalDigest(
                        scenario.Current, resolved.StepNumbers, resolved.Attempts, resolved.AssignedWorker), context);
                    break;
                case PolicyDecided { AssignmentId: not null } decision:
                    decision.Verdict.ShouldNotBe(Verdict.Deny, context);
                    decided.Add((decision.Step, decision.Attempt, decision.IsRollback));
                    var isFirstAttempt = decision.Attempt == 1 && !decision.IsRollback;
                    var isGated = scenario.Current.Plan.Gates.Any(g => g.BeforeStep <= decision.Step && g.StepNumbers.Contains(decision.Step!.Value));
                    if (isFirstAttempt && isGated)
                        approved.ShouldContain(a => DoesApprovalCover(a, decision), context);
                    if (
                        decision is { IsRollback: false, Attempt: > 1 }
                        && scenario.Current.Plan.Steps[decision.Step!.Value - 1].BlastRadius >= BlastRadius.Medium
                    )
                        approved.ShouldContain(a => DoesApprovalCover(a, decision), context);
                    break;
                case StepStarted started:
                    decided.ShouldContain((started.Step, started.Attempt, false), context);
                    break;
            }
        }
    }

    /// <summary>Returns whether the approval is for this attempt and, unless it was automatic, for the same worker (C02).</summary>
    private static bool DoesApprovalCover((int Step, int Attempt, string? Worker) approval, PolicyDecided decision) =>
        (approval.Step, approval.Attempt) == (decision.Step, decision.Attempt)
            && (approval.Worker is null || approval.Worker == decision.AssignedWorker);

    private static void AssertStateConsistent(Session session, string context)
    {
        session.Approvals.Count(a => a.State.IsOpen()).ShouldBeLessThanOrEqualTo(1, context);
        (session.OpenApproval is not null).ShouldBe(session.State == SessionState.WaitingForApproval, context);
        var awaitsManualRollback = QuestionTracker.FindOpenQuestion(session) is { IsRollback: true };
        (session.Rollback is not null).ShouldBe(session.State == SessionState.Rollback || awaitsManualRollback, context);
        if (session.Run is not null) (session.State is SessionState.Executing or SessionState.Rollback).ShouldBeTrue(context);
        if (session.State == SessionState.Queued) session.Placement.Kind.ShouldBe(PlacementKind.Seeking, context);
        if (session.State == SessionState.AssigningWorker) session.Placement.Kind.ShouldBe(PlacementKind.Offered, context);
        if (session.State == SessionState.Paused) session.Placement.Kind.ShouldBeOneOf(PlacementKind.None, PlacementKind.Held);
        if (session.Ended) session.Placement.Kind.ShouldBe(PlacementKind.None, context);

        // An active session must always have a deadline that will wake it.
        if (
            session.State
            is SessionState.Executing
                or SessionState.Rollback
                or SessionState.Queued
                or SessionState.AssigningWorker
                or SessionState.WaitingForApproval
        )
            DeadlineRules.GetNextDeadline(session).ShouldNotBeNull($"{context}: {session.State} with nothing to wake it");
        _ = SessionViewBuilder.BuildSessionView(session);
    }
}
