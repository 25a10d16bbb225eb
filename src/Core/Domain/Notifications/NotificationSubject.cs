using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Notifications;

/// <summary>The environment and runbook that a notification is about. Either is null if the event has none.</summary>
public sealed record NotificationSubject(TargetEnvironment? Environment, string? RunbookId)
{
    public static NotificationSubject FromPayload(string payloadJson)
    {
        using var payload = JsonDocument.Parse(payloadJson);
        string? ReadText(string name) =>
            payload.RootElement.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
        return new(
            WireNames<TargetEnvironment>.TryParse(ReadText("environment") ?? "", out var environment) ? environment : null, ReadText("runbook_id"));
    }
}
