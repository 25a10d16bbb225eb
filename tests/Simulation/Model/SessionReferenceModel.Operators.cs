using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for pauses, operator directives and terminal states.</summary>
internal static partial class SessionReferenceModel
{
    private static ModelSession ApplySessionPaused(ModelSession session, ModelEvent e)
    {
        if (session.FollowUp.Kind == "failure") session = session with { FollowUp = HasHostFailedDuringPause(session, e) ? new("pause", Reason: "step_failed") : GetFollowUpAfterFailure(session) };
        var followUp = session.FollowUp;
        string? reason;
        switch (followUp.Kind)
        {
            case "pause":
                reason = followUp.Reason;
                break;
            case "forward":
                Require(session.IsPauseRequested || IsNextStepManual(session), "a pause that nobody asked for");
                reason = null;
                break;
            case "ask_back":
                RequireEqual(e.Step, followUp.Step, "the step that a person takes back");
                reason = session.Rollback!.Cause ?? "rolled_back";
                break;
            case "leave":
                reason = null;
                break;
            case "nothing" when session.Rollback is not null && session.Placement.Kind == "searching":
                Require(e.At >= session.Placement.GiveUpAt, "the search for a rollback's worker is given up too early");
                reason = "rollback_failed";
                break;
            case "nothing" when session is { State: "queued", WaitUntil: not null } && e.GetString("reason") == "timed_out":
                Require(e.At >= session.Placement.GiveUpAt, "the wait for targets is given up too early");
                reason = "timed_out";
                break;
            case "nothing":
                Require(session.Execution is null && session.State is "queued" or "assigning_worker" or "executing", $"paused at once in {session.State}");
                reason = null;
                break;
            default:
                throw new Objection($"session.paused where {followUp.Kind} is owed in {session.State}");
        }

        RequireEqual(e.GetBoolean("is_rollback"), followUp.Kind == "ask_back", "whether a person is to take a step back");
        RequireEqual(e.GetTimestamp("rollback_if_stopped_by"), followUp.AwaitsConfirmation ? e.At + CrashConfirmationWindow : null, "rollback_if_stopped_by");
        var moved = ApplyTransitionWithReason(session, e, "paused", reason);
        return moved with
        {
            RollbackIfStoppedBy = e.GetTimestamp("rollback_if_stopped_by"),
            PausedAt = e.At,
            Placement = session.Placement.Kind == "held" ? session.Placement : ModelPlacement.None,
            Rollback = followUp.Kind == "ask_back" ? session.Rollback : null,
            IsPauseRequested = false,
            WaitUntil = null,
            FollowUp = RequiredFollowUp.Nothing,
        };
    }

    /// <summary>
    /// Returns whether a host failed while a pending pause held back the other hosts. The session then pauses regardless of the runbook's
    /// failure setting.
    /// </summary>
    private static bool HasHostFailedDuringPause(ModelSession session, ModelEvent e) =>
        session is { IsPauseRequested: true, FollowUp.IsDeferred: false } && session.Plan.Steps[session.FollowUp.Step - 1].HostCount > 1
            && e.GetString("reason") == "step_failed";

    private static ModelSession ApplyDirective(ModelSession session, ModelEvent e)
    {
        RequireFollowUp(session, e, "nothing");
        Require(!string.IsNullOrEmpty(e.GetString("reason")), "a directive without a reason");
        switch (e.GetString("directive"))
        {
            case "pause":
                var stopBy = e.GetTimestamp("stop_by");
                Require(
                    session is { State: "executing", Execution.StopBy: null } && (!session.IsPauseRequested || stopBy is not null) && e.GetBoolean("after_step"),
                    "a pause after the step where none runs, or asked for twice"
                );
                if (stopBy is not null) RequireEqual(stopBy, e.At + StopTimeout, "stop_by");
                return session with { IsPauseRequested = true, Execution = session.Execution! with { StopBy = stopBy } };
            case "retry":
                Require(session.State == "paused" && GetStepsToRetry(session).Any(), "nothing to retry");
                return session with { FollowUp = new("retry") { Group = FindCurrentOrPreviousGroup(session) } };
            case "resume":
                RequireEqual(session.State, "paused", "the state that is resumed");
                return session with { FollowUp = new("resume") };
            case "cancel":
                RequireEqual(session.State, "paused", "the state that a directive cancels");
                return session with { FollowUp = new("cancel") };
            case "rollback":
                return ApplyRollbackDirective(session, e);
            case "answer":
                return ApplyAnswerDirective(session);
            default:
                throw new Objection($"{e.GetString("directive")} is no directive");
        }
    }

    private static ModelSession ApplyRollbackDirective(ModelSession session, ModelEvent e)
    {
        Require(session.State is "executing" or "waiting_for_approval" or "paused", $"a rollback by hand in {session.State}");
        var onlyStep = e.GetInt32("rollback_step") ?? 0;
        Require(onlyStep >= 0 && onlyStep <= session.Steps.Length, "a rollback of no step");
        if (session.Execution is { } execution)
        {
            Require(execution.StopForRollbackStep is null, "stopped twice");
            Require(
                onlyStep == 0 || session.CanRollBack(onlyStep) || (onlyStep == execution.Step && session.Plan.Steps[onlyStep - 1].HasRollback),
                $"step {onlyStep} cannot be rolled back"
            );
            RequireEqual(e.GetTimestamp("stop_by"), e.At + StopTimeout, "stop_by");
            return session with { Execution = execution with { StopForRollbackStep = onlyStep, StopBy = e.At + StopTimeout } };
        }

        RequireEqual(e.GetTimestamp("stop_by"), null, "stop_by");
        var followUp = GetFollowUpAfterStop(session, onlyStep, workerLost: false);
        Require(followUp is { Kind: "take_back" } or { Reason: "rolled_back" }, "a rollback without a step to roll back");
        return session.State == "paused" && onlyStep == 0
            ? session with { FollowUp = CreateRollbackFollowUp(followUp.Rollback! with { IsCauseAmbiguous = true }) }
            : session with { FollowUp = followUp };
    }

    private static ModelSession ApplySessionResumed(ModelSession session, ModelEvent e)
    {
        if (session.FollowUp.Kind == "answer" || HasQuestionTimedOut(session, e)) return ApplyResumeAfterQuestion(session, e);
        var followUp = RequireFollowUp(session, e, "resume", "resume_retry");
        var next = followUp.Kind == "resume_retry" || session.Cursor > session.Steps.Length || session.GetStep(session.Cursor).IsUpcoming
            ? session.Cursor
            : session.Cursor + 1;
        RequireEqual(e.GetInt32("next_step"), next, "next_step");
        var moved = ApplyTransitionWithReason(session, e, session.HasReadyWorker
            ? "executing"
            : "queued", null) with
        { Cursor = next, ResumedAtStep = next, IsPauseRequested = false };
        return moved with { FollowUp = GetFollowUpAfterUserAction(moved) };
    }

    private static ModelSession ApplySessionCompleted(ModelSession session, ModelEvent e)
    {
        RequireFollowUp(session, e, "forward");
        Require(!session.IsPauseRequested, "completed where a pause was asked for");
        Require(session.NextStep > session.Steps.Length, $"completed before step {session.NextStep}");
        Require(FindNextGate(session) is null, "completed before the last approval");
        return MoveToTerminalState(session, e, "completed", null);
    }

    private static ModelSession ApplySessionFailed(ModelSession session, ModelEvent e)
    {
        if (session.FollowUp.Kind == "failure") session = session with { FollowUp = GetFollowUpAfterFailure(session) };
        if (session is { FollowUp.Kind: "nothing", State: "queued", Placement.Kind: "searching" })
        {
            Require(e.At >= session.Placement.GiveUpAt, "the search is given up too early");
            Require(session.WaitUntil is null, "what waits for targets is paused, not failed");
            return MoveToTerminalState(session, e, "failed", "failed_assignment");
        }

        // A scheduled check fails instead of waiting for a review. The model does not analyze commands, so it allows both.
        if (session is { IsScheduled: true, FollowUp: { Kind: "pause", Reason: "step_failed" } }
            && session.Steps.Any(s => s.Outcome == "unknown" && session.Plan.Steps[s.Number - 1].OnFailure == "fail"))
            return MoveToTerminalState(session, e, "failed", "step_failed");
        return MoveToTerminalState(session, e, "failed", RequireFollowUp(session, e, "fail").Reason);
    }

    private static ModelSession ApplySessionCancelled(ModelSession session, ModelEvent e)
    {
        RequireFollowUp(session, e, "nothing", "cancel", "leave");
        Require(session.Execution is null, "cancelled, and a run left without an end");
        Require(session.OpenGate is null, "cancelled, and an approval left open");
        var reason = e.GetString("reason");
        Require(reason is "cancelled_by_operator" or "backout", $"cancelled as {reason}");
        return MoveToTerminalState(session, e, "cancelled", reason);
    }

    private static ModelSession MoveToTerminalState(ModelSession session, ModelEvent e, string state, string? reason) =>
        ApplyTransitionWithReason(session, e, state, reason) with
        {
            Placement = ModelPlacement.None,
            Execution = null,
            Rollback = null,
            IsPauseRequested = false,
            FollowUp = RequiredFollowUp.Nothing,
        };
}
