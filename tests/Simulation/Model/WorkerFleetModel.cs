using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// The reference model of workers (B03, B04, B10): which workers may be assigned a session, and when a worker is considered offline.
/// </summary>
internal sealed class WorkerFleetModel
{
    public static readonly TimeSpan OfflineTimeout = TimeSpan.FromSeconds(45);

    /// <summary>A worker that was errored or offline within this period is never selected.</summary>
    public static readonly TimeSpan UnhealthyCooldown = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The maximum time between reserving a worker slot and the session's assignment event, allowing for the offer and a slow write.
    /// </summary>
    public static readonly TimeSpan MaxReservationAge = TimeSpan.FromSeconds(40);

    /// <summary>How far the server's clock may currently be from true time.</summary>
    public TimeSpan ClockTolerance { get; set; }

    /// <summary>
    /// Whether the store has just recovered. A session whose commit got no response may then claim a slot whose reservation has expired.
    /// </summary>
    public bool CanOverbook { get; set; }

    private readonly Dictionary<string, ModelWorker> _workers = new(StringComparer.Ordinal);

    private sealed class ModelWorker
    {
        public int Capacity { get; set; }

        public List<DateTimeOffset> Heartbeats { get; } = [];

        public string State { get; set; } = "";

        public DateTimeOffset? LastUnhealthyAt { get; set; }

        public DateTimeOffset? DrainedAt { get; set; }
    }

    /// <summary>Records that the worker sent a registration.</summary>
    public void RecordRegistration(string worker, int capacity) => GetOrAddWorker(worker).Capacity = capacity;

    /// <summary>Records an acknowledged heartbeat or registration. The server received it at some time after <paramref name="sentAt"/>.</summary>
    public void RecordHeartbeat(string worker, DateTimeOffset sentAt)
    {
        GetOrAddWorker(worker).Heartbeats.Add(sentAt);
    }

    /// <summary>Checks a newly stored version of a worker's row.</summary>
    /// <param name="state"><c>idle</c>, <c>errored</c>, <c>offline</c> or <c>draining</c>.</param>
    /// <param name="serverUpSince">When the server process started. No heartbeat could be received before then (B04).</param>
    /// <param name="lastUnhealthyAt">When the worker was last marked unhealthy, according to the row.</param>
    public void CheckStoredWorker(
        string worker, string state, bool registered, DateTimeOffset serverUpSince, DateTimeOffset? lastUnhealthyAt, DateTimeOffset now)
    {
        Require(state is "idle" or "assigned" or "executing" or "errored" or "offline" or "draining", $"a worker is never {state}");
        Require(_workers.TryGetValue(worker, out var member) && member.Capacity > 0, "stored, and it never registered");
        var before = member!.State;
        (member.State, member.LastUnhealthyAt) = (state, lastUnhealthyAt);
        member.DrainedAt = state == "draining" ? member.DrainedAt ?? now : null;
        if (state == "offline" && registered && before != "offline")
        {
            Require(lastUnhealthyAt <= now + ClockTolerance, "offline, and the row does not say since when");
            var lastHeartbeat = member.Heartbeats.Where(h => h < lastUnhealthyAt - ClockTolerance).DefaultIfEmpty().Max();
            Require(lastUnhealthyAt - lastHeartbeat >= OfflineTimeout - ClockTolerance, $"offline {(lastUnhealthyAt - lastHeartbeat)?.TotalSeconds:0.000} s after it was heard");
            Require(
                lastUnhealthyAt - serverUpSince >= OfflineTimeout - ClockTolerance || lastUnhealthyAt < serverUpSince,
                $"offline {(lastUnhealthyAt - serverUpSince)?.TotalSeconds:0.000} s after the host began"
            );
        }
    }

    /// <summary>Checks that the worker may be assigned a session.</summary>
    /// <param name="load">The worker's number of sessions, including the new one.</param>
    public void CheckAssignment(string worker, int load, DateTimeOffset assignedAt)
    {
        Require(_workers.TryGetValue(worker, out var member) && member.Capacity > 0, $"{worker} gets a session and never registered");
        Require(CanOverbook || load <= member!.Capacity, $"{worker} gets session {load} of {member!.Capacity}");
        Require(
            !(member.LastUnhealthyAt + MaxReservationAge + ClockTolerance < assignedAt
                && assignedAt + ClockTolerance < member.LastUnhealthyAt + UnhealthyCooldown),
            $"{worker} gets a session {(assignedAt - member.LastUnhealthyAt)?.TotalSeconds:0.000} s after it was bad"
        );
        var silent = member.State == "offline" && member.Heartbeats.All(h => h < member.LastUnhealthyAt - ClockTolerance);
        Require(!silent || member.LastUnhealthyAt + MaxReservationAge + ClockTolerance >= assignedAt, $"{worker} gets a session while offline");
        Require(!(member.DrainedAt + MaxReservationAge + ClockTolerance < assignedAt), $"{worker} gets a session while it drains");
    }

    private ModelWorker GetOrAddWorker(string worker)
    {
        if (!_workers.TryGetValue(worker, out var member)) _workers[worker] = member = new();
        return member;
    }
}
