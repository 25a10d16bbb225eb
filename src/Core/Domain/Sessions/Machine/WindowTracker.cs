using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Keeps a run's wait for its start window. The run previews and asks now, waits in the queue, and previews again before it starts.
/// </summary>
internal sealed class WindowTracker(SessionTurn turn)
{
    /// <summary>Returns null if the step is ready and its window is open.</summary>
    public Continuation? PrepareStep(int next, RunWindow window)
    {
        if (WindowRules.IsMissed(turn.Session, turn.DecisionContext))
            return FailAsMissed();
        return turn.Now < window.StartAt ? PrepareBeforeWindow(next, window) : PrepareInWindow(next, window);
    }

    private Continuation? PrepareBeforeWindow(int next, RunWindow window)
    {
        var plan = turn.Session.Plan;
        if (plan.Steps.ElementAtOrDefault(next - 1) is not { } step || step is { Ask: not null, Omitted: null }) return QueueForWindow(window);
        var precedesRequest = plan.Gates.Any(gate => !gate.Automatic && gate.BeforeStep > next);
        if (step.Omitted is not null || (precedesRequest && !IsHeldForWindow(plan, next))) return turn.Preparer.PrepareStep(next);

        // A step that is already complete is approved whatever its condition says now.
        var needsValues = step is { Template.Needs.IsEmpty: false } or { Terminal.Sources.IsEmpty: false };
        if (needsValues && turn.Preparer.PrepareStep(next) is { } continuation) return continuation;
        if (turn.Session.Steps[next - 1].AwaitsOpinion) return Continuation.Wait;
        if (ApprovalGateEvaluator.FindPendingGate(turn.Session, next) is not { } pending) return QueueForWindow(window);

        // The check before the step depends on the time, so it runs in the window.
        return turn.Gates.Open(next, pending, check: null);
    }

    private Continuation QueueForWindow(RunWindow window)
    {
        turn.EmitEvent(new SessionQueued
        {
            To = SessionState.Queued,
            Detail = $"starts {window.Describe()}",
            NextTryAt = window.StartAt,
            GiveUpAt = window.StartBy,
        });
        return Continuation.Wait;
    }

    private Continuation? PrepareInWindow(int next, RunWindow window)
    {
        var outdated = turn.Session.Steps
            .Where(step => step is { Dispatched: true, Reason: not StepReason.Rejected } && step.CompletedAt < window.StartAt)
            .Where(step => !WindowRules.IsApprovedDeletionList(turn.Session, step))
            .Reverse()
            .ToList();
        foreach (var step in outdated) StartNewAttempt(step, RetryGate.None);
        if (outdated.Count > 0) return Continuation.Repeat;
        if (next > turn.Session.Steps.Length) return null;

        if (turn.Preparer.PrepareStep(next) is { } continuation) return continuation;
        if (!IsHeldForWindow(turn.Session.Plan, next)) return null;
        var previewed = turn.Session.Steps.Where(step => step.IsFilled).Select(step => step.Number);
        if (!turn.Preparer.FillKnownValues([.. previewed], next)) return null;

        // The preview of a later step differs. Ask before the first change, so that the run does not stop halfway.
        var first = turn.Session.Steps[next - 1];
        if (turn.Session.IsStepApproved(next, first.Attempt)) StartNewAttempt(first, RetryGate.AsPlanned);
        return Continuation.Repeat;
    }

    private static bool IsHeldForWindow(SessionPlan plan, int number) => RunWindowRule.ListHeldSteps(plan).Any(step => step.Number == number);

    private void StartNewAttempt(StepProgress step, RetryGate approval) =>
        turn.EmitEvent(new StepRetrying { Step = step.Number, Attempt = step.Attempt + 1, Approval = approval, Automatic = false });

    public Continuation FailAsMissed()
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
        return Continuation.Wait;
    }
}
