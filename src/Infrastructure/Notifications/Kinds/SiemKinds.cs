using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>
/// Sends notifications to the Splunk HTTP Event Collector (<c>/services/collector/event</c>). The token comes from <c>token_env</c>.
/// </summary>
public sealed class SplunkNotificationProvider : INotificationProvider
{
    /// <inheritdoc/>
    public string Type => "splunk";

    /// <inheritdoc/>
    public string TokenScheme => "Splunk";

    /// <inheritdoc/>
    public NotificationRequest BuildRequest(NotificationProviderSettings settings, NotificationContent notice) => new(
        NotificationJsonWriter.SerializeObject(json =>
        {
            if (notice.OccurredAt is { } occurredAt) json.WriteNumber("time", occurredAt.ToUnixTimeMilliseconds() / 1000m);
            json.WriteString("source", "cavra");
            json.WriteString("sourcetype", "cavra:event");
            json.WriteStartObject("event");
            SiemEventWriter.WriteEventFields(json, notice);
            json.WriteEndObject();
        }),
        []);
}

/// <summary>
/// Sends notifications to Microsoft Sentinel through the Logs Ingestion API. The URL identifies the data collection rule and stream. Entra
/// tokens expire after about an hour, so Cavra requests them automatically (<c>token_url</c>, <c>client_id</c>, <c>client_secret_env</c>).
/// </summary>
public sealed class SentinelNotificationProvider : INotificationProvider
{
    /// <inheritdoc/>
    public string Type => "sentinel";

    /// <inheritdoc/>
    public string? DefaultScope => "https://monitor.azure.com//.default";

    /// <inheritdoc/>
    public NotificationRequest BuildRequest(NotificationProviderSettings settings, NotificationContent notice) => new(
        NotificationJsonWriter.SerializeValue(json =>
        {
            json.WriteStartArray();
            json.WriteStartObject();
            if (notice.OccurredAt is { } occurredAt) json.WriteString("TimeGenerated", WireTimeFormatter.FormatTimestamp(occurredAt));
            json.WriteString("EventType", notice.EventType);
            json.WriteString("Severity", notice.Severity);
            json.WriteString("Title", notice.Headline);
            json.WriteStartObject("Event");
            SiemEventWriter.WriteEventFields(json, notice);
            json.WriteEndObject();
            json.WriteEndObject();
            json.WriteEndArray();
        }),
        []);
}

/// <summary>Sends notifications to the Datadog Events API. The key comes from <c>api_key_env</c>.</summary>
public sealed class DatadogNotificationProvider : INotificationProvider
{
    private const int MaxTitleLength = 100;
    private const int MaxTextLength = 4000;

    /// <inheritdoc/>
    public string Type => "datadog";

    /// <inheritdoc/>
    public string DefaultUrl => "https://api.datadoghq.com/api/v1/events";

    /// <inheritdoc/>
    public string ApiKeyHeader => "DD-API-KEY";

    /// <inheritdoc/>
    public NotificationRequest BuildRequest(NotificationProviderSettings settings, NotificationContent notice) => new(
        NotificationJsonWriter.SerializeObject(json =>
        {
            json.WriteString("title", NotificationContent.SanitizeText(notice.Headline, MaxTitleLength));
            json.WriteString("text", notice.FormatPlainText() is var lines && lines.Length <= MaxTextLength ? lines : lines[..MaxTextLength]);
            json.WriteString("alert_type", notice.Severity switch { "critical" => "error", "warning" => "warning", _ => "info" });
            json.WriteString("aggregation_key", NotificationContent.SanitizeText(notice.Id, MaxTitleLength));
            json.WriteStartArray("tags");
            json.WriteStringValue("source:cavra");
            json.WriteStringValue("event:" + notice.EventType);
            json.WriteEndArray();
        }),
        []);
}

/// <summary>Writes an event's fields unchanged for SIEM providers.</summary>
internal static class SiemEventWriter
{
    public static void WriteEventFields(Utf8JsonWriter json, NotificationContent notice)
    {
        json.WriteString("delivery_id", notice.Id);
        foreach (var field in notice.Payload.EnumerateObject().Where(f => f.Name is not ("link" or "delivery_id"))) field.WriteTo(json);
        json.WriteString("link", notice.Link);
    }
}
