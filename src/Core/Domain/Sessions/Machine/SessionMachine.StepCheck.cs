using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Runs the <see cref="StepChecker"/> before each step and acts on its result.</summary>
internal static partial class SessionMachine
{
    /// <summary>Returns whether the session has a ready worker, is running no command, and has a next step that is due.</summary>
    public static bool IsBetweenCommands(Session session, DateTimeOffset now) =>
        session is { State: SessionState.Executing, Run: null, Placement.Ready: true } && session.GetNextStepNumber() is var next
        && next <= session.Steps.Length && !session.Steps[next - 1].AwaitsOpinion && !(session.Steps[next - 1].RetryAt > now);

    /// <summary>
    /// Returns whether the next command requires a <see cref="ChangeLookup"/>. The result does not depend on in-memory state, so it survives a
    /// restart.
    /// </summary>
    public static bool NeedsChangeLookup(Session session, DecisionContext context) =>
        CheckStep(session, session.GetNextStepNumber(), context with { ChangeLookup = null }) is StepCheckResult.NeedsLookup;

    /// <summary>Returns null if there is no such step, or no policy to check it against.</summary>
    private static StepCheckResult? CheckStep(Session session, int number, DecisionContext context) =>
        LoopSchedule.FindLoop(session, number) is null
            ? CheckCommand(session, number, context)
            : CheckItems(session, session.Plan.Steps[number - 1], context);

    private static StepCheckResult? CheckCommand(Session session, int number, DecisionContext context) =>
        number <= session.Steps.Length && StepCheckRequestFactory.Create(session, context) is { } request
            ? StepChecker.CheckStep(request, number)
            : null;

    /// <summary>Returns true if the step can be dispatched. Otherwise the session waits for a lookup or for another approval.</summary>
    private static bool TryPassStepCheck(SessionTurn turn, int number, StepCheckResult? check)
    {
        switch (check)
        {
            case StepCheckResult.NeedsLookup:
                WaitForChangeLookup(turn, number);
                return false;
            case StepCheckResult.NeedsApproval approval:
                turn.Approvals.Request(ApprovalGateEvaluator.StepCheckGateIndex, approval.Steps, approval.Quorum, approval.Rules, null);
                return false;
            default:
                return true;
        }
    }

    /// <summary>
    /// Stops the session at a step that the check denied. Unless the step's own values are the cause, the runbook did not fail, so the
    /// session pauses instead of continuing or rolling back. It ends only if the runbook says so and nothing has changed.
    /// </summary>
    private static void StopAtDeniedStep(SessionTurn turn, int number, StepCheckResult.Denied denied)
    {
        if (denied.IsCausedByValues)
        {
            DenyStep(turn, number, denied.Decision);
            return;
        }

        RecordDenial(turn, number, denied.Decision);
        var step = turn.Session.Plan.Steps[number - 1];
        // The step's own detail has its shell values hidden.
        var detail = $"{turn.Session.Labels.MentionWithName(number)} was not started. {turn.Session.Steps[number - 1].Detail}";
        if (step.OnFailure == OnFailure.Fail && !StepChecker.HasChangedAnything(StepCheckRequestFactory.Create(turn.Session, turn.DecisionContext)!))
            StopAfterCleanup(turn, SessionState.Failed, SessionReason.PolicyDenied, detail);
        else
            PauseUnlessUnattended(turn, number, SessionReason.PolicyDenied, detail);
    }

    /// <summary>Records that the worker is ready, unless an earlier event already did. Does not send a command.</summary>
    private static void WaitForChangeLookup(SessionTurn turn, int number)
    {
        if (turn.Session.State == SessionState.Executing) return;
        var step = turn.Session.Plan.Steps[number - 1];
        turn.EmitEvent(new PolicyDecided
        {
            Step = number,
            To = SessionState.Executing,
            Verdict = step.Decision.Verdict,
            Rules = [new("change.recheck", $"Checking the policy's requirements for ticket {turn.Session.TicketId} again before the step starts.")],
            Revision = step.Decision.Revision,
            Digest = step.Digest,
            Attempt = turn.Session.Steps[number - 1].Attempt,
        });
    }
}
