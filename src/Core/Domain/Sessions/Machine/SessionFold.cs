using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Applies events to the session state. It makes no decisions: each event already records what was decided.</summary>
internal static partial class SessionFold
{
    /// <summary>Creates the initial state from the session's first event.</summary>
    public static Session Begin(SessionId id, TenantId tenant, SessionPlan plan, SessionCreated created)
    {
        if (plan.Digest != created.PlanDigest)
            throw new InvalidOperationException($"Run {id} was created with plan {created.PlanDigest}, not {plan.Digest}.");
        var steps = ImmutableArray.CreateBuilder<StepProgress>(plan.Steps.Length);
        foreach (var step in plan.Steps) steps.Add(new() { Number = step.Number });
        return new()
        {
            Id = id,
            Tenant = tenant,
            Plan = plan,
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
            CreatedAt = created.At,
            Traceparent = created.Traceparent,
            Steps = steps.MoveToImmutable(),
            LastSeq = 1,
            LastAt = created.At,
        };
    }

    /// <summary>Returns the session state after applying the event.</summary>
    public static Session Apply(Session session, SessionEvent happened)
    {
        var next = happened switch
        {
            SessionQueued e => Queued(session, e),
            SessionAssigned e => Assigned(session, e),
            SessionAssignmentFailed e => AssignmentFailed(session, e),
            SessionPaused e => Unwaiting(EndSearch(e.IsRollback ? RollbackAsks(session, e) : session with { Rollback = null })) with
            {
                PausedAt = happened.At,
                PausedSeq = session.LastSeq + 1,
                RollbackIfStoppedBy = e.RollbackIfStoppedBy,
                PauseRequested = null,
                HoldsTargets = session.HoldsTargets && session.ActedOn.IsSupersetOf(SessionTargets.Of(session.Plan)),
            },
            SessionResumed e => session with { Cursor = e.NextStep, ResumedAt = e.NextStep, PauseRequested = null },
            SessionDirective e => Directed(session, e),
            SessionCompleted or SessionFailed or SessionCancelled => End(session, happened),
            ApprovalRequested e => Requested(Unwaiting(Hold(session, e.At)), e),
            ApprovalNotified e => session.WithApproval(e.ApprovalId, a => a with { State = ApprovalState.Notified }),
            ApprovalVoted e => session.WithApproval(e.ApprovalId, a => a with { Votes = a.Votes.Add(e.Vote) }),
            ApprovalResolved e => Resolved(e.Automatic ? Hold(session, e.At) : session, e),
            ApprovalExpired e => Expired(session, e),
            PolicyDecided e => Decided(Hold(session, e.At), e),
            StepFilled e => StepDataFold.Filled(Hold(session, e.At), e),
            StepSkipped e => StepDataFold.Skipped(Hold(session, e.At), e),
            StepStarted e => Started(session, e),
            StepOutput e => Output(session, e),
            StepHosts e => StepHostFold.Told(session, e),
            StepCompleted e => Completed(session, e),
            StepFailed e => StepOver(e.Reason == StepReason.ValueMissing ? Hold(session, e.At) : session, e, StepState.Failed, e.Reason),
            StepRetrying e => Retrying(session, e),
            RollbackStarted e => RollbackBegins(Unwaiting(session), e),
            RollbackCompleted e => RollbackOver(session, e),
            WorkerLost e => Lost(session, e),
            WorkerRecovered e => Recovered(session, e),
            CredentialLeased e => Leased(session, e),
            CredentialRevoked e => e.LeaseId is { } lease ? session with { OpenLeases = session.OpenLeases.Remove(lease) } : session,
            CertificateIssued => session,
            SessionCreated => throw new InvalidOperationException($"Run {session.Id} has already been created."),
            _ => throw new InvalidOperationException($"Cannot apply the unsupported event type {happened.Type} to a run."),
        };
        return happened is MovingEvent { To: { } to } moving
            ? next with
            {
                LastSeq = session.LastSeq + 1,
                LastAt = happened.At,
                State = to,
                Reason = moving.StateReason,
                Detail = moving.Detail,
                MovedBy = happened.By,
                StartedAt = to == SessionState.Executing ? next.StartedAt ?? moving.At : next.StartedAt,
            }
            : next with { LastSeq = session.LastSeq + 1, LastAt = happened.At };
    }

    private static Session Directed(Session session, SessionDirective e)
    {
        if (e.AfterStep) session = session with { PauseRequested = e.Reason, PauseRequestedBy = e.By, PausesAfterHost = e.AfterHost };
        return e.StopBy is { } stopBy && session.Run is { } run
            ? session with { Run = run with { Stop = new(e.RollbackStep, stopBy, e.Reason) { Pauses = e.AfterStep } } }
            : session;
    }

    private static Session End(Session session, SessionEvent e) =>
        Unwaiting(Leave(session, null)) with { CompletedAt = e.At, Run = null, Rollback = null, PauseRequested = null };
}
