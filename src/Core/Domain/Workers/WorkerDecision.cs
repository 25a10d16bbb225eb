using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Workers;

/// <summary>
/// The result of a worker command: events, no events (a duplicate command), or a refusal. A refusal can include events caused by elapsed
/// time.
/// </summary>
internal readonly record struct WorkerDecision(ImmutableArray<WorkerEvent> Events, Refusal? Refusal)
{
    public static WorkerDecision NoOp { get; } = new([], null);

    public bool IsAccepted => Refusal is null;

    public static WorkerDecision FromEvents(params ImmutableArray<WorkerEvent> events) => new(events, null);

    public static WorkerDecision FromRefusal(ApiError code, string detail) => new([], Refusal.Create(code, detail));

    /// <summary>Refuses a reservation. The code is the name of a dispatch rule, such as <c>draining</c>, and never becomes an HTTP error.</summary>
    public static WorkerDecision RefuseReservation(string rule, string detail) => FromRefusal(ApiError.FromWire(rule), detail);
}
