using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Notifications;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Approvals;

/// <summary>Converts approval events to audit entries and outbox notifications.</summary>
internal static class ApprovalProjection
{
    /// <summary>Returns one audit entry per event (invariant I8).</summary>
    public static IReadOnlyList<AuditEntry> BuildAuditEntries(
        Approval approval,
        ImmutableArray<ApprovalEvent> events,
        Actor actor,
        string? traceId,
        DateTimeOffset now
    )
    {
        var rows = new List<AuditEntry>(events.Length);
        foreach (var e in events)
        {
            var (action, detail) = e switch
            {
                ApprovalEvent.Opened => ("approval.request", approval.Request.Quorum),
                ApprovalEvent.Notified => ("approval.notify", null),
                ApprovalEvent.Reminded => ("approval.remind", null),
                ApprovalEvent.Voted voted => (
                    "approval.vote",
                    (voted.Vote.Approved ? "for" : "against") + (voted.Vote.BreakGlass is { } breakGlassId ? $", break-glass {breakGlassId}" : "")
                        + ApprovalAuthorityFormatter.FormatBasisSuffix(voted.Vote)
                ),
                ApprovalEvent.VoteKept kept => ("approval.keep_vote", $"{kept.Vote.By}, from {approval.Request.EscalatedFrom}"),
                ApprovalEvent.Decided decided => ("approval.decide", decided.Approved ? "approved" : "rejected"),
                ApprovalEvent.Expired expired => ("approval.expire", $"{expired.Reason}: {expired.Detail}"),
                _ => throw new InvalidOperationException($"Cannot create an audit record for the unsupported event type {e.GetType().Name}."),
            };
            rows.Add(new AuditEntry(
                now, actor.Subject, approval.Request.Tenant, action, approval.Request.ApprovalId.Value, "ok", actor.Ip, traceId, detail));
        }

        if (Grant.FromApproval(approval) is { } grant)
            rows.Add(new(now, actor.Subject, approval.Request.Tenant, "grant.create", grant.GrantId, "ok", actor.Ip, traceId, grant.Describe()));
        return rows;
    }

    /// <summary>Returns the notifications for the events. They contain IDs, names, the reason and times, never a command.</summary>
    public static IReadOnlyList<OutboxRow> BuildOutboxRows(Approval approval, ImmutableArray<ApprovalEvent> events)
    {
        foreach (var e in events)
        {
            if (e is ApprovalEvent.Opened) return [BuildOutboxRow(NotificationEventTypes.ApprovalRequested, approval)];
            if (e is ApprovalEvent.Reminded) return [BuildOutboxRow(NotificationEventTypes.ApprovalReminder, approval)];
            if (e is ApprovalEvent.Expired { Reason: ApprovalMachine.SlaReason })
                return [BuildOutboxRow(NotificationEventTypes.ApprovalExpired, approval)];
        }

        return [];
    }

    private static OutboxRow BuildOutboxRow(string type, Approval approval)
    {
        var request = approval.Request;
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("event", type);
            json.WriteString("tenant_id", request.Tenant.Value);
            json.WriteString("approval_id", request.ApprovalId.Value);
            json.WriteNumber("session_id", request.Session.Value);
            json.WriteString("ticket_id", request.TicketId);
            json.WriteString("runbook_id", request.RunbookId);
            NotificationSubject.WriteSourceRunbooks(json, request.SourceRunbooks);
            json.WriteString("title", request.Title);
            json.WriteString("sentence", ApprovalSentenceFormatter.Format(request));
            if (ApprovalRecapBuilder.DescribeEffect(request) is { } effect) json.WriteString("effect", effect);
            if (ApprovalRecapBuilder.LabelEffect(request) is { } label) json.WriteString("effect_label", label);
            if (request.HostOrder is { } order) json.WriteString("host_order", order);
            if (request.FailureEffect is { } failure) json.WriteString("failure_effect", failure);
            if (request.TimeLimit is { } limit) json.WriteString("time_limit", limit);
            json.WriteString("environment", request.Environment.ToWireName());
            json.WriteString("quorum", request.Quorum);
            if (request.GrantScope is { } scope) json.WriteString("grant_summary", scope.Summary);
            if (request.GrantScope?.Kind is { } kind) json.WriteString("grant_kind", kind.ToWireName());
            // For a private read, the reason names a file.
            var isRead = (request.GrantScope ?? request.GrantExtension)?.Kind == GrantKind.Reads;
            if (!isRead && !request.Rules.IsDefault && request.Rules.FirstOrDefault(ExplainsLostGrant) is { } notCovered)
                json.WriteString("grant_problem", notCovered.Reason);
            if (!request.Steps.IsDefault && request.Steps.Any(step => step.Label is not null)) json.WriteBoolean("hides_step_numbers", true);
            json.WriteStartArray("step_numbers");
            foreach (var step in request.StepNumbers) json.WriteNumberValue(step);
            json.WriteEndArray();
            request.Origin?.Alert.WriteTo(json);
            json.WriteString("requested_at", WireTimeFormatter.FormatTimestamp(request.RequestedAt));
            json.WriteString("expires_at", WireTimeFormatter.FormatTimestamp(request.ExpiresAt));
            json.WriteString("escalated_from", request.EscalatedFrom?.Value);
            if (type == NotificationEventTypes.ApprovalExpired) json.WriteString("successor", ApprovalMachine.GetSuccessorId(approval)?.Value);
            json.WriteString("requested_by", request.RequestedBy);
            json.WriteString("link", string.Create(CultureInfo.InvariantCulture, $"/executions/{request.Session.Value}"));
            json.WriteEndObject();
        }

        return new OutboxRow(type, $"{type}:{request.ApprovalId.Value}", Encoding.UTF8.GetString(buffer.GetBuffer().AsSpan(0, (int)buffer.Length)));
    }

    private static bool ExplainsLostGrant(RuleHit rule) => rule.Id == Grant.NotCoveredRuleId || rule.Id == WindowRules.ResultsChanged.Id;
}
