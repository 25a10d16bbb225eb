using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Asserts the invariants that hold for every session at all times (docs/internals/invariants.md, I1 to I6).</summary>
internal static class SessionInvariants
{
    public static void Check(SessionPlay play, string context)
    {
        var session = play.It;
        Dense(play, context);
        Fences(play, context);
        ResultsOnce(play, context);
        CommandsDecided(play, context);
        StateFits(session, context);
        DirectivesAreAccepted(play, context);
    }

    /// <summary>
    /// Asserts that a paused session offers exactly the directives that it would accept, and that a retry reruns the steps it lists.
    /// </summary>
    private static void DirectivesAreAccepted(SessionPlay play, string context)
    {
        if (play.State != SessionState.Paused) return;
        var offered = SessionMachine.GetAvailableDirectives(play.It);
        foreach (var kind in Enum.GetValues<DirectiveKind>())
        {
            var decided = play.Try(new GiveDirective(kind, "x") { Actor = SessionGiven.Operator }) as SessionDecision.Accepted;
            var told = offered.FirstOrDefault(d => d.Directive == kind);
            (told is not null).ShouldBe(decided is not null, $"{context}: {kind}");
            if (kind != DirectiveKind.Retry || decided is null) continue;
            var again = decided.Events.OfType<StepRetrying>().Where(e => !e.Automatic).Select(e => e.Step!.Value).Order().ToArray();
            again.ShouldBe([.. told!.Steps], context);
        }
    }

    /// <summary>I3, I4: event IDs have no gaps, and no event follows the terminal event.</summary>
    private static void Dense(SessionPlay play, string context)
    {
        for (var at = 0; at < play.Stored.Count; at++) play.Stored[at].EventId.ShouldBe(at + 1, context);
        var end = play.Events.FindIndex(e => EventTypes.IsTerminalEvent(e.Type));
        if (end >= 0) end.ShouldBe(play.Events.Count - 1, context);
        play.It.Ended.ShouldBe(end >= 0, context);
    }

    /// <summary>I6 and one active assignment: fences increase by one, and a running step belongs to the current assignment.</summary>
    private static void Fences(SessionPlay play, string context)
    {
        var fence = 0;
        foreach (var assigned in play.Events.OfType<SessionAssigned>())
        {
            assigned.Attempt.ShouldBe(fence + 1, context);
            fence = assigned.Attempt;
        }

        if (play.It.Run is { } run) run.Key.Assignment.ShouldBe(play.It.Placement.Assignment!.Value, context);
    }

    /// <summary>I5: each step attempt has at most one result.</summary>
    private static void ResultsOnce(SessionPlay play, string context)
    {
        var ends = play.Events.Where(e => e is StepCompleted or StepFailed { Reason: not (StepReason.PolicyDenied or StepReason.Rejected) })
            .Select(e => (e.Step, ((RunEnded)e).Attempt)).ToList();
        ends.Distinct().Count().ShouldBe(ends.Count, context);
        foreach (var step in play.It.Steps) step.Settled.Distinct().Count().ShouldBe(step.Settled.Length, context);
    }

    /// <summary>
    /// I2: a policy decision precedes every step start. If a gate or a retry requires approval, the approval covers that exact attempt.
    /// </summary>
    private static void CommandsDecided(SessionPlay play, string context)
    {
        HashSet<(int?, int, bool)> decided = [];
        HashSet<(int, int, string?)> approved = [];
        foreach (var happened in play.Events)
        {
            switch (happened)
            {
                case ApprovalResolved { Approved: true } resolved:
                    for (var at = 0; at < resolved.StepNumbers.Length; at++)
                        approved.Add((resolved.StepNumbers[at], resolved.Attempts[at], resolved.Automatic ? null : resolved.AssignedWorker));
                    resolved.Digest.ShouldBe(ApprovalGateEvaluator.ComputeApprovalDigest(
                        play.It, resolved.StepNumbers, resolved.Attempts, resolved.AssignedWorker), context);
                    break;
                case PolicyDecided { AssignmentId: not null } decision:
                    decision.Verdict.ShouldNotBe(Verdict.Deny, context);
                    decided.Add((decision.Step, decision.Attempt, decision.IsRollback));
                    var first = decision.Attempt == 1 && !decision.IsRollback;
                    var gated = play.It.Plan.Gates.Any(g => g.BeforeStep <= decision.Step && g.StepNumbers.Contains(decision.Step!.Value));
                    if (first && gated)
                        approved.ShouldContain(a => Behind(a, decision), context);
                    if (
                        decision is { IsRollback: false, Attempt: > 1 }
                        && play.It.Plan.Steps[decision.Step!.Value - 1].BlastRadius >= BlastRadius.Medium
                    )
                        approved.ShouldContain(a => Behind(a, decision), context);
                    break;
                case StepStarted started:
                    decided.ShouldContain((started.Step, started.Attempt, false), context);
                    break;
            }
        }
    }

    /// <summary>Returns whether the approval is for this attempt and, unless it was automatic, for the same worker (C02).</summary>
    private static bool Behind((int Step, int Attempt, string? Worker) approval, PolicyDecided decision) =>
        (approval.Step, approval.Attempt) == (decision.Step, decision.Attempt)
            && (approval.Worker is null || approval.Worker == decision.AssignedWorker);

    private static void StateFits(Session session, string context)
    {
        session.Approvals.Count(a => a.State.IsOpen()).ShouldBeLessThanOrEqualTo(1, context);
        (session.OpenApproval is not null).ShouldBe(session.State == SessionState.WaitingForApproval, context);
        var isAskedBack = SessionMachine.FindOpenQuestion(session) is { IsRollback: true };
        (session.Rollback is not null).ShouldBe(session.State == SessionState.Rollback || isAskedBack, context);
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
            SessionMachine.GetNextDeadline(session).ShouldNotBeNull($"{context}: {session.State} with nothing to wake it");
        _ = SessionViewBuilder.BuildSessionView(session);
    }
}
