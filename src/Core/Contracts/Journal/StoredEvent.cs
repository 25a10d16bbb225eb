using Cavra.Actors.Identity;

namespace Cavra.Actors.Journal;

/// <summary>
/// An event as stored in <c>execution_events</c>. The payload is the exact JSON text that was hashed. Storage, subscribers and sockets
/// forward it without parsing.
/// </summary>
[GenerateSerializer, Alias("cavra.stored-event"), Immutable]
public sealed record StoredEvent
{
    /// <summary>The run that the event belongs to.</summary>
    [Id(0)] public required SessionId SessionId { get; init; }

    /// <summary>The event's sequence number within the run, starting at 1 and without gaps (invariant I3).</summary>
    [Id(1)] public required long EventId { get; init; }

    /// <summary>The event's name (docs/reference/events.md).</summary>
    [Id(2)] public required string EventType { get; init; }

    /// <summary>The step that the event refers to, if any.</summary>
    [Id(3)] public int? StepNumber { get; init; }

    /// <summary>The event's payload as JSON text.</summary>
    [Id(4)] public required string Payload { get; init; }

    /// <summary>The actor who caused the event.</summary>
    [Id(5)] public required string Actor { get; init; }

    /// <summary>The worker assigned to the run at the time of the event.</summary>
    [Id(6)] public string? WorkerId { get; init; }

    /// <summary>The ID of the trace that the event belongs to.</summary>
    [Id(7)] public string? TraceId { get; init; }

    /// <summary>When the event was created, with millisecond precision.</summary>
    [Id(8)] public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>SHA-256 over the previous event's hash and this event's canonical bytes.</summary>
    [Id(9)] public required ImmutableArray<byte> Hash { get; init; }
}
