using System.Text.Json.Serialization.Metadata;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>Describes the event payloads to the API, without exposing their types.</summary>
public static class SessionEventCatalog
{
    /// <summary>The serialized properties of every event type.</summary>
    public static IEnumerable<JsonPropertyInfo> PayloadProperties =>
        SessionEventSerializer.PayloadTypes.SelectMany(type => type.Properties).Where(property => property.Get is not null);
}
