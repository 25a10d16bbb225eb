using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Sessions.Machine.SessionInput;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps a run from repeating what it did in commits that a restore or failover lost (docs/adr/0046).</summary>
internal static partial class SessionMachine
{
    /// <summary>
    /// Pauses a run that could repeat a change. A dispatched command is awaited first: it is sent again on hold, so its worker answers
    /// from its journal and starts nothing.
    /// </summary>
    /// <param name="restoreId">Null if only a worker's journal shows the loss.</param>
    public static SessionDecision ReconcileLostCommits(Session session, string? restoreId, DecisionContext context)
    {
        var turn = new SessionTurn(session, context);
        var reason = restoreId is null ? "the worker has already finished this assignment" : "the database went back to an earlier state";
        var mustPause = LostCommitRules.CanRepeatChange(turn);
        if (mustPause) turn.Inspections.Abandon();
        turn.EmitEvent(
            new SessionDirective { Directive = SessionDirective.Reconcile, Reason = reason, RestoreId = restoreId, AfterStep = mustPause });
        if (turn.Session.Run is not null || !mustPause) return turn.ToAcceptedDecision();

        turn.Approvals.VoidOpen();
        var next = session.GetNextStepNumber();
        var wasAdvancing = session.State is not (SessionState.Paused or SessionState.Rollback);
        if (wasAdvancing && LostCommitRules.IsChange(turn, next)) MarkStepUnknown(turn, next);
        PauseAfterLostCommits(turn, session);
        return turn.ToAcceptedDecision();
    }

    private static SessionDecision RouteWhileReconciling(Session session, SessionInput input, DecisionContext context)
    {
        if (input is FrameReceived report && session.IsCurrentAssignment(report.Worker, report.Frame.AssignmentId))
        {
            if (HandleFrameOfLostCommand(new(session, context), report) is { } handled) return handled;
            (session, input) = SkipLostOutput(session, report);
        }

        var turn = new SessionTurn(session, context);
        if (input is CommandReceived(GiveDirective or RollBackSession) && session is { State: SessionState.Paused, Placement.HasWorker: true })
        {
            // Under the same assignment, the worker would answer new commands with the results of lost ones.
            turn.Placement.HandleReleaseRequest(new(session.Placement.Worker!.Value, session.Placement.Assignment!.Value, IsStopping: false));
        }

        var decision = RouteInput(turn, turn.Session, input);
        if (session.Run is not { MustNotStart: true } || decision is not SessionDecision.Accepted accepted) return decision;
        return PauseAfterAwaitedCommand(new(session, context), accepted);
    }

    /// <summary>Keeps a decision up to the command's outcome, and pauses instead of the next step, retry or rollback.</summary>
    private static SessionDecision PauseAfterAwaitedCommand(SessionTurn turn, SessionDecision.Accepted decision)
    {
        if (decision.Events.OfType<RunEnded>().FirstOrDefault() is not { } ended) return decision;
        var hasFinished = decision.Session.Ended && ended.Outcome == StepOutcome.Succeeded;
        if (hasFinished || decision.Session.State == SessionState.Cancelled) return decision;
        foreach (var sessionEvent in decision.Events)
        {
            turn.EmitEvent(sessionEvent, sessionEvent.CausedBy);
            if (sessionEvent is RunEnded) break;
        }

        PauseAfterLostCommits(turn, decision.Session);
        return turn.ToAcceptedDecision(decision.AckedStreamSeq);
    }

    /// <summary>
    /// Acknowledges the frames of a command whose dispatch was lost, because a refusal would make the worker kill it halfway. Returns null
    /// for other frames.
    /// </summary>
    private static SessionDecision? HandleFrameOfLostCommand(SessionTurn turn, FrameReceived report) => report.Frame switch
    {
        StepStartedFrame f when !turn.Session.IsAttemptRunning(f.StepNumber, f.Attempt, f.IsRollback) => SessionTurn.CreateNoOp("duplicate"),
        StepOutputFrame f when !turn.Session.IsAttemptRunning(f.StepNumber, f.Attempt, f.IsRollback) =>
            SessionTurn.CreateNoOp("duplicate", f.StreamSeq),
        StepResultFrame { IsRollback: false, Status: not StepOutcome.Unknown } f when turn.Session.State == SessionState.Paused =>
            RecordResultOfLostCommand(turn, report, f),
        _ => null,
    };

    private static SessionDecision.LateResultRecorded? RecordResultOfLostCommand(SessionTurn turn, FrameReceived report, StepResultFrame result)
    {
        if (DirectiveRules.GetCurrentStep(turn.Session) is not { } step || step.Number != result.StepNumber || step.Attempt != result.Attempt)
            return null;
        var key = new RunKey(result.AssignmentId, step.Number, step.Attempt, IsRollback: false);
        if (step.Settled.Contains(key)) return null;
        if (step.IsAhead) MarkStepUnknown(turn, step.Number);
        return RecordLateResult(turn, report.Worker, key, result, hasStopped: false);
    }

    /// <summary>The worker has discarded the output that was acknowledged and then lost, so waiting for it would never end.</summary>
    private static (Session Session, SessionInput Input) SkipLostOutput(Session session, FrameReceived report) => report.Frame switch
    {
        StepOutputFrame output when session.Run is { } run && output.StreamSeq > run.LastStreamSeq =>
            (session with { Run = run with { LastStreamSeq = output.StreamSeq - 1 } }, report),
        StepResultFrame result when result.LastStreamSeq > 0 =>
            (session, report with { Frame = result with { LastStreamSeq = 0, Truncated = true } }),
        _ => (session, report),
    };

    private static void MarkStepUnknown(SessionTurn turn, int number) => turn.EmitEvent(new StepFailed
    {
        Step = number,
        Attempt = turn.Session.Steps[number - 1].Attempt,
        Outcome = StepOutcome.Unknown,
        Reason = StepReason.WorkerLost,
        Detail = WorkerLossMessages.StepOutcomeUnknown + "; the database may have lost its start",
    });

    /// <param name="otherwise">The state that the run would have without the loss. A pause keeps its reason.</param>
    private static void PauseAfterLostCommits(SessionTurn turn, Session otherwise)
    {
        var reason = otherwise switch
        {
            _ when turn.Session.Rollback is not null => SessionReason.RollbackFailed,
            { State: SessionState.Paused or SessionState.Rollback, Reason: { } own } => own,
            _ => SessionReason.WorkerLost,
        };
        var detail = LostCommitRules.DescribeDoubt(turn);
        turn.EmitEvent(new SessionPaused { To = SessionState.Paused, Reason = reason, Detail = detail, MayHaveContinued = true });
    }
}
