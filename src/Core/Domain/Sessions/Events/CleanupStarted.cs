using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>Recorded when a failure or a cancellation starts the steps with <c>always: true</c> ahead of their turn.</summary>
internal sealed record CleanupStarted : MovingEvent
{
    public override string Type => EventTypes.CleanupStarted;

    /// <summary>The steps to run, in order.</summary>
    public required ImmutableArray<int> StepNumbers { get; init; }

    /// <summary>The state of the run afterward: <c>failed</c>, <c>cancelled</c> or <c>paused</c>.</summary>
    public required SessionState Afterward { get; init; }

    /// <summary>The reason for that state.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SessionReason? Cause { get; init; }

    /// <summary>A description of what stopped the run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CauseDetail { get; init; }
}
