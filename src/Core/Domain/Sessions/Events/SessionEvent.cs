using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>
/// Base type of run events, with one derived record per API event type. Serialized properties form the payload in the API and the database.
/// Ignored properties are stored in their own columns.
/// </summary>
internal abstract record SessionEvent
{
    /// <summary>The event type's name in the API.</summary>
    [JsonIgnore]
    public abstract string Type { get; }

    /// <summary>When the event occurred, with millisecond precision.</summary>
    [JsonIgnore]
    public DateTimeOffset OccurredAt { get; init; }

    /// <summary>The subject of the actor that caused the event.</summary>
    [JsonIgnore]
    public string CausedBy { get; init; } = "system";

    /// <summary>The number of the step that the event belongs to, if any.</summary>
    [JsonIgnore]
    public int? Step { get; init; }

    /// <summary>The ID of the worker that was assigned to the run when the event occurred.</summary>
    [JsonIgnore]
    public string? AssignedWorker { get; init; }
}

/// <summary>
/// An event that can change the run's state. <c>from</c>, <c>to</c> and <c>reason</c> are serialized only if the state changes.
/// </summary>
internal abstract record MovingEvent : SessionEvent
{
    /// <summary>The previous state, or null if there is none.</summary>
    public SessionState? From { get; init; }

    /// <summary>The new state, or null if the state does not change.</summary>
    public SessionState? To { get; init; }

    /// <summary>The run's reason after the state change.</summary>
    [JsonIgnore]
    public virtual SessionReason? StateReason => null;

    /// <summary>A human-readable explanation.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detail { get; init; }
}

/// <summary>A state-changing event whose <c>reason</c> is the reason for the run's new state.</summary>
internal abstract record ReasonedEvent : MovingEvent
{
    /// <summary>A code that explains why the run is in its current state, or null if nothing went wrong.</summary>
    public SessionReason? Reason { get; init; }

    /// <inheritdoc/>
    public override SessionReason? StateReason => Reason;
}
