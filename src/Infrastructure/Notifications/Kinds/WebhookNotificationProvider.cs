using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>
/// Sends an event's fields unchanged to any HTTP endpoint, adding <c>delivery_id</c> and an absolute <c>link</c>. The request is signed if
/// a secret is configured.
/// </summary>
public sealed class WebhookNotificationProvider : INotificationProvider
{
    /// <inheritdoc/>
    public string Type => "webhook";

    /// <inheritdoc/>
    public NotificationRequest BuildRequest(NotificationProviderSettings settings, NotificationContent notice)
    {
        var body = NotificationJsonWriter.SerializeObject(json =>
        {
            json.WriteString("delivery_id", notice.Id);
            foreach (var field in notice.Payload.EnumerateObject().Where(f => f.Name is not ("link" or "delivery_id"))) field.WriteTo(json);
            json.WriteString("link", notice.Link);
        });
        return new NotificationRequest(
            body,
            [new("X-Cavra-Event", notice.EventType), new("X-Cavra-Delivery", notice.Id), new("Idempotency-Key", notice.Id)],
            IsSigned: true
        );
    }
}
