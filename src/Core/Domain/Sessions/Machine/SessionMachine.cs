using System.Diagnostics;
using Cavra.Actors.Approvals;
using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.BreakGlass;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Sessions.Machine.SessionInput;
using static Cavra.Actors.Sessions.SessionState;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// The session state machine. It is pure: no clock, ID generation or I/O. <see cref="RouteInput"/> handles every combination of state and input,
/// and a test enumerates them to generate tests/Domain.Tests/Snapshots/session-states.md.
/// </summary>
internal static partial class SessionMachine
{
    /// <summary>Applies an input to the session and returns the resulting events, a no-op or a refusal.</summary>
    public static SessionDecision HandleInput(Session? session, SessionInput input, DecisionContext decisionContext)
    {
        var emergencyLogin = input is CommandReceived(var command) ? command.Actor.EmergencyLogin : null;
        if (session is { IsReconciling: true, Ended: false })
            return EmergencyLoginRules.MarkDirectives(RouteWhileReconciling(session, input, decisionContext), emergencyLogin);
        if (session is not null) return EmergencyLoginRules.MarkDirectives(RouteInput(new(session, decisionContext), session, input), emergencyLogin);
        return input is CommandReceived(CreateSession create)
            ? HandleCreateSession(create, decisionContext)
            : SessionTurn.CreateRefusal(ApiError.NotFound, $"run {decisionContext.Session} not found");
    }

    private static SessionDecision RouteInput(SessionTurn turn, Session session, SessionInput input) => input switch
    {
        CommandReceived(CancelSession { IsWithdrawal: true }) when !WithdrawalRules.CanWithdraw(session) => SessionTurn.CreateNoOp("has_changes"),
        CommandReceived(DecideStep { Approved: true }) when session.OpenApproval is not null
            && WithdrawalRules.FindReason(session, turn.DecisionContext) is { } reason =>
            SessionTurn.CreateRefusal(ApiError.NotAwaitingApproval, reason),
        CommandReceived(var command) when RunControlRules.FindRefusal(session, command, turn.DecisionContext) is { } refusal =>
            new SessionDecision.Refused(refusal),
        CommandReceived(var command) when LockTakeoverRules.MustReacquire(session, command) => ReacquireAndRouteCommand(turn, input),
        CommandReceived => RouteCommand(turn, session, input),
        TimePassed when WindowRules.IsMissed(session, turn.DecisionContext) => Accept(turn, turn.Window.FailAsMissed()),
        TimePassed when PlacementTracker.IsIdleOnOutdatedWorker(session) => turn.Placement.LeaveOutdatedWorker(),
        FrameReceived => RouteFrame(turn, session, input),
        _ => RouteNotification(turn, session, input),
    };

    private static SessionDecision RouteCommand(SessionTurn turn, Session session, SessionInput input) => (session.State, input) switch
    {
        (_, CommandReceived(CreateSession)) => SessionTurn.CreateRefusal(ApiError.AlreadyExists, $"run {session.Id} already exists"),

        // A terminal state never changes (invariant I4).
        (Completed or Failed or Cancelled, CommandReceived(DecideStep vote)) => ApprovalTracker.RefuseUnmatchedVote(session, vote),
        (Completed or Failed or Cancelled, CommandReceived(GiveDirective)) =>
            SessionTurn.CreateRefusal(ApiError.NotPaused, $"the run is not paused (state: {session.State.ToWireName()})"),
        (Completed or Failed or Cancelled, CommandReceived) =>
            SessionTurn.CreateRefusal(ApiError.AlreadyEnded, $"the run has already ended (state: {session.State.ToWireName()})"),

        (_, CommandReceived(PauseSession or RollBackSession)) when session.Cleanup is not null =>
            SessionTurn.CreateRefusal(ApiError.RollbackRunning, "the cleanup is running; wait for it, or cancel the run to stop it"),
        (Queued or AssigningWorker or WaitingForApproval or Executing, CommandReceived(PauseSession pause)) => turn.Stops.HandlePause(pause),
        (Paused, CommandReceived(PauseSession)) => SessionTurn.CreateNoOp("already_paused"),
        (SessionState.Rollback, CommandReceived(PauseSession)) =>
            SessionTurn.CreateRefusal(ApiError.RollbackRunning, "a rollback in progress cannot be paused; cancel the run to stop it"),

        (Queued or AssigningWorker or WaitingForApproval or Executing or Paused or SessionState.Rollback, CommandReceived(CancelSession cancel)) =>
            HandleCancel(turn, cancel),

        (Paused, CommandReceived(AnswerStep answer)) => HandleAnswer(turn, answer),
        (Queued or AssigningWorker or WaitingForApproval or Executing or SessionState.Rollback, CommandReceived(AnswerStep answer)) =>
            QuestionTracker.RefuseStaleAnswer(session, answer),

        (Paused, CommandReceived(GiveDirective directive)) => HandleDirective(turn, directive),
        (Queued or AssigningWorker or WaitingForApproval or Executing or SessionState.Rollback, CommandReceived(GiveDirective)) =>
            SessionTurn.CreateRefusal(ApiError.NotPaused, $"this action requires a paused run (current state: {session.State.ToWireName()})"),

        (Executing or WaitingForApproval or Paused, CommandReceived(RollBackSession rollback)) => HandleRollbackRequest(turn, rollback),
        (Queued or AssigningWorker, CommandReceived(RollBackSession)) => SessionTurn.CreateRefusal(ApiError.NothingToRollBack, "no step has run yet"),
        (SessionState.Rollback, CommandReceived(RollBackSession)) =>
            SessionTurn.CreateRefusal(ApiError.RollbackRunning, "a rollback is already in progress"),

        (_, CommandReceived(TakeOverLocks takeover)) => turn.Takeovers.HandleTakeover(takeover),
        (_, CommandReceived(YieldLocks request)) => turn.Takeovers.HandleYield(request),

        (WaitingForApproval, CommandReceived(DecideStep vote)) => ApprovalTracker.RouteVoteToApproval(session, vote),
        (Queued or AssigningWorker or Executing or Paused or SessionState.Rollback, CommandReceived(DecideStep vote)) =>
            ApprovalTracker.RefuseUnmatchedVote(session, vote),

        _ => throw CreateUnsupportedInputException(session, input),
    };

    private static SessionDecision RouteFrame(SessionTurn turn, Session session, SessionInput input) => (session.State, input) switch
    {
        // The server reports leases after its ledger has verified ownership. A revocation is recorded even if it arrives late.
        (Completed or Failed or Cancelled, FrameReceived(_, LeaseFrame)) => SessionTurn.CreateNoOp("already_ended"),
        (_, FrameReceived(var worker, LeaseFrame lease)) => turn.Credentials.HandleLease(worker, lease),

        // Accept frames only from the current assignment (invariant I6).
        (_, FrameReceived report) when !session.IsCurrentAssignment(report.Worker, report.Frame.AssignmentId) => HandleStaleFrame(turn, report),
        (_, FrameReceived(_, CertificateFrame certificate)) => turn.Credentials.HandleCertificate(certificate),

        (AssigningWorker or SessionState.Rollback, FrameReceived(_, AssignmentAckFrame ack)) when session.Placement.Kind == PlacementKind.Offered =>
            HandleAssignmentAck(turn, ack),
        (AssigningWorker or SessionState.Rollback, FrameReceived(_, PreflightFrame preflight)) when session.Placement.Kind == PlacementKind.Offered =>
            HandlePreflightResult(turn, preflight),
        (_, FrameReceived(_, AssignmentAckFrame or PreflightFrame)) => SessionTurn.CreateNoOp("duplicate"),

        (Executing or SessionState.Rollback, FrameReceived(_, StepStartedFrame f))
            when session.IsAttemptRunning(f.StepNumber, f.Attempt, f.IsRollback) => turn.Output.HandleStepStarted(),
        (Executing or SessionState.Rollback, FrameReceived(_, StepOutputFrame f))
            when session.IsAttemptRunning(f.StepNumber, f.Attempt, f.IsRollback) => turn.Output.HandleChunk(f),
        (Executing or SessionState.Rollback, FrameReceived(_, StepResultFrame f))
            when session.IsAttemptRunning(f.StepNumber, f.Attempt, f.IsRollback) => HandleResultFrame(turn, f),
        (_, FrameReceived report) => HandleStaleFrame(turn, report),

        _ => throw CreateUnsupportedInputException(session, input),
    };

    /// <summary>Routes the inputs that report a change in a worker, an approval, a target lock, external policy or the time.</summary>
    private static SessionDecision RouteNotification(SessionTurn turn, Session session, SessionInput input) => (session.State, input) switch
    {
        // A terminal state never changes (invariant I4).
        (Completed or Failed or Cancelled, WorkerOffered or ApprovalUpdated or TargetLocksChecked or ExternalPolicyEvaluated or TimePassed) =>
            SessionTurn.CreateNoOp("already_ended"),
        (Completed or Failed or Cancelled, WorkerDisconnected or WorkerReconnected or WorkerReleaseRequested) =>
            SessionTurn.CreateNoOp("already_ended"),

        (Queued or SessionState.Rollback, WorkerOffered offer) when session.Placement.Kind == PlacementKind.Seeking =>
            turn.Placement.HandleOffer(offer),
        (_, WorkerOffered) => SessionTurn.CreateNoOp("not_seeking"),

        (WaitingForApproval, ApprovalUpdated update) => HandleApprovalUpdate(turn, update.Snapshot),
        (Queued or AssigningWorker or Executing or Paused or SessionState.Rollback, ApprovalUpdated) =>
            SessionTurn.CreateNoOp("not_awaiting_approval"),

        (Queued or AssigningWorker or Executing, TargetLocksChecked) => HandleTargetLocksChecked(turn),
        (_, TargetLocksChecked) => SessionTurn.CreateNoOp("not_waiting"),

        (Executing, ExternalPolicyEvaluated evaluation) => HandleExternalPolicyDecision(turn, evaluation),
        (_, ExternalPolicyEvaluated) => SessionTurn.CreateNoOp("not_waiting"),

        (_, WorkerDisconnected gone) when !session.IsCurrentAssignment(gone.Worker, gone.Assignment) => SessionTurn.CreateNoOp("stale_assignment"),
        (_, WorkerReconnected back) when !session.IsCurrentAssignment(back.Worker, back.Assignment) => SessionTurn.CreateNoOp("stale_assignment"),
        (AssigningWorker or WaitingForApproval or Executing or Paused or SessionState.Rollback, WorkerDisconnected gone) =>
            HandleWorkerDisconnected(turn, gone),
        (AssigningWorker or WaitingForApproval or Executing or Paused or SessionState.Rollback, WorkerReconnected back) =>
            turn.Placement.HandleReconnect(back),
        (WaitingForApproval or Paused, WorkerReleaseRequested request) when session.IsCurrentAssignment(request.Worker, request.Assignment) =>
            turn.Placement.HandleReleaseRequest(request),
        (_, WorkerReleaseRequested) => SessionTurn.CreateNoOp("not_waiting"),

        (Queued, TimePassed) => turn.Placement.CheckQueueTimeout(),
        (AssigningWorker, TimePassed passed) => turn.Placement.CheckAssignmentTimeout(passed.AckedAt),
        (Executing, TimePassed) => CheckStepDeadlines(turn),
        (SessionState.Rollback, TimePassed passed) => CheckRollbackDeadlines(turn, passed.AckedAt),
        (Paused, TimePassed) => CheckQuestionTimeout(turn),
        (WaitingForApproval, TimePassed) => SessionTurn.CreateNoOp("not_due"),

        _ => throw CreateUnsupportedInputException(session, input),
    };

    private static UnreachableException CreateUnsupportedInputException(Session session, SessionInput input) =>
        new($"The input {input.GetType().Name} is not supported while the run is in the {session.State} state.");

    private static SessionDecision HandleCreateSession(CreateSession create, DecisionContext decisionContext)
    {
        if (EmergencyLoginRules.CheckStart(create, decisionContext.Now) is { } limited) return new SessionDecision.Refused(limited);
        var plan = create.Plan;
        if (plan.Steps.FirstOrDefault(s => s.Omitted is null && s.Decision.Verdict == Cavra.Actors.Policy.Verdict.Deny) is { } denied)
        {
            var step = new StepLabeler(plan).MentionWithName(denied.Number);
            var refusal = Refusal.Create(ApiError.PolicyDenied, $"{step}: {denied.Decision.Reason}");
            return new SessionDecision.Refused(refusal with { Rules = denied.Decision.Rules });
        }

        var created = new SessionCreated
        {
            OccurredAt = decisionContext.Now,
            CausedBy = decisionContext.ActorSubject,
            TicketId = create.TicketId,
            RequestedBy = create.Actor.Subject,
            RequestedByOwner = create.Actor.Owner,
            BreakGlass = create.BreakGlass,
            Origin = EmergencyLoginRules.MarkOrigin(create),
            Inputs = create.Inputs,
            Facts = create.Facts,
            Estimates = PreviewFold.SerializeEstimates(create),
            Scripts = create.Scripts,
            ParentId = create.ParentId,
            IdempotencyKey = create.Idempotency?.Key,
            RunbookId = plan.RunbookId,
            RunbookVersion = plan.RunbookVersion,
            RunbookDigest = plan.RunbookDigest,
            PlanDigest = plan.Digest,
            Title = plan.Title,
            Environment = plan.Environment,
            EnvironmentProfile = plan.EnvironmentProfile,
            ValidationMode = plan.ValidationMode,
            SandboxProfile = plan.SandboxProfile,
            StepCount = plan.Steps.Length,
            UseWorkers = create.UseWorkers,
            Traceparent = create.Traceparent,
        };
        var turn = new SessionTurn(SessionFold.CreateInitialState(decisionContext.Session, create.Actor.Tenant, plan, created), decisionContext);
        Continue(turn, Continuation.Resume);
        return new SessionDecision.Accepted(turn.Session, [created, .. turn.Events]);
    }

    private static SessionDecision HandleTargetLocksChecked(SessionTurn turn)
    {
        var session = turn.Session;
        if (session.TargetsWaitSince is null || session.Placement.Kind == PlacementKind.Offered) return SessionTurn.CreateNoOp("not_waiting");
        var canContinue = session.Placement.Ready && turn.DecisionContext.Targets is { Taken: true };
        return canContinue ? Accept(turn, Continuation.AdvanceWithoutDelay) : turn.Locks.UpdateHolder();
    }

    /// <summary>
    /// Accepts an otherwise valid command only if the yielded locks are back. It does not wait for them, because the operator must be able to
    /// see the other run's result first.
    /// </summary>
    private static SessionDecision ReacquireAndRouteCommand(SessionTurn turn, SessionInput input)
    {
        var targets = PauseMessages.FormatNameList([.. turn.Session.YieldedTargets]);
        turn.EmitEvent(new SessionDirective { Directive = SessionDirective.Reacquire, Reason = $"locked {targets} again" });
        var decision = RouteCommand(turn, turn.Session, input);
        if (decision is not SessionDecision.Accepted)
            return decision;
        return turn.DecisionContext.Reacquisition switch
        {
            { Taken: true } => decision,
            { Locks: [var held, ..] } => SessionTurn.CreateRefusal(
                ApiError.TargetLocked, $"{held.Target} is locked by run {held.HeldBySession}. Try again when that run has ended"),
            _ => SessionTurn.CreateRefusal(ApiError.Unavailable, $"could not lock {targets}; try again"),
        };
    }

    private static SessionDecision HandleApprovalUpdate(SessionTurn turn, Approval approval)
    {
        var open = turn.Session.OpenApproval!;
        if (approval.Id != open.Id) return SessionTurn.CreateNoOp("other_approval");
        var isDecided = approval.State is ApprovalState.Approved or ApprovalState.Rejected;
        if (!isDecided && StepCheckRules.CheckRequest(turn.Session, open.Request.StepNumbers, turn.DecisionContext) is { } denied)
        {
            turn.Approvals.VoidOpen();
            return Accept(turn, turn.Failures.StopAtDeniedStep(turn.Session.GetNextStepNumber(), denied));
        }

        var isApproved = turn.Approvals.RecordUpdate(approval);
        return Accept(turn, isApproved ? Continuation.Advance : Continuation.Wait);
    }
}
