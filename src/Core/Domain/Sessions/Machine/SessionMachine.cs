using System.Diagnostics;
using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Sessions.Machine.SessionInput;
using static Cavra.Actors.Sessions.SessionState;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// The session state machine. It is pure: no clock, ID generation or I/O. <see cref="Route"/> lists every combination of state and input,
/// and a test enumerates them to generate tests/Grains.Tests/Snapshots/session-states.md.
/// </summary>
internal static partial class SessionMachine
{
    /// <summary>Applies an input to the session and returns the resulting events, a no-op or a refusal.</summary>
    public static Decision Decide(Session? session, SessionInput input, DecisionContext decisionContext)
    {
        if (session is not null) return Route(new(session, decisionContext), session, input);
        return input is Asked(CreateSession create)
            ? Create(create, decisionContext)
            : SessionTurn.Refuse(ApiError.NotFound, $"run {decisionContext.Session} not found");
    }

    private static Decision Route(SessionTurn turn, Session session, SessionInput input) => (session.State, input) switch
    {
        (_, Asked(CreateSession)) => SessionTurn.Refuse(ApiError.AlreadyExists, $"run {session.Id} already exists"),

        // The server reports leases after its ledger has verified ownership. A revocation is recorded even if it arrives late.
        (Completed or Failed or Cancelled, Told(_, LeaseFrame)) => SessionTurn.NoOp("already_ended"),
        (_, Told(var worker, LeaseFrame lease)) => NoteLease(turn, worker, lease),

        // Accept frames only from the current assignment (invariant I6).
        (_, Told told) when !session.IsCurrent(told.Worker, told.Frame.AssignmentId) => Late(turn, told),
        (_, Told(_, CertificateFrame certificate)) => NoteCertificate(turn, certificate),

        // A terminal state never changes (invariant I4).
        (Completed or Failed or Cancelled, Asked(DecideStep vote)) => NotOpen(session, vote),
        (Completed or Failed or Cancelled, Asked(GiveDirective)) =>
            SessionTurn.Refuse(ApiError.NotPaused, $"the run is not paused (state: {session.State.WireName()})"),
        (Completed or Failed or Cancelled, Asked) =>
            SessionTurn.Refuse(ApiError.AlreadyEnded, $"the run has already ended (state: {session.State.WireName()})"),
        (Completed or Failed or Cancelled, Offered or TaskSeen or TargetsSeen or OpinionSeen or TimePassed) => SessionTurn.NoOp("already_ended"),
        (Completed or Failed or Cancelled, WorkerGone or WorkerBack or WorkerWanted) => SessionTurn.NoOp("already_ended"),

        (Queued or AssigningWorker or WaitingForApproval or Executing, Asked(PauseSession pause)) => Pause(turn, pause),
        (Paused, Asked(PauseSession)) => SessionTurn.NoOp("already_paused"),
        (SessionState.Rollback, Asked(PauseSession)) =>
            SessionTurn.Refuse(ApiError.RollbackRunning, "a rollback in progress cannot be paused; cancel the run to stop it"),

        (Queued or AssigningWorker or WaitingForApproval or Executing or Paused or SessionState.Rollback, Asked(CancelSession cancel)) =>
            Cancel(turn, cancel),

        (Paused, Asked(AnswerStep answer)) => Answer(turn, answer),
        (Queued or AssigningWorker or WaitingForApproval or Executing or SessionState.Rollback, Asked(AnswerStep answer)) =>
            RefuseStaleAnswer(session, answer),

        (Paused, Asked(GiveDirective directive)) => Direct(turn, directive),
        (Queued or AssigningWorker or WaitingForApproval or Executing or SessionState.Rollback, Asked(GiveDirective)) =>
            SessionTurn.Refuse(ApiError.NotPaused, $"this action requires a paused run (current state: {session.State.WireName()})"),

        (Executing or WaitingForApproval or Paused, Asked(RollBackSession rollback)) => RollBackByHand(turn, rollback),
        (Queued or AssigningWorker, Asked(RollBackSession)) => SessionTurn.Refuse(ApiError.NothingToRollBack, "no step has run yet"),
        (SessionState.Rollback, Asked(RollBackSession)) => SessionTurn.Refuse(ApiError.RollbackRunning, "a rollback is already in progress"),

        (WaitingForApproval, Asked(DecideStep vote)) => FindGate(session, vote),
        (Queued or AssigningWorker or Executing or Paused or SessionState.Rollback, Asked(DecideStep vote)) => NotOpen(session, vote),

        (Queued or SessionState.Rollback, Offered offer) when session.Placement.Kind == PlacementKind.Seeking => Assign(turn, offer),
        (_, Offered) => SessionTurn.NoOp("not_seeking"),

        (AssigningWorker or SessionState.Rollback, Told(_, AssignmentAckFrame ack)) when session.Placement.Kind == PlacementKind.Offered =>
            Acked(turn, ack),
        (AssigningWorker or SessionState.Rollback, Told(_, PreflightFrame preflight)) when session.Placement.Kind == PlacementKind.Offered =>
            Preflight(turn, preflight),
        (_, Told(_, AssignmentAckFrame or PreflightFrame)) => SessionTurn.NoOp("duplicate"),

        (Executing or SessionState.Rollback, Told(_, StepStartedFrame f)) when Runs(session, f.StepNumber, f.Attempt, f.IsRollback) => Started(turn),
        (Executing or SessionState.Rollback, Told(_, StepOutputFrame f)) when Runs(session, f.StepNumber, f.Attempt, f.IsRollback) => Output(turn, f),
        (Executing or SessionState.Rollback, Told(_, StepResultFrame f)) when Runs(session, f.StepNumber, f.Attempt, f.IsRollback) => Result(turn, f),
        (_, Told told) => Late(turn, told),

        (WaitingForApproval, TaskSeen seen) => SeeTask(turn, seen.Task),
        (Queued or AssigningWorker or Executing or Paused or SessionState.Rollback, TaskSeen) => SessionTurn.NoOp("not_awaiting_approval"),

        (AssigningWorker or Executing, TargetsSeen) => SeeTargets(turn),
        (_, TargetsSeen) => SessionTurn.NoOp("not_waiting"),

        (Executing, OpinionSeen seen) => SeeOpinion(turn, seen),
        (_, OpinionSeen) => SessionTurn.NoOp("not_waiting"),

        (_, WorkerGone gone) when !session.IsCurrent(gone.Worker, gone.Assignment) => SessionTurn.NoOp("stale_assignment"),
        (_, WorkerBack back) when !session.IsCurrent(back.Worker, back.Assignment) => SessionTurn.NoOp("stale_assignment"),
        (AssigningWorker or WaitingForApproval or Executing or Paused or SessionState.Rollback, WorkerGone gone) => LoseWorker(turn, gone),
        (AssigningWorker or WaitingForApproval or Executing or Paused or SessionState.Rollback, WorkerBack back) =>
            HandleWorkerReconnected(turn, back),
        (WaitingForApproval or Paused, WorkerWanted wanted) when session.IsCurrent(wanted.Worker, wanted.Assignment) => LetWorkerGo(turn, wanted),
        (_, WorkerWanted) => SessionTurn.NoOp("not_waiting"),

        (Queued, TimePassed) => QueueTime(turn),
        (AssigningWorker, TimePassed passed) => AckTime(turn, passed.AckedAt),
        (Executing, TimePassed) => RunTime(turn),
        (SessionState.Rollback, TimePassed passed) => RollbackTime(turn, passed.AckedAt),
        (Paused, TimePassed) => QuestionTime(turn),
        (WaitingForApproval, TimePassed) => SessionTurn.NoOp("not_due"),

        _ => throw new UnreachableException($"The input {input.GetType().Name} is not supported while the run is in the {session.State} state."),
    };

    private static Decision Create(CreateSession create, DecisionContext decisionContext)
    {
        var plan = create.Plan;
        if (plan.Steps.FirstOrDefault(s => s.Omitted is null && s.Decision.Verdict == Cavra.Actors.Policy.Verdict.Deny) is { } denied)
        {
            var refusal = Refusal.Of(ApiError.PolicyDenied, $"step {denied.Number} ({denied.Name}): {denied.Decision.Reason}");
            return new Decision.Refused(refusal with { Rules = denied.Decision.Rules });
        }

        var created = new SessionCreated
        {
            At = decisionContext.Now,
            By = decisionContext.By,
            TicketId = create.TicketId,
            RequestedBy = create.Actor.Subject,
            RequestedByOwner = create.Actor.Owner,
            BreakGlass = create.BreakGlass,
            Origin = create.Origin,
            Inputs = create.Inputs,
            Facts = create.Facts,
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
        var turn = new SessionTurn(SessionFold.Begin(decisionContext.Session, create.Actor.Tenant, plan, created), decisionContext);
        GoOnAfterPeople(turn);
        return new Decision.Accepted(turn.Session, [created, .. turn.Events]);
    }
}
