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
internal static class SessionSpans
{
    /// <summary>The activity source name. Workers use the same name.</summary>
    public const string SourceName = "Cavra.Actors";

    private static readonly ActivitySource Source = new(SourceName);

    /// <summary>Starts the span for creating a session, as a child of the request's span. Returns null if there are no listeners.</summary>
    public static Activity? Create(CreateSession create, SessionId session) =>
        Source
            .StartActivity("session.create", ActivityKind.Internal, Context(create.Traceparent))
            ?.SetTag("session_id", session.Value)
            .SetTag("tenant_id", create.Actor.Tenant.Value)
            .SetTag("ticket_id", create.TicketId)
            .SetTag("runbook_id", create.Plan.RunbookId);

    /// <summary>Emits the spans that ended in this commit.</summary>
    /// <param name="votes">The traceparents of the requests that voted on the gate.</param>
    public static void Write(in CommittedTurn turn, IEnumerable<string> votes)
    {
        if (!Source.HasListeners() || turn.After.Traceparent is null) return;
        var (before, after) = (turn.Before, turn.After);
        if (after.Placement is { HeldAt: { } ready } held && (before?.Placement.HeldAt is null || before.Placement.Assignment != held.Assignment))
            Assignment(after, held, Since(before, held), ready, null);
        foreach (var happened in turn.Events)
        {
            switch (happened)
            {
                case SessionAssignmentFailed failed when before?.Placement.Assignment == failed.AssignmentId:
                    Assignment(after, before.Placement, Since(before, before.Placement), failed.At, failed.Reason.WireName());
                    break;
                case ApprovalResolved { Automatic: false } resolved:
                    Wait(after, resolved, resolved.DecidedAt, resolved.Approved ? "approved" : "rejected", votes);
                    break;
                case ApprovalExpired expired:
                    Wait(after, expired, expired.At, expired.Reason, votes);
                    break;
                case StepFailed { Reason: StepReason.WorkerLost, Step: { } step } when before?.Steps[step - 1].StartedAt is { } began:
                    // The worker normally emits this span, but the worker was lost.
                    using (var span = Begin(after, "step.execute", began))
                    {
                        span?.SetTag("step_number", step)
                            .SetTag("worker_id", before.Placement.Worker?.Value)
                            .SetTag("outcome", "unknown")
                            .SetTag("reason", "worker_lost");
                        End(span?.SetStatus(ActivityStatusCode.Error, "worker_lost"), happened.At);
                    }

                    break;
            }
        }
    }

    /// <summary>Parses a W3C traceparent. Returns the default context if the value is missing or invalid.</summary>
    public static ActivityContext Context(string? traceparent) =>
        ActivityContext.TryParse(traceparent, null, isRemote: true, out var context) ? context : default;

    private static void Assignment(Session session, Placement placement, DateTimeOffset since, DateTimeOffset until, string? failure)
    {
        using var span = Begin(session, "worker.assign", since);
        span?.SetTag("worker_id", placement.Worker?.Value).SetTag("attempt", placement.Fence);
        if (failure is not null) span?.SetStatus(ActivityStatusCode.Error, failure);
        End(span, until);
    }

    private static void Wait(Session session, GateEvent gate, DateTimeOffset until, string outcome, IEnumerable<string> votes)
    {
        var links = votes.Select(Context).Where(c => c != default).Select(c => new ActivityLink(c)).ToArray();
        var asked = session.Approvals.First(a => a.Id == gate.ApprovalId).Request.RequestedAt;
        using var span = Begin(session, "approval.wait", asked, links);
        End(span?.SetTag("approval_id", gate.ApprovalId.Value).SetTag("outcome", outcome), until);
    }

    private static Activity? Begin(Session session, string name, DateTimeOffset since, ActivityLink[]? links = null) =>
        Source.StartActivity(name, ActivityKind.Internal, Context(session.Traceparent), links: links, startTime: since)
            ?.SetTag("session_id", session.Id.Value).SetTag("tenant_id", session.Tenant.Value);

    private static void End(Activity? span, DateTimeOffset until) => span?.SetEndTime(until.UtcDateTime);

    // The first search for a worker starts when the session is created. A later search starts with its assignment.
    private static DateTimeOffset Since(Session? before, Placement placement) =>
        before is { CurrentStep: null, AssignmentRetries: 0 } ? before.CreatedAt : placement.Since;
}
