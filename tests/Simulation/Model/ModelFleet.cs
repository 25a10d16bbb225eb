using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// The reference model of workers (B03, B04, B10): which workers may be assigned a session, and when a worker is considered offline.
/// </summary>
internal sealed class ModelFleet
{
    public static readonly TimeSpan OfflineAfter = TimeSpan.FromSeconds(45);

    /// <summary>A worker that was errored or offline within this period is never selected.</summary>
    public static readonly TimeSpan BadFor = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The maximum time between reserving a worker slot and the session's assignment event, allowing for the offer and a slow write.
    /// </summary>
    public static readonly TimeSpan LongestOffer = TimeSpan.FromSeconds(40);

    /// <summary>How far the server's clock may currently be from true time.</summary>
    public TimeSpan Slack { get; set; }

    /// <summary>
    /// Whether the store has just recovered. A session whose commit got no response may then claim a slot whose reservation has expired.
    /// </summary>
    public bool MayCrowd { get; set; }

    private readonly Dictionary<string, Member> _members = new(StringComparer.Ordinal);

    private sealed class Member
    {
        public int Room { get; set; }

        public List<DateTimeOffset> Heard { get; } = [];

        public string State { get; set; } = "";

        public DateTimeOffset? BadAt { get; set; }

        public DateTimeOffset? DrainedAt { get; set; }
    }

    /// <summary>Records that the worker sent a registration.</summary>
    public void Registers(string worker, int room) => Of(worker).Room = room;

    /// <summary>Records an acknowledged heartbeat or registration. The server received it at some time after <paramref name="sent"/>.</summary>
    public void Heard(string worker, DateTimeOffset sent)
    {
        Of(worker).Heard.Add(sent);
    }

    /// <summary>Checks a newly stored version of a worker's row.</summary>
    /// <param name="state"><c>idle</c>, <c>errored</c>, <c>offline</c> or <c>draining</c>.</param>
    /// <param name="hostUpSince">When the server process started. No heartbeat could be received before then (B04).</param>
    /// <param name="badAt">When the worker was last marked unhealthy, according to the row.</param>
    public void Stored(string worker, string state, bool registered, DateTimeOffset hostUpSince, DateTimeOffset? badAt, DateTimeOffset at)
    {
        Unless(state is "idle" or "assigned" or "executing" or "errored" or "offline" or "draining", $"a worker is never {state}");
        Unless(_members.TryGetValue(worker, out var member) && member.Room > 0, "stored, and it never registered");
        var before = member!.State;
        (member.State, member.BadAt) = (state, badAt);
        member.DrainedAt = state == "draining" ? member.DrainedAt ?? at : null;
        if (state == "offline" && registered && before != "offline")
        {
            Unless(badAt <= at + Slack, "offline, and the row does not say since when");
            var heard = member.Heard.Where(h => h < badAt - Slack).DefaultIfEmpty().Max();
            Unless(badAt - heard >= OfflineAfter - Slack, $"offline {(badAt - heard)?.TotalSeconds:0.000} s after it was heard");
            Unless(
                badAt - hostUpSince >= OfflineAfter - Slack || badAt < hostUpSince,
                $"offline {(badAt - hostUpSince)?.TotalSeconds:0.000} s after the host began"
            );
        }
    }

    /// <summary>Checks that the worker may be assigned a session.</summary>
    /// <param name="load">The worker's number of sessions, including the new one.</param>
    public void Assigned(string worker, int load, DateTimeOffset at)
    {
        Unless(_members.TryGetValue(worker, out var member) && member.Room > 0, $"{worker} gets a session and never registered");
        Unless(MayCrowd || load <= member!.Room, $"{worker} gets session {load} of {member!.Room}");
        Unless(
            !(member.BadAt + LongestOffer + Slack < at && at + Slack < member.BadAt + BadFor),
            $"{worker} gets a session {(at - member.BadAt)?.TotalSeconds:0.000} s after it was bad"
        );
        var silent = member.State == "offline" && member.Heard.All(h => h < member.BadAt - Slack);
        Unless(!silent || member.BadAt + LongestOffer + Slack >= at, $"{worker} gets a session while offline");
        Unless(!(member.DrainedAt + LongestOffer + Slack < at), $"{worker} gets a session while it drains");
    }

    private Member Of(string worker)
    {
        if (!_members.TryGetValue(worker, out var member)) _members[worker] = member = new();
        return member;
    }
}
