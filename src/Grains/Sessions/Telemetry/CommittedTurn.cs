using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;

namespace Cavra.Actors.Grains.Sessions.Telemetry;

/// <summary>What one durable append of a session changed: all that metrics, log lines and spans are made of.</summary>
/// <param name="Before">The state before; null when the session is new.</param>
internal readonly record struct CommittedTurn(
    Session? Before,
    Session After,
    IReadOnlyList<SessionEvent> Events,
    ImmutableArray<AssignmentRow> Assignments
);
