using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Runbooks.Expressions;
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

    // Each of these keeps one part of the session's state. None of them advances the run, which only SessionMachine does.
    public ApprovalTracker Approvals => field ??= new(this);
    public PlacementTracker Placement => field ??= new(this);
    public TargetLockTracker Locks => field ??= new(this);
    public TakeoverTracker Takeovers => field ??= new(this);
    public OutputRecorder Output => field ??= new(this);
    public CredentialTracker Credentials => field ??= new(this);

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
