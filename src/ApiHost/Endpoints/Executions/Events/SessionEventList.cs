using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// Describes a page of events for the OpenAPI document. <see cref="SerializedSessionEvent"/> writes each event, because stored payloads are
/// copied without being parsed.
/// </summary>
internal sealed record SessionEventList(ImmutableArray<SessionEvent> Events, long Next, long LastEventSeq, bool End);

/// <summary>An event of a run, as lists and the WebSocket send it.</summary>
internal sealed record SessionEvent(
    string Event, long EventId, SessionId SessionId, int? StepNumber, DateTimeOffset Timestamp, SessionEventPayload Payload, SessionEventMeta Meta);

/// <summary>Stands for the payload of any event. Its schema has the fields of every event type.</summary>
internal sealed record SessionEventPayload
{
    /// <summary>A serializer modifier that adds the fields. One whose type varies, such as <c>reason</c>, is text in each event.</summary>
    public static void AddFields(JsonTypeInfo info)
    {
        if (info.Type != typeof(SessionEventPayload)) return;
        foreach (var uses in SessionEventCatalog.PayloadProperties.GroupBy(property => property.Name, StringComparer.Ordinal))
        {
            var types = uses.Select(property => Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType).Distinct().ToList();
            var type = types is [var only] ? only : typeof(string);
            var canBeNull = uses.Any(property => property.IsGetNullable);
            if (canBeNull && type.IsValueType) type = typeof(Nullable<>).MakeGenericType(type);
            var merged = info.CreateJsonPropertyInfo(type, uses.Key);
            merged.Get = _ => null;
            merged.ShouldSerialize = (_, _) => false;
            (merged.IsGetNullable, merged.IsSetNullable) = (canBeNull, canBeNull);
            info.Properties.Add(merged);
        }
    }
}

/// <summary>Where an event occurred and who caused it.</summary>
internal sealed record SessionEventMeta(
    string? WorkerId, TargetEnvironment Environment, string SandboxProfile, string TenantId, string? TraceId, string? Actor);
