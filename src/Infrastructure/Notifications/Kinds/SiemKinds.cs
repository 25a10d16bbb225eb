using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>
/// Sends notifications to the Splunk HTTP Event Collector (<c>/services/collector/event</c>). The token comes from <c>token_env</c>.
/// </summary>
public sealed class SplunkKind : IConnectorKind
{
    /// <inheritdoc/>
    public string Type => "splunk";

    /// <inheritdoc/>
    public string TokenScheme => "Splunk";

    /// <inheritdoc/>
    public ConnectorRequest Render(ConnectorSettings connector, Notice notice) => new(
        NoticeJson.Write(json =>
        {
            if (notice.At is { } at) json.WriteNumber("time", at.ToUnixTimeMilliseconds() / 1000m);
            json.WriteString("source", "cavra");
            json.WriteString("sourcetype", "cavra:event");
            json.WriteStartObject("event");
            Siem.Members(json, notice);
            json.WriteEndObject();
        }),
        []);
}

/// <summary>
/// Sends notifications to Microsoft Sentinel through the Logs Ingestion API. The URL identifies the data collection rule and stream. Entra
/// tokens expire after about an hour, so Cavra requests them automatically (<c>token_url</c>, <c>client_id</c>, <c>client_secret_env</c>).
/// </summary>
public sealed class SentinelKind : IConnectorKind
{
    /// <inheritdoc/>
    public string Type => "sentinel";

    /// <inheritdoc/>
    public string? DefaultScope => "https://monitor.azure.com//.default";

    /// <inheritdoc/>
    public ConnectorRequest Render(ConnectorSettings connector, Notice notice) => new(
        NoticeJson.Whole(json =>
        {
            json.WriteStartArray();
            json.WriteStartObject();
            if (notice.At is { } at) json.WriteString("TimeGenerated", WireTime.Text(at));
            json.WriteString("EventType", notice.EventType);
            json.WriteString("Severity", notice.Severity);
            json.WriteString("Title", notice.Headline);
            json.WriteStartObject("Event");
            Siem.Members(json, notice);
            json.WriteEndObject();
            json.WriteEndObject();
            json.WriteEndArray();
        }),
        []);
}

/// <summary>Sends notifications to the Datadog Events API. The key comes from <c>api_key_env</c>.</summary>
public sealed class DatadogKind : IConnectorKind
{
    private const int MaxTitle = 100;
    private const int MaxText = 4000;

    /// <inheritdoc/>
    public string Type => "datadog";

    /// <inheritdoc/>
    public string DefaultUrl => "https://api.datadoghq.com/api/v1/events";

    /// <inheritdoc/>
    public string ApiKeyHeader => "DD-API-KEY";

    /// <inheritdoc/>
    public ConnectorRequest Render(ConnectorSettings connector, Notice notice) => new(
        NoticeJson.Write(json =>
        {
            json.WriteString("title", Notice.Clean(notice.Headline, MaxTitle));
            json.WriteString("text", notice.Lines() is var lines && lines.Length <= MaxText ? lines : lines[..MaxText]);
            json.WriteString("alert_type", notice.Severity switch { "critical" => "error", "warning" => "warning", _ => "info" });
            json.WriteString("aggregation_key", Notice.Clean(notice.Id, MaxTitle));
            json.WriteStartArray("tags");
            json.WriteStringValue("source:cavra");
            json.WriteStringValue("event:" + notice.EventType);
            json.WriteEndArray();
        }),
        []);
}

/// <summary>Writes an event's fields unchanged for SIEM providers.</summary>
internal static class Siem
{
    public static void Members(Utf8JsonWriter json, Notice notice)
    {
        json.WriteString("delivery_id", notice.Id);
        foreach (var field in notice.Payload.EnumerateObject().Where(f => f.Name is not ("link" or "delivery_id"))) field.WriteTo(json);
        json.WriteString("link", notice.Link);
    }
}
