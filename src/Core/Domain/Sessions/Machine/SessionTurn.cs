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

    /// <summary>The cost limit shared by all conditions evaluated in this turn.</summary>
    public EvaluationBudget Budget => field ??= new();

    /// <summary>
    /// Appends an event and applies it to the session. Sets the event's time, actor and worker, and the previous state if the state
    /// changes.
    /// </summary>
    public void Emit(SessionEvent happened, string? by = null)
    {
        var stamped = happened with
        {
            At = Now,
            By = by ?? DecisionContext.By,
            Holder = happened is SessionAssigned assigned ? assigned.WorkerId.Value : Session.Placement.Worker?.Value ?? happened.Holder,
        };
        if (stamped is MovingEvent { To: { } to } moving)
        {
            var first = Session.LastSeq == 1;
            stamped = to == Session.State && !first ? moving with { To = null } : moving with { From = first ? null : Session.State };
        }

        if (stamped is EndingEvent ending && !Session.OpenLeases.IsEmpty) stamped = ending with { OpenLeases = Session.OpenLeases };
        Session = SessionFold.Apply(Session, stamped);
        (_events ??= new(4)).Add(stamped);
    }

    /// <summary>Marks the worker as ready after its pre-flight check. The next event makes this durable.</summary>
    public void WorkerReady() => Session = SessionFold.Hold(Session, Now);

    public Decision Done(long acked = 0) => new Decision.Accepted(Session, Events) { AckedStreamSeq = acked };

    public static Decision NoOp(string code, long acked = 0) => new Decision.NoOp(code) { AckedStreamSeq = acked };

    public static Decision Refuse(ApiError code, string detail, long acked = 0) =>
        new Decision.Refused(Refusal.Of(code, detail)) { AckedStreamSeq = acked };
}
