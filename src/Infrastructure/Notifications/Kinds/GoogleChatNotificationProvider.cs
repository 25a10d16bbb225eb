using System.Net;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>
/// Sends notifications as cards to a Google Chat incoming webhook. Card paragraphs interpret some HTML, so user-supplied text is escaped.
/// No message text is sent, because it could contain mentions.
/// </summary>
public sealed class GoogleChatNotificationProvider : INotificationProvider
{
    /// <inheritdoc/>
    public string Type => "google_chat";

    /// <summary>A Google Chat space accepts one message per second across all its webhooks.</summary>
    public TimeSpan MinSendInterval => TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    public NotificationRequest BuildRequest(NotificationProviderSettings settings, NotificationContent notice)
    {
        var body = NotificationJsonWriter.SerializeObject(json =>
        {
            json.WriteString("fallbackText", notice.Headline);
            json.WriteStartArray("cardsV2");
            json.WriteStartObject();
            json.WriteString("cardId", notice.Id);
            json.WriteStartObject("card");
            json.WriteStartObject("header");
            json.WriteString("title", notice.Headline);
            json.WriteEndObject();
            json.WriteStartArray("sections");
            json.WriteStartObject();
            json.WriteStartArray("widgets");
            foreach (var line in notice.GetDisplayFields().Select(f => $"{f.Key}: {f.Value}").Concat(notice.GetOutcomeLines()))
                WriteParagraph(json, line);
            WriteLinkButton(json, notice.Link);
            json.WriteEndArray();
            json.WriteEndObject();
            json.WriteEndArray();
            json.WriteEndObject();
            json.WriteEndObject();
            json.WriteEndArray();
        });
        return new NotificationRequest(body, [new("Idempotency-Key", notice.Id)]);
    }

    private static void WriteParagraph(Utf8JsonWriter json, string line)
    {
        json.WriteStartObject();
        json.WriteStartObject("textParagraph");
        json.WriteString("text", WebUtility.HtmlEncode(line));
        json.WriteEndObject();
        json.WriteEndObject();
    }

    private static void WriteLinkButton(Utf8JsonWriter json, string link)
    {
        json.WriteStartObject();
        json.WriteStartObject("buttonList");
        json.WriteStartArray("buttons");
        json.WriteStartObject();
        json.WriteString("text", "Open");
        json.WriteStartObject("onClick");
        json.WriteStartObject("openLink");
        json.WriteString("url", link);
        json.WriteEndObject();
        json.WriteEndObject();
        json.WriteEndObject();
        json.WriteEndArray();
        json.WriteEndObject();
        json.WriteEndObject();
    }
}
