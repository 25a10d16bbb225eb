using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Workers;

/// <summary>Converts a worker's status to its API view, and to and from its stored record.</summary>
internal static class WorkerProjection
{
    private static readonly TimeSpan MostAhead = TimeSpan.FromMinutes(1);

    public static WorkerView? View(WorkerId id, WorkerStatus status, WorkerTiming timing)
    {
        if (status.Registration is not { } registration) return null;
        return new WorkerView
        {
            WorkerId = id,
            State = status.State,
            Reason = Reason(status, timing),
            Capabilities = registration.Capabilities,
            Environments = registration.Environments,
            NetworkSegment = registration.NetworkSegment,
            MaxConcurrency = registration.MaxConcurrency,
            CurrentLoad = status.Held.Count,
            Waiting = status.Aside,
            Sessions = [.. status.Held.Values.Select(p => p.Session).Order(SessionOrder)],
            LastHeartbeatAt = status.LastHeartbeatAt,
            RegisteredAt = status.RegisteredAt,
            Version = registration.Version,
            Transport = status.Channel?.Transport,
            Sandbox = registration.Sandbox,
            Assignments =
            [
                .. status.Held.Values.OrderBy(p => p.Session.Value).Select(p => new WorkerAssignmentView(p.Assignment, p.Session, p.Running)),
            ],
            Labels = registration.Labels,
            RoundTripMs = status.Channel?.RoundTripMs,
            Tenants = registration.Tenants,
            InProcess = registration.InProcess,
            LastBadAt = status.LastBadAt,
            Registered = status.Registered,
            HeardAt = status.Channel?.AliveAt,
            LostAt = WorkerMachine.LostAt(status, timing),
        };
    }

    /// <summary>
    /// Returns whether the view is older than the known one. A gap of <see cref="MostAhead"/> or more is not treated as stale, because it
    /// indicates a wrong clock or a server that sends no timestamp.
    /// </summary>
    public static bool IsOvertaken(WorkerView view, WorkerView? known) =>
        known is not null && view.AsOf < known.AsOf && known.AsOf - view.AsOf < MostAhead;

    public static WorkerRecord Record(WorkerId id, WorkerStatus status, long version, DateTimeOffset now) => new()
    {
        WorkerId = id,
        Version = version,
        Registration = status.Registration ?? throw new InvalidOperationException("Cannot save a worker that has not registered."),

        // Draining takes priority over offline: a drain must survive a restart, while missing heartbeats are detected again.
        State = !status.Registered ? WorkerState.Offline
            : status.Draining ? WorkerState.Draining
            : status.Silent ? WorkerState.Offline
            : status.Faulty ? WorkerState.Errored
            : WorkerState.Idle,
        Reason = status.DrainReason,
        RegisteredAt = status.RegisteredAt ?? now,
        UpdatedAt = now,
        LastBadAt = status.LastBadAt,
        Registered = status.Registered,
    };

    /// <summary>Restores a worker's status after a server start. The worker gets a full grace period from now.</summary>
    public static WorkerStatus Restore(WorkerRecord record, IReadOnlyCollection<OpenAssignment> open, WorkerTiming timing, DateTimeOffset now)
    {
        var status = new WorkerStatus
        {
            Registration = record.Registration,
            Outdated = PlanFormat.ProblemOf(record.Registration),
            Registered = record.Registered,
            RegisteredAt = record.RegisteredAt,
            DrainReason = record.State == WorkerState.Draining ? record.Reason ?? "draining" : null,
            Silent = record is { Registered: true, State: WorkerState.Offline },
            Faulty = record.State == WorkerState.Errored,
            LastBadAt = record.LastBadAt,
            SignOfLifeAt = now,
            GraceEndsAt = record.Registered && open.Count > 0 ? now + timing.OfflineAfter : null,
            SessionsToldLost = !record.Registered && open.Count > 0,
        };
        return open.Aggregate(status, (s, a) => WorkerMachine.Apply(
            s, new WorkerEvent.PlaceTaken(new SlotReservation(a.AssignmentId, a.SessionId, null, now, Used: true))));
    }

    private static Comparer<SessionId> SessionOrder { get; } = Comparer<SessionId>.Create((a, b) => a.Value.CompareTo(b.Value));

    private static string? Reason(WorkerStatus status, WorkerTiming timing) => status switch
    {
        { Registered: false } => "unregistered",
        { Silent: true } => string.Create(CultureInfo.InvariantCulture, $"no heartbeat for {timing.OfflineAfter.TotalSeconds:0.###} s"),
        { Faulty: true } => "the worker reported an internal fault",
        { Draining: true } => status.DrainReason,
        { Outdated: { } outdated } => outdated,
        { Channel: null } => "not connected",
        _ => null,
    };
}
