using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Applies events to the session state. It makes no decisions: each event already records what was decided.</summary>
internal static partial class SessionFold
{
    /// <summary>Creates the initial state from the session's first event.</summary>
    public static Session CreateInitialState(SessionId id, TenantId tenant, SessionPlan plan, SessionCreated created)
    {
        if (plan.Digest != created.PlanDigest)
            throw new InvalidOperationException($"Run {id} was created with plan {created.PlanDigest}, not {plan.Digest}.");
        var steps = ImmutableArray.CreateBuilder<StepProgress>(plan.Steps.Length);
        foreach (var step in plan.Steps) steps.Add(new() { Number = step.Number });
        foreach (var estimate in PreviewFold.DeserializeEstimates(created))
            steps[estimate.StepNumber - 1] = steps[estimate.StepNumber - 1] with { Estimate = estimate };
        return new()
        {
            Id = id,
            Tenant = tenant,
            Plan = plan,
            Scripts = created.Scripts.IsDefault ? [] : created.Scripts,
            TicketId = created.TicketId,
            RequestedBy = created.RequestedBy,
            RequestedByOwner = created.RequestedByOwner,
            BreakGlass = created.BreakGlass,
            Origin = created.Origin,
            Inputs = created.Inputs,
            Facts = created.Facts,
            ParentId = created.ParentId,
            IdempotencyKey = created.IdempotencyKey,
            UseWorkers = created.UseWorkers,
            CreatedAt = created.OccurredAt,
            Traceparent = created.Traceparent,
            Steps = steps.MoveToImmutable(),
            LastSeq = 1,
            LastAt = created.OccurredAt,
        };
    }

    /// <summary>Returns the session state after applying the event.</summary>
    public static Session ApplyEvent(Session session, SessionEvent sessionEvent)
    {
        var next = ApplyEventData(session, sessionEvent);
        return sessionEvent is MovingEvent { To: { } newState } transition
            ? next with
            {
                LastSeq = session.LastSeq + 1,
                LastAt = sessionEvent.OccurredAt,
                State = newState,
                Reason = transition.StateReason,
                Detail = transition.Detail,
                MovedBy = sessionEvent.CausedBy,
                StartedAt = newState == SessionState.Executing ? next.StartedAt ?? transition.OccurredAt : next.StartedAt,
            }
            : next with { LastSeq = session.LastSeq + 1, LastAt = sessionEvent.OccurredAt };
    }

    /// <summary>Applies the changes that are specific to the event's type. The caller updates the sequence number and the state.</summary>
    private static Session ApplyEventData(Session session, SessionEvent sessionEvent) => sessionEvent switch
    {
        SessionQueued { NextTryAt: not null } e => ApplyQueuedForWindow(session, e),
        SessionQueued { Move: { } move } e => ApplyMove(MarkPlacementHeld(session, e.OccurredAt), e, move),
        SessionQueued e => ApplyQueued(session, e),
        SessionAssigned e => ApplyAssigned(session, e),
        SessionAssignmentFailed e => ApplyAssignmentFailed(session, e),
        SessionPaused { MayHaveContinued: true } e => LostCommitRules.ApplyPaused(ApplySessionPaused(CleanupRules.End(session), e), e),
        SessionPaused e => ApplySessionPaused(CleanupRules.End(session), e),
        SessionResumed e => session with { Cursor = e.NextStep, ResumedAt = e.NextStep, PauseRequested = null, IsReconciling = false },
        SessionDirective { Directive: SessionDirective.TakeOver } e => LockTakeoverRules.ApplyRequested(session, e),
        SessionDirective { Directive: SessionDirective.Yield } e => LockTakeoverRules.ApplyYielded(session, e),
        SessionDirective { Directive: SessionDirective.Reacquire } => LockTakeoverRules.ApplyReacquired(session),
        SessionDirective { Directive: SessionDirective.Reconcile } e => LostCommitRules.ApplyNoticed(session, e),
        SessionDirective { Directive: "retry" or "resume" } e => RunControlRules.ApplyContinued(session, e),
        SessionDirective { Directive: "cancel", TakenOverBy: { } undo } => session with { LocksKeptFor = undo },
        SessionDirective e => ApplyDirective(session, e),
        SessionCompleted or SessionFailed or SessionCancelled => ApplySessionEnded(CleanupRules.End(session), sessionEvent),
        ApprovalRequested e => ApplyApprovalRequested(ClearTargetWait(MarkPlacementHeld(session, e.OccurredAt)), e),
        ApprovalNotified e => session.WithApproval(e.ApprovalId, a => a with { State = ApprovalState.Notified }),
        ApprovalVoted e => session.WithApproval(e.ApprovalId, a => a with { Votes = a.Votes.Add(e.Vote) }),
        ApprovalResolved e => ApplyApprovalResolved(e.Automatic ? MarkPlacementHeld(session, e.OccurredAt) : session, e),
        ApprovalExpired e => ApplyApprovalExpired(session, e),
        PolicyDecided e => ApplyPolicyDecided(MarkPlacementHeld(session, e.OccurredAt), e),
        StepFilled e => StepDataFold.ApplyStepFilled(MarkPlacementHeld(session, e.OccurredAt), e),
        StepSkipped e => StepDataFold.ApplyStepSkipped(MarkPlacementHeld(session, e.OccurredAt), e),
        StepStarted e => ApplyStepStarted(session, e),
        InspectionStarted e => PreviewFold.ApplyStarted(MarkPlacementHeld(session, e.OccurredAt), e),
        InspectionOutput e => PreviewFold.ApplyOutput(session, e),
        InspectionEnded e => NamespaceLockRules.Choose(PreviewFold.ApplyEnded(session, e), e.Step!.Value, e.Findings),
        StepOutput e => ApplyStepOutput(session, e),
        StepHosts e => StepHostFold.ApplyHostProgress(MarkPlacementHeld(session, e.OccurredAt), e),
        StepItems e => ItemFold.Apply(MarkPlacementHeld(session, e.OccurredAt), e),
        StepFileChanged e => session with { Run = session.Run! with { LastStreamSeq = e.StreamSeq } },
        StepRowsChanged e => session with { Run = session.Run! with { LastStreamSeq = e.StreamSeq } },
        StepKubernetesRequest e => ChangedObjectFold.Apply(session, e),
        StepCompleted e => ApplyStepCompleted(session, e),
        StepFailed e => ApplyStepFailed(session, e),
        StepRetrying e => ApplyStepRetrying(session, e),
        CleanupStarted e => CleanupRules.ApplyStarted(ClearTargetWait(session), e),
        RollbackStarted e => ApplyRollbackStarted(ClearTargetWait(session), e),
        RollbackCompleted e => ApplyRollbackCompleted(session, e),
        WorkerLost e => ApplyWorkerLost(session, e),
        WorkerRecovered e => ApplyWorkerRecovered(session, e),
        CredentialLeased e => ApplyCredentialLeased(session, e),
        CredentialRevoked e => e.LeaseId is { } lease ? session with { OpenLeases = session.OpenLeases.Remove(lease) } : session,
        CertificateIssued => session,
        SessionCreated => throw new InvalidOperationException($"Run {session.Id} has already been created."),
        _ => throw new InvalidOperationException($"Cannot apply the unsupported event type {sessionEvent.Type} to a run."),
    };

    private static Session ApplyStepFailed(Session session, StepFailed e)
    {
        if (e.Reason is StepReason.ValueMissing or StepReason.Unreachable)
            session = MarkPlacementHeld(session, e.OccurredAt);
        return ApplyStepEnded(session, e, StepState.Failed, e.Reason);
    }

    private static Session ApplySessionPaused(Session session, SessionPaused e) =>
        ClearTargetWait(EndWorkerSearch(e.IsRollback ? ApplyManualRollbackPause(session, e) : session with { Rollback = null })) with
        {
            PausedAt = e.OccurredAt,
            PausedSeq = session.LastSeq + 1,
            RollbackIfStoppedBy = e.RollbackIfStoppedBy,
            PauseRequested = null,
            Takeovers = [],
            HoldsTargets = session.HoldsTargets && session.ActedOn.IsSupersetOf(SessionTargetRules.GetAllLocks(session)),
        };

    private static Session ApplyDirective(Session session, SessionDirective e)
    {
        if (e.AfterStep) session = session with { PauseRequested = e.Reason, PauseRequestedBy = e.CausedBy, PausesAfterHost = e.AfterHost };
        if (e.StopBy is not { } stopBy || session.Run is not { } execution)
            return session;
        var stop = new StopRequest(e.RollbackStep, stopBy, e.Reason) { Pauses = e.AfterStep };
        return session with { Run = execution with { Stop = e.Directive == "cancel" ? stop with { Cancels = true, RequestedBy = e.CausedBy } : stop } };
    }

    private static Session ApplySessionEnded(Session session, SessionEvent e) =>
        ClearTargetWait(EndPlacement(session, null)) with { CompletedAt = e.OccurredAt, Run = null, Rollback = null, PauseRequested = null };
}
