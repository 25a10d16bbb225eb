using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Journal;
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
internal sealed class ReportedFrameBatch(Session session, WorkerId worker, DecisionContext decisionContext, string? traceId)
{
    private readonly ImmutableArray<FrameReceipt>.Builder _receipts = ImmutableArray.CreateBuilder<FrameReceipt>();

    public Session Session { get; private set; } = session;
    public List<SessionEvent> Events { get; } = [];

    /// <summary>
    /// Audit entries for new leases, and for results, acknowledgements and preflight reports that were refused because of a stale fence.
    /// Output frames are not audited, because a stale worker could flood the log.
    /// </summary>
    public ImmutableArray<AuditEntry> AuditEntries { get; private set; } = [];

    public ImmutableArray<LeaseRow> Leases { get; private set; } = [];

    /// <summary>The fence that the worker acknowledged in this batch, or null if there was no acknowledgement.</summary>
    public int? AckedFence { get; private set; }
    public ImmutableArray<FrameReceipt> Receipts => _receipts.ToImmutable();

    public static ReportedFrameBatch FromFrames(
        Session session,
        WorkerId worker,
        DecisionContext decisionContext,
        string? traceId,
        ImmutableArray<SessionFrame> frames
    )
    {
        var batch = new ReportedFrameBatch(session, worker, decisionContext, traceId);
        foreach (var frame in frames) batch.ApplyFrame(frame);
        return batch;
    }

    private void ApplyFrame(SessionFrame frame)
    {
        var decision = SessionMachine.HandleInput(Session, new SessionInput.FrameReceived(worker, frame), decisionContext);
        switch (decision)
        {
            case SessionDecision.Accepted accepted:
                Session = accepted.Session;
                Events.AddRange(accepted.Events);
                if (frame is AssignmentAckFrame { Accepted: true }) AckedFence = Session.Placement.Fence;
                if (frame is LeaseFrame { VersionToRecord: not null } lease) AddLease(lease);
                _receipts.Add(new(true, false, null, decision.AckedStreamSeq));
                break;
            case SessionDecision.NoOp:
                _receipts.Add(new(true, true, null, decision.AckedStreamSeq));
                break;
            case SessionDecision.LateResultRecorded settled:
                Session = settled.Session;
                Events.AddRange(settled.Events);
                RefuseFrame(frame, ApiError.StaleAssignment, "the result arrived after the worker's assignment ended, but it was recorded", 0);
                break;
            case SessionDecision.Refused refused:
                RefuseFrame(frame, refused.Refusal.Code, refused.Refusal.Detail, decision.AckedStreamSeq);
                break;
            default:
                throw new InvalidOperationException($"The message {frame.GetType().Name} produced an unexpected result: {decision.GetType().Name}");
        }
    }

    private void AddLease(LeaseFrame lease)
    {
        Leases = Leases.Add(new(lease, worker, decisionContext.Now));
        if (lease.Audit is { } entry) AuditEntries = AuditEntries.Add(entry);
    }

    private void RefuseFrame(SessionFrame frame, string code, string detail, long ackedStreamSeq)
    {
        _receipts.Add(new(false, false, code, ackedStreamSeq));
        if (code != ApiError.StaleAssignment || frame is not (StepResultFrame or AssignmentAckFrame or PreflightFrame))
            return;
        var action =
            frame is StepResultFrame ? "agent.result"
            : frame is PreflightFrame ? "agent.preflight"
            : "agent.ack";
        AuditEntries = AuditEntries.Add(
            SessionAuditBuilder.CreateRefusalAuditEntry(
                Session.Id,
                Session.Tenant,
                decisionContext.ActorSubject,
                decisionContext.Now,
                traceId,
                action,
                code,
                $"{frame.AssignmentId}: {detail}"
            )
        );
    }
}
