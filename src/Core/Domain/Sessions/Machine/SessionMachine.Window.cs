using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Handles a run with a start window, which previews and asks now, waits in the queue, and previews again before it starts.</summary>
internal static partial class SessionMachine
{
    private static StepReadiness PrepareNextStep(SessionTurn turn, int next)
    {
        if (WindowRules.FindPendingWindow(turn.Session) is not { } window)
            return next > turn.Session.Steps.Length ? StepReadiness.Ready : PrepareStep(turn, next);
        if (WindowRules.IsMissed(turn.Session, turn.DecisionContext))
        {
            FailForMissedWindow(turn);
            return StepReadiness.Halted;
        }

        return turn.Now < window.StartAt ? PrepareBeforeWindow(turn, next, window) : PrepareInWindow(turn, next, window);
    }

    private static StepReadiness PrepareBeforeWindow(SessionTurn turn, int next, RunWindow window)
    {
        var plan = turn.Session.Plan;
        if (plan.Steps.ElementAtOrDefault(next - 1) is not { } step || step is { Ask: not null, Omitted: null }) return QueueForWindow(turn, window);
        var precedesRequest = plan.Gates.Any(gate => !gate.Automatic && gate.BeforeStep > next);
        if (step.Omitted is not null || (precedesRequest && !IsHeldForWindow(plan, next))) return PrepareStep(turn, next);

        // A step that is already complete is approved whatever its condition says now.
        var needsValues = step is { Template.Needs.IsEmpty: false } or { Terminal.Sources.IsEmpty: false };
        var readiness = needsValues ? PrepareStep(turn, next) : StepReadiness.Ready;
        if (readiness != StepReadiness.Ready) return readiness;
        if (turn.Session.Steps[next - 1].AwaitsOpinion) return StepReadiness.Halted;
        if (ApprovalGateEvaluator.FindPendingGate(turn.Session, next) is not { } pending) return QueueForWindow(turn, window);

        // The check before the step depends on the time, so it runs in the window.
        return TryAdvanceAtGate(turn, next, pending, check: null) ? StepReadiness.Changed : StepReadiness.Halted;
    }

    private static StepReadiness QueueForWindow(SessionTurn turn, RunWindow window)
    {
        turn.EmitEvent(new SessionQueued
        {
            To = SessionState.Queued,
            Detail = $"starts {window.Describe()}",
            NextTryAt = window.StartAt,
            GiveUpAt = window.StartBy,
        });
        return StepReadiness.Halted;
    }

    private static StepReadiness PrepareInWindow(SessionTurn turn, int next, RunWindow window)
    {
        var outdated = turn.Session.Steps
            .Where(step => step is { Dispatched: true, Reason: not StepReason.Rejected } && step.CompletedAt < window.StartAt)
            .Where(step => !WindowRules.IsApprovedDeletionList(turn.Session, step))
            .Reverse()
            .ToList();
        foreach (var step in outdated) StartNewAttempt(turn, step, RetryGate.None);
        if (outdated.Count > 0) return StepReadiness.Changed;
        if (next > turn.Session.Steps.Length) return StepReadiness.Ready;

        var readiness = PrepareStep(turn, next);
        if (readiness != StepReadiness.Ready || !IsHeldForWindow(turn.Session.Plan, next)) return readiness;
        var previewed = turn.Session.Steps.Where(step => step.IsFilled).Select(step => step.Number);
        if (!FillKnownValues(turn, [.. previewed], next)) return StepReadiness.Ready;

        // The preview of a later step differs. Ask before the first change, so that the run does not stop halfway.
        var first = turn.Session.Steps[next - 1];
        if (turn.Session.IsStepApproved(next, first.Attempt)) StartNewAttempt(turn, first, RetryGate.AsPlanned);
        return StepReadiness.Changed;
    }

    /// <summary>Asks again if the step was approved before the window, and that approval's grant was revoked or suspended.</summary>
    private static bool TryAskAfterLostWindowGrant(SessionTurn turn, int next)
    {
        var session = turn.Session;
        if (WindowRules.FindLostGrant(session, next, turn.DecisionContext) is not var (request, reason)) return false;
        var remaining = request.StepNumbers.RemoveAll(number => number < next || !session.Steps[number - 1].IsAhead);
        turn.Approvals.Request(ApprovalGateEvaluator.StepCheckGateIndex, remaining, request.Quorum, request.Rules.Insert(0, reason), null);
        return true;
    }

    private static bool IsHeldForWindow(SessionPlan plan, int number) => RunWindowRule.ListHeldSteps(plan).Any(step => step.Number == number);

    private static void StartNewAttempt(SessionTurn turn, StepProgress step, RetryGate approval) =>
        turn.EmitEvent(new StepRetrying { Step = step.Number, Attempt = step.Attempt + 1, Approval = approval, Automatic = false });

    private static SessionDecision FailForMissedWindow(SessionTurn turn)
    {
        var cause = turn.Session switch
        {
            { State: SessionState.WaitingForApproval } => "it was not approved in time",
            { State: SessionState.Paused } => "it was paused",
            { TargetsWaitSince: not null } => "another run had locked its targets",
            { State: SessionState.Executing } => "its checks or approval finished too late",
            _ => "no server or worker was available",
        };
        var effect = turn.Session.IsReconciling ? "The database lost commits, so it may still have run" : "Nothing was changed";
        turn.Approvals.VoidOpen();
        turn.EmitEvent(new SessionFailed
        {
            To = SessionState.Failed,
            Reason = SessionReason.WindowMissed,
            Detail = $"the run did not start {turn.Session.Origin!.Window!.Describe()}, because {cause}. {effect}",
        });
        return turn.ToAcceptedDecision();
    }
}
