using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>One decision in the making: events so far, and the session after them.</summary>
internal sealed class SessionTurn(Session session, DecisionContext decisionContext)
{
    private List<SessionEvent>? _events;

    public Session Session { get; private set; } = session;
    public IReadOnlyList<SessionEvent> Events => _events ?? (IReadOnlyList<SessionEvent>)[];
    public DecisionContext DecisionContext { get; } = decisionContext;
    public DateTimeOffset Now => DecisionContext.Now;
    public SessionOptions Options => DecisionContext.Options;

    /// <summary>The cost limit that all conditions evaluated in this decision share.</summary>
    public EvaluationBudget Budget => field ??= new();

    /// <summary>Adds an event; stamps it, and where it moves state, says from where.</summary>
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

    /// <summary>The pre-flight is through: what follows may use the worker. The event that follows says so durably.</summary>
    public void WorkerReady() => Session = SessionFold.Hold(Session, Now);

    public Decision Done(long acked = 0) => new Decision.Accepted(Session, Events) { AckedStreamSeq = acked };

    public static Decision NoOp(string code, long acked = 0) => new Decision.NoOp(code) { AckedStreamSeq = acked };

    public static Decision Refuse(ApiError code, string detail, long acked = 0) =>
        new Decision.Refused(Refusal.Of(code, detail)) { AckedStreamSeq = acked };
}
