using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>
/// Sends notifications to the PagerDuty Events API v2, with one incident per session (<c>dedup_key</c>). A problem triggers the incident,
/// and a completed or cancelled session resolves it. The routing key comes from <c>token_env</c> or <c>api_key_env</c>.
/// </summary>
public sealed class PagerDutyKind : IConnectorKind
{
    private const int MaxSummary = 1024;

    /// <inheritdoc/>
    public string Type => "pagerduty";

    /// <inheritdoc/>
    public string DefaultUrl => "https://events.pagerduty.com/v2/enqueue";

    /// <inheritdoc/>
    public string? TokenScheme => null;

    /// <inheritdoc/>
    public string? Missing(ConnectorSettings connector) => connector.Token is null && connector.ApiKey is null ? "token_env" : null;

    /// <inheritdoc/>
    public ConnectorRequest Render(ConnectorSettings connector, Notice notice)
    {
        var resolve = notice.EventType is "session.completed" or "session.cancelled";
        var body = NoticeJson.Write(json =>
        {
            json.WriteString("routing_key", connector.Token ?? connector.ApiKey ?? "");
            json.WriteString("event_action", resolve ? "resolve" : "trigger");
            json.WriteString("dedup_key", DedupKey(notice));
            if (resolve) return;
            json.WriteStartObject("payload");
            json.WriteString("summary", Notice.Clean(notice.About.Length == 0 ? notice.Headline : $"{notice.Headline}: {notice.About}", MaxSummary));
            json.WriteString("source", notice.Text("environment") is { Length: > 0 } environment ? $"cavra/{environment}" : "cavra");
            json.WriteString("severity", notice.Severity);
            if (notice.Text("at") is { Length: > 0 } at) json.WriteString("timestamp", at);
            json.WriteString("component", notice.Text("runbook_id"));
            json.WriteString("group", notice.Text("ticket_id"));
            json.WriteString("class", notice.EventType);
            json.WriteStartObject("custom_details");
            foreach (var field in notice.Payload.EnumerateObject().Where(f => f.Name is not "link")) field.WriteTo(json);
            json.WriteString("delivery_id", notice.Id);
            json.WriteEndObject();
            json.WriteEndObject();
            json.WriteStartArray("links");
            json.WriteStartObject();
            json.WriteString("href", notice.Link);
            json.WriteString("text", "Open in Cavra");
            json.WriteEndObject();
            json.WriteEndArray();
            json.WriteString("client", "Cavra Actors");
            json.WriteString("client_url", notice.Link);
        });
        return new ConnectorRequest(body, [new("Idempotency-Key", notice.Id)]);
    }

    private static string DedupKey(Notice notice)
    {
        var about = notice.Text("session_id") is { Length: > 0 } session ? $"session:{session}"
            : notice.Text("schedule") is { Length: > 0 } schedule ? $"schedule:{schedule}"
            : $"break-glass:{notice.Text("break_glass_id")}";
        return Notice.Clean(string.Create(CultureInfo.InvariantCulture, $"cavra:{notice.Installation}:{notice.Text("tenant_id")}:{about}"), 255);
    }
}
