using Cavra.Actors.Grants;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>Reads the grant that an event records as a step's approval.</summary>
internal static class RecordedGrantReader
{
    /// <summary>Returns null if the event has no grant, or one that this release cannot read.</summary>
    public static Grant? Read(StoredEvent storedEvent)
    {
        if (storedEvent.EventType != EventTypes.ApprovalResolved) return null;
        try
        {
            using var payload = JsonDocument.Parse(storedEvent.Payload);
            return payload.RootElement.TryGetProperty("grant", out var grant) ? grant.Deserialize<Grant>(WireJson.Options) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
