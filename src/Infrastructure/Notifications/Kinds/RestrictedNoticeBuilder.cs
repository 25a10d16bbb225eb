namespace Cavra.Actors.Notifications.Kinds;

/// <summary>Reduces a notification for a channel whose teams may not see its run or runbook. Only the listed fields are kept.</summary>
public static class RestrictedNoticeBuilder
{
    private static readonly string[] KeptFields = ["event", "tenant_id", "session_id", "environment", "at", "requested_at", "escalated_from"];

    public static NotificationContent Build(NotificationContent notice)
    {
        var payload = NotificationJsonWriter.SerializeObject(json =>
        {
            foreach (var field in notice.Payload.EnumerateObject().Where(f => KeptFields.Contains(f.Name))) field.WriteTo(json);
            json.WriteBoolean("restricted", true);
            json.WriteString("title", FormatTitle(notice));
        });

        // The query of a link can name a schedule.
        var link = notice.Link.Split('?')[0];
        return new(notice.Id, notice.EventType, JsonElement.Parse(payload), link) { Installation = notice.Installation, Withheld = notice };
    }

    private static string FormatTitle(NotificationContent notice)
    {
        var subject = notice.GetFieldText("session_id").Length > 0 ? "run" : "runbook";
        var place = notice.GetFieldText("environment") is { Length: > 0 } environment ? $" in {environment}" : "";
        var state = notice.EventType is "session.completed" or "session.cancelled" ? "has ended" : "needs attention";
        return $"A restricted {subject}{place} {state} ({notice.EventType})";
    }
}
