using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>
/// Sends notifications as Adaptive Cards to a Microsoft Teams Workflows webhook. Text is sent in <c>TextRun</c> elements, which do not
/// interpret markup.
/// </summary>
public sealed class TeamsNotificationProvider : INotificationProvider
{
    /// <inheritdoc/>
    public string Type => "teams";

    /// <inheritdoc/>
    public bool HasSecretPath => true;

    /// <inheritdoc/>
    public NotificationRequest BuildRequest(NotificationProviderSettings settings, NotificationContent notice)
    {
        var body = NotificationJsonWriter.SerializeObject(json =>
        {
            json.WriteString("type", "message");
            json.WriteStartArray("attachments");
            json.WriteStartObject();
            json.WriteString("contentType", "application/vnd.microsoft.card.adaptive");
            json.WriteStartObject("content");
            json.WriteString("$schema", "http://adaptivecards.io/schemas/adaptive-card.json");
            json.WriteString("type", "AdaptiveCard");
            json.WriteString("version", "1.4");
            json.WriteStartArray("body");
            json.WriteStartObject();
            json.WriteString("type", "RichTextBlock");
            json.WriteStartArray("inlines");
            json.WriteStartObject();
            json.WriteString("type", "TextRun");
            json.WriteString("text", notice.Headline);
            json.WriteString("weight", "Bolder");
            json.WriteString("color", notice.Severity switch { "critical" => "Attention", "warning" => "Warning", _ => "Default" });
            json.WriteEndObject();
            json.WriteEndArray();
            json.WriteEndObject();
            foreach (var line in notice.GetDisplayFields().Select(f => $"{f.Key}: {f.Value}").Concat(notice.GetOutcomeLines()))
            {
                json.WriteStartObject();
                json.WriteString("type", "RichTextBlock");
                json.WriteStartArray("inlines");
                json.WriteStartObject();
                json.WriteString("type", "TextRun");
                json.WriteString("text", line);
                json.WriteEndObject();
                json.WriteEndArray();
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteStartArray("actions");
            json.WriteStartObject();
            json.WriteString("type", "Action.OpenUrl");
            json.WriteString("title", "Open");
            json.WriteString("url", notice.Link);
            json.WriteEndObject();
            json.WriteEndArray();
            json.WriteEndObject();
            json.WriteEndObject();
            json.WriteEndArray();
        });
        return new NotificationRequest(body, [new("Idempotency-Key", notice.Id)]);
    }
}
