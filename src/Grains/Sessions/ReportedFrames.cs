using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Applies a worker's frames to the session in order and collects the resulting events, so that they can be committed together.
/// </summary>
internal sealed class ReportedFrames(Session session, WorkerId worker, DecisionContext decisionContext, string? traceId)
{
    private readonly ImmutableArray<FrameReceipt>.Builder _receipts = ImmutableArray.CreateBuilder<FrameReceipt>();

    public Session Session { get; private set; } = session;
    public List<SessionEvent> Events { get; } = [];

    /// <summary>
    /// Audit entries for results, acknowledgements and preflight reports that were refused because of a stale fence. Output frames are not
    /// audited, because a stale worker could flood the log.
    /// </summary>
    public ImmutableArray<AuditEntry> Audit { get; private set; } = [];

    /// <summary>The fence that the worker acknowledged in this batch, or null if there was no acknowledgement.</summary>
    public int? AckedFence { get; private set; }
    public ImmutableArray<FrameReceipt> Receipts => _receipts.ToImmutable();

    public static ReportedFrames Of(
        Session session,
        WorkerId worker,
        DecisionContext decisionContext,
        string? traceId,
        ImmutableArray<SessionFrame> frames
    )
    {
        var batch = new ReportedFrames(session, worker, decisionContext, traceId);
        foreach (var frame in frames) batch.Take(frame);
        return batch;
    }

    private void Take(SessionFrame frame)
    {
        var decision = SessionMachine.Decide(Session, new SessionInput.Told(worker, frame), decisionContext);
        switch (decision)
        {
            case Decision.Accepted accepted:
                Session = accepted.Session;
                Events.AddRange(accepted.Events);
                if (frame is AssignmentAckFrame { Accepted: true }) AckedFence = Session.Placement.Fence;
                _receipts.Add(new(true, false, null, decision.AckedStreamSeq));
                break;
            case Decision.NoOp:
                _receipts.Add(new(true, true, null, decision.AckedStreamSeq));
                break;
            case Decision.Settled settled:
                Session = settled.Session;
                Events.AddRange(settled.Events);
                Refuse(frame, ApiError.StaleAssignment, "recorded as the step's late result", 0);
                break;
            case Decision.Refused refused:
                Refuse(frame, refused.Refusal.Code, refused.Refusal.Detail, decision.AckedStreamSeq);
                break;
            default:
                throw new InvalidOperationException($"{frame.GetType().Name} cannot be answered with {decision.GetType().Name}");
        }
    }

    private void Refuse(SessionFrame frame, string code, string detail, long acked)
    {
        _receipts.Add(new(false, false, code, acked));
        if (code != ApiError.StaleAssignment || frame is not (StepResultFrame or AssignmentAckFrame or PreflightFrame))
            return;
        var action =
            frame is StepResultFrame ? "agent.result"
            : frame is PreflightFrame ? "agent.preflight"
            : "agent.ack";
        Audit = Audit.Add(
            SessionNotices.Refused(
                Session.Id,
                Session.Tenant,
                decisionContext.By,
                decisionContext.Now,
                traceId,
                action,
                code,
                $"{frame.AssignmentId}: {detail}"
            )
        );
    }
}
