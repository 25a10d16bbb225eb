using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Accumulates the events of one state machine decision and the resulting session state.</summary>
internal sealed class SessionTurn(Session session, DecisionContext decisionContext)
{
    private List<SessionEvent>? _events;

    public Session Session { get; private set; } = session;
    public IReadOnlyList<SessionEvent> Events => _events ?? (IReadOnlyList<SessionEvent>)[];
    public DecisionContext DecisionContext { get; } = decisionContext;
    public DateTimeOffset Now => DecisionContext.Now;
    public SessionOptions Options => DecisionContext.Options;

    // Each of these keeps one part of the session's state. Only SessionMachine advances the run, as their Continuation directs.
    public ApprovalTracker Approvals => field ??= new(this);
    public PlacementTracker Placement => field ??= new(this);
    public TargetLockTracker Locks => field ??= new(this);
    public TakeoverTracker Takeovers => field ??= new(this);
    public OutputRecorder Output => field ??= new(this);
    public CredentialTracker Credentials => field ??= new(this);
    public CleanupTracker Cleanups => field ??= new(this);
    public StopTracker Stops => field ??= new(this);
    public RollbackTracker Rollbacks => field ??= new(this);
    public FailureHandler Failures => field ??= new(this);
    public StepPreparer Preparer => field ??= new(this);
    public LoopTracker Loops => field ??= new(this);
    public WindowTracker Window => field ??= new(this);
    public GateOpener Gates => field ??= new(this);
    public InspectionTracker Inspections => field ??= new(this);
    public DriftHandler Drift => field ??= new(this);
    public QuestionTracker Questions => field ??= new(this);
    public WorkerMoveTracker Moves => field ??= new(this);
    public WorkerLossHandler Losses => field ??= new(this);

    /// <summary>The cost limit shared by all conditions evaluated in this turn.</summary>
    public EvaluationBudget Budget => field ??= new();

    /// <summary>
    /// Appends an event and applies it to the session. Sets the event's time, actor and worker, and the previous state if the state
    /// changes.
    /// </summary>
    public void EmitEvent(SessionEvent sessionEvent, string? actor = null)
    {
        var stamped = ShellStateFold.HideValuesInMessages(Session, sessionEvent) with
        {
            OccurredAt = Now,
            CausedBy = actor ?? DecisionContext.ActorSubject,
            AssignedWorker = sessionEvent is SessionAssigned assigned
                ? assigned.WorkerId.Value
                : Session.Placement.Worker?.Value ?? sessionEvent.AssignedWorker,
        };
        if (stamped is MovingEvent { To: { } newState } transition)
        {
            var isFirst = Session.LastSeq == 1;
            stamped = newState == Session.State && !isFirst
                ? transition with { To = null }
                : transition with { From = isFirst ? null : Session.State };
        }

        if (stamped is EndingEvent ending && !Session.OpenLeases.IsEmpty) stamped = ending with { OpenLeases = Session.OpenLeases };
        Session = SessionFold.ApplyEvent(Session, stamped);
        (_events ??= new(4)).Add(stamped);
    }

    /// <summary>Fails, cancels or pauses the run immediately, without its cleanups.</summary>
    public void EmitStop(SessionState state, SessionReason? reason, string detail, string? actor = null)
    {
        SessionEvent stop = state switch
        {
            SessionState.Failed => new SessionFailed { To = state, Reason = reason, Detail = detail },
            SessionState.Cancelled => new SessionCancelled { To = state, Reason = reason, Detail = detail },
            _ => new SessionPaused { To = state, Reason = reason, Detail = detail },
        };
        EmitEvent(stop, actor);
    }

    /// <summary>Marks the worker as ready after its pre-flight check. The next event makes this durable.</summary>
    public void MarkWorkerReady() => Session = SessionFold.MarkPlacementHeld(Session, Now);

    public SessionDecision ToAcceptedDecision(long ackedStreamSeq = 0) =>
        new SessionDecision.Accepted(Session, Events) { AckedStreamSeq = ackedStreamSeq };

    public static SessionDecision CreateNoOp(string code, long ackedStreamSeq = 0) =>
        new SessionDecision.NoOp(code) { AckedStreamSeq = ackedStreamSeq };

    public static SessionDecision CreateRefusal(ApiError code, string detail, long ackedStreamSeq = 0) =>
        new SessionDecision.Refused(Refusal.Create(code, detail)) { AckedStreamSeq = ackedStreamSeq };

    public static SessionDecision? RefuseIfStepNotFound(Session session, int step) =>
        step >= 1 && step <= session.Steps.Length
            ? null
            : CreateRefusal(ApiError.NoSuchStep, $"step not found: the run has steps 1 to {session.Steps.Length}");
}
