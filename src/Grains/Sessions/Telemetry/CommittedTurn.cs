using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;

namespace Cavra.Actors.Grains.Sessions.Telemetry;

/// <summary>The changes made by one committed session turn. Metrics, logs and spans are derived from it.</summary>
/// <param name="Before">The previous state, or null if the session is new.</param>
internal readonly record struct CommittedTurn(
    Session? Before,
    Session After,
    IReadOnlyList<SessionEvent> Events,
    ImmutableArray<AssignmentRow> Assignments
);
