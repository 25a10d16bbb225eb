using System.Diagnostics;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Sessions.Telemetry;

/// <summary>
/// Emits the orchestrator's trace spans. A session can wait for hours and outlive its server, so no span is held open. Each span is emitted
/// when its end is committed, using the event timestamps, as a child of the creation span whose context is stored with the session.
/// </summary>
internal static class SessionTracer
{
    /// <summary>The activity source name. Workers use the same name.</summary>
    public const string SourceName = "Cavra.Actors";

    private static readonly ActivitySource Source = new(SourceName);

    /// <summary>Starts the span for creating a session, as a child of the request's span. Returns null if there are no listeners.</summary>
    public static Activity? StartCreationSpan(CreateSession command, SessionId session) =>
        Source
            .StartActivity("session.create", ActivityKind.Internal, ParseTraceparent(command.Traceparent))
            ?.SetTag("session_id", session.Value)
            .SetTag("tenant_id", command.Actor.Tenant.Value)
            .SetTag("ticket_id", command.TicketId)
            .SetTag("runbook_id", command.Plan.RunbookId);

    /// <summary>Emits the spans that ended in this commit.</summary>
    /// <param name="votes">The traceparents of the requests that voted on the gate.</param>
    public static void EmitCompletedSpans(in CommittedTurn turn, IEnumerable<string> votes)
    {
        if (!Source.HasListeners() || turn.After.Traceparent is null) return;
        var (before, after) = (turn.Before, turn.After);
        if (after.Placement is { HeldAt: { } ready } held && (before?.Placement.HeldAt is null || before.Placement.Assignment != held.Assignment))
            EmitAssignmentSpan(after, held, GetSearchStartTime(before, held), ready, null);
        foreach (var sessionEvent in turn.Events)
        {
            switch (sessionEvent)
            {
                case SessionAssignmentFailed failed when before?.Placement.Assignment == failed.AssignmentId:
                    EmitAssignmentSpan(
                        after, before.Placement, GetSearchStartTime(before, before.Placement), failed.OccurredAt, failed.Reason.ToWireName());
                    break;
                case ApprovalResolved { Automatic: false } resolved:
                    EmitApprovalWaitSpan(after, resolved, resolved.DecidedAt, resolved.Approved ? "approved" : "rejected", votes);
                    break;
                case ApprovalExpired expired:
                    EmitApprovalWaitSpan(after, expired, expired.OccurredAt, expired.Reason, votes);
                    break;
                case StepFailed { Reason: StepReason.WorkerLost, Step: { } step } when before?.Steps[step - 1].StartedAt is { } startedAt:
                    // The worker normally emits this span, but the worker was lost.
                    using (var span = StartSpan(after, "step.execute", startedAt))
                    {
                        span?.SetTag("step_number", step)
                            .SetTag("worker_id", before.Placement.Worker?.Value)
                            .SetTag("outcome", "unknown")
                            .SetTag("reason", "worker_lost");
                        SetSpanEndTime(span?.SetStatus(ActivityStatusCode.Error, "worker_lost"), sessionEvent.OccurredAt);
                    }

                    break;
            }
        }
    }

    /// <summary>Parses a W3C traceparent. Returns the default context if the value is missing or invalid.</summary>
    public static ActivityContext ParseTraceparent(string? traceparent) =>
        ActivityContext.TryParse(traceparent, null, isRemote: true, out var context) ? context : default;

    private static void EmitAssignmentSpan(Session session, Placement placement, DateTimeOffset startTime, DateTimeOffset endTime, string? failure)
    {
        using var span = StartSpan(session, "worker.assign", startTime);
        span?.SetTag("worker_id", placement.Worker?.Value).SetTag("attempt", placement.Fence);
        if (failure is not null) span?.SetStatus(ActivityStatusCode.Error, failure);
        SetSpanEndTime(span, endTime);
    }

    private static void EmitApprovalWaitSpan(Session session, GateEvent gate, DateTimeOffset endTime, string outcome, IEnumerable<string> votes)
    {
        var links = votes.Select(ParseTraceparent).Where(c => c != default).Select(c => new ActivityLink(c)).ToArray();
        var requestedAt = session.Approvals.First(a => a.Id == gate.ApprovalId).Request.RequestedAt;
        using var span = StartSpan(session, "approval.wait", requestedAt, links);
        SetSpanEndTime(span?.SetTag("approval_id", gate.ApprovalId.Value).SetTag("outcome", outcome), endTime);
    }

    private static Activity? StartSpan(Session session, string name, DateTimeOffset startTime, ActivityLink[]? links = null) =>
        Source.StartActivity(name, ActivityKind.Internal, ParseTraceparent(session.Traceparent), links: links, startTime: startTime)
            ?.SetTag("session_id", session.Id.Value).SetTag("tenant_id", session.Tenant.Value);

    private static void SetSpanEndTime(Activity? span, DateTimeOffset endTime) => span?.SetEndTime(endTime.UtcDateTime);

    // The first search for a worker starts when the session is created. A later search starts with its assignment.
    private static DateTimeOffset GetSearchStartTime(Session? before, Placement placement) =>
        before is { CurrentStep: null, AssignmentRetries: 0 } ? before.CreatedAt : placement.Since;
}
