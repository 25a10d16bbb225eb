using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>
/// Any endpoint: the event's fields as they are, with <c>delivery_id</c> and an absolute <c>link</c>; signed when a secret is configured.
/// </summary>
public sealed class WebhookKind : IConnectorKind
{
    /// <inheritdoc/>
    public string Type => "webhook";

    /// <inheritdoc/>
    public ConnectorRequest Render(ConnectorSettings connector, Notice notice)
    {
        var body = NoticeJson.Write(json =>
        {
            json.WriteString("delivery_id", notice.Id);
            foreach (var field in notice.Payload.EnumerateObject().Where(f => f.Name is not ("link" or "delivery_id"))) field.WriteTo(json);
            json.WriteString("link", notice.Link);
        });
        return new ConnectorRequest(
            body,
            [new("X-Cavra-Event", notice.EventType), new("X-Cavra-Delivery", notice.Id), new("Idempotency-Key", notice.Id)],
            Signed: true
        );
    }
}
