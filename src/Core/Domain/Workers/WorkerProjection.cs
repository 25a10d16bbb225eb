using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Workers;

/// <summary>Converts a worker's status to its API view, and to and from its stored record.</summary>
internal static class WorkerProjection
{
    private static readonly TimeSpan MaxReorderingWindow = TimeSpan.FromMinutes(1);

    public static WorkerView? ToView(WorkerId id, WorkerStatus status, WorkerTimingOptions timing)
    {
        if (status.Registration is not { } registration)
            return null;
        return new WorkerView
        {
            WorkerId = id,
            State = status.State,
            Reason = DescribeStateReason(status, timing),
            Capabilities = registration.Capabilities,
            Environments = registration.Environments,
            NetworkSegment = registration.NetworkSegment,
            MaxConcurrency = registration.MaxConcurrency,
            CurrentLoad = status.Slots.Count,
            Waiting = status.ParkedCount,
            Sessions = [.. status.Slots.Values.Select(p => p.Session).Order(SessionOrder)],
            LastHeartbeatAt = status.LastHeartbeatAt,
            RegisteredAt = status.RegisteredAt,
            Version = registration.Version,
            Transport = status.Channel?.Transport,
            Sandbox = registration.Sandbox,
            Assignments =
            [
                .. status.Slots.Values.OrderBy(p => p.Session.Value).Select(p => new WorkerAssignmentView(p.Assignment, p.Session, p.IsRunning)),
            ],
            Labels = registration.Labels,
            RoundTripMs = status.Channel?.RoundTripMs,
            Tenants = registration.Tenants,
            InProcess = registration.InProcess,
            LastBadAt = status.LastUnhealthyAt,
            Registered = status.Registered,
            HeardAt = status.Channel?.LastPongAt,
            LostAt = WorkerMachine.GetFailoverTime(status, timing),
        };
    }

    /// <summary>
    /// Returns whether the view is older than the known one. A gap of <see cref="MaxReorderingWindow"/> or more is not treated as stale, because it
    /// indicates a wrong clock.
    /// </summary>
    public static bool IsStaleView(WorkerView view, WorkerView? known) =>
        known is not null && view.AsOf < known.AsOf && known.AsOf - view.AsOf < MaxReorderingWindow;

    public static WorkerRecord ToRecord(WorkerId id, WorkerStatus status, long version, DateTimeOffset now) => new()
    {
        WorkerId = id,
        Version = version,
        Registration = status.Registration ?? throw new InvalidOperationException("Cannot save a worker that has not registered."),

        // Draining takes priority over offline: a drain must survive a restart, while missing heartbeats are detected again.
        State = !status.Registered ? WorkerState.Offline
            : status.IsDraining ? WorkerState.Draining
            : status.IsSilent ? WorkerState.Offline
            : status.IsFaulted ? WorkerState.Errored
            : WorkerState.Idle,
        Reason = status.DrainReason,
        IsDrainKept = status.IsDrainKept,
        RegisteredAt = status.RegisteredAt ?? now,
        UpdatedAt = now,
        LastUnhealthyAt = status.LastUnhealthyAt,
        Registered = status.Registered,
    };

    /// <summary>Restores a worker's status after a server start. The worker gets a full grace period from now.</summary>
    public static WorkerStatus RestoreStatus(
        WorkerRecord record, IReadOnlyCollection<OpenAssignment> openAssignments, WorkerTimingOptions timing, DateTimeOffset now)
    {
        var status = new WorkerStatus
        {
            Registration = record.Registration,
            OutdatedReason = WorkerFormat.FindMismatch(record.Registration.Labels),
            Registered = record.Registered,
            RegisteredAt = record.RegisteredAt,
            DrainReason = record.State == WorkerState.Draining || record.IsDrainKept ? record.Reason ?? "draining" : null,
            IsDrainKept = record.IsDrainKept,
            IsSilent = record is { Registered: true, State: WorkerState.Offline },
            IsFaulted = record.State == WorkerState.Errored,
            // A time in the future, which a wrong clock can leave, would keep the worker from getting runs.
            LastUnhealthyAt = ClockCorrection.IsFarAhead(record.LastUnhealthyAt, now) ? now : record.LastUnhealthyAt,
            LastSeenAt = now,
            GraceEndsAt = record.Registered && openAssignments.Count > 0 ? now + timing.OfflineTimeout : null,
            IsLossAnnounced = !record.Registered && openAssignments.Count > 0,
        };
        return openAssignments.Aggregate(status, (s, a) => WorkerMachine.ApplyEvent(
            s, new WorkerEvent.SlotReserved(new SlotReservation(a.AssignmentId, a.SessionId, null, now, IsUsed: true))));
    }

    private static Comparer<SessionId> SessionOrder { get; } = Comparer<SessionId>.Create((a, b) => a.Value.CompareTo(b.Value));

    private static string? DescribeStateReason(WorkerStatus status, WorkerTimingOptions timing) => status switch
    {
        { Registered: false } => "unregistered",
        { IsSilent: true } => string.Create(CultureInfo.InvariantCulture, $"no heartbeat for {timing.OfflineTimeout.TotalSeconds:0.###} s"),
        { IsFaulted: true } => "the worker reported an internal fault",
        { OutdatedReason: { } outdated } => outdated,
        { IsDrainKept: true } => $"{status.DrainReason}; kept across restarts",
        { IsDraining: true } => status.DrainReason,
        { Channel: null } => "not connected",
        _ => null,
    };
}
