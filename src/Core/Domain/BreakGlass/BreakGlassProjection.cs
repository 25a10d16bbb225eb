using System.Buffers;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.BreakGlass;

/// <summary>Builds audit log text and outbox notifications for break-glass changes.</summary>
internal static class BreakGlassProjection
{
    private static readonly ImmutableArray<string> IncidentEventTypes =
    [
        NotificationEventTypes.BreakGlassRequested, NotificationEventTypes.BreakGlassActivated, NotificationEventTypes.BreakGlassExpired,
        NotificationEventTypes.BreakGlassReviewDue, NotificationEventTypes.EmergencyDeclared,
    ];

    public static string GetAuditAction(BreakGlassChange change) => change switch
    {
        BreakGlassChange.Declared => "emergency.declare",
        BreakGlassChange.Withdrawn => "emergency.withdraw",
        _ => "break_glass." + GetAuditActionSuffix(change),
    };

    private static string GetAuditActionSuffix(BreakGlassChange change) => change switch
    {
        BreakGlassChange.Requested => "request",
        BreakGlassChange.Activated => "confirm",
        BreakGlassChange.LoginIssued => "login",
        BreakGlassChange.Declined => "decline",
        BreakGlassChange.Expired => "expire",
        BreakGlassChange.ReviewOverdue => "review_due",
        _ => "review",
    };

    public static string FormatAuditDetail(BreakGlassItem item, BreakGlassChange change) => change switch
    {
        BreakGlassChange.Requested => $"{item.TicketId}, {item.Hours} h: {item.Reason}",
        BreakGlassChange.Activated => $"{item.TicketId}, until {WireTimeFormatter.FormatTimestamp(item.ExpiresAt)}",
        BreakGlassChange.Reviewed => $"{item.TicketId}: {item.Notes}",
        BreakGlassChange.Declared => $"{item.TicketId}, run {item.SessionId}: {item.Reason}",
        BreakGlassChange.LoginIssued => $"issued by root for {item.RequestedBy}, {item.Hours} h: {item.Reason}",
        _ => item.TicketId,
    };

    public static IReadOnlyList<OutboxRow> BuildOutboxRows(BreakGlassItem item, BreakGlassChange change)
    {
        if (item.State == BreakGlassState.Reviewed || (change is BreakGlassChange.Expired or BreakGlassChange.Declined && !item.IsAwaitingReview))
            return [CreateRow(NotificationEventTypes.IncidentResolved, item) with { Resolves = IncidentEventTypes, IsAnnouncement = item.IsLogin }];
        if (change == BreakGlassChange.LoginIssued) return [CreateRow(NotificationEventTypes.EmergencyLogin, item) with { IsAnnouncement = true }];
        var type = change switch
        {
            BreakGlassChange.Requested => NotificationEventTypes.BreakGlassRequested,
            BreakGlassChange.Activated => NotificationEventTypes.BreakGlassActivated,
            BreakGlassChange.Expired when item.IsAwaitingReview => NotificationEventTypes.BreakGlassExpired,
            BreakGlassChange.ReviewOverdue => NotificationEventTypes.BreakGlassReviewDue,
            BreakGlassChange.Declared => NotificationEventTypes.EmergencyDeclared,
            _ => null,
        };
        return type is null ? [] : [CreateRow(type, item)];
    }

    private static OutboxRow CreateRow(string type, BreakGlassItem item) => new(type, $"{type}:{item.BreakGlassId}", BuildPayloadJson(type, item));

    private static string BuildPayloadJson(string type, BreakGlassItem item)
    {
        var buffer = new ArrayBufferWriter<byte>(256);
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("event", type);
            json.WriteString("tenant_id", item.TenantId.Value);
            json.WriteString("break_glass_id", item.BreakGlassId);
            json.WriteString("ticket_id", item.TicketId);
            json.WriteString("state", item.State.ToWireName());
            json.WriteString("requested_by", item.RequestedBy);
            json.WriteString("confirmed_by", item.ConfirmedBy);
            json.WriteString("expires_at", WireTimeFormatter.FormatTimestamp(item.ExpiresAt));
            if (item.ReviewDueAt is { } due) json.WriteString("review_due_at", WireTimeFormatter.FormatTimestamp(due));
            if (item.IsLogin) json.WriteString("reason", item.Reason);
            if (item.SessionId is { } session)
            {
                json.WriteNumber("session_id", session.Value);
                json.WriteString("reason", item.Reason);
                json.WriteStartArray("not_asked");
                foreach (var person in item.NotAsked) json.WriteStringValue(person);
                json.WriteEndArray();
            }

            json.WriteString("link", item.SessionId is { } sessionId ? $"/executions/{sessionId}" : "/break-glass");
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }
}
