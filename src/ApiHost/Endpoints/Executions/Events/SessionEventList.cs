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
internal sealed record SessionEventPayload;

/// <summary>Where an event occurred and who caused it.</summary>
internal sealed record SessionEventMeta(
    string? WorkerId, TargetEnvironment Environment, string SandboxProfile, string TenantId, string? TraceId, string? Actor);
