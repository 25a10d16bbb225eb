using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.SampleData;

/// <summary>
/// Plays a sample session through the real state machines in simulated time. The resulting events, approvals and audit entries are the same
/// as a real session would store.
/// </summary>
internal sealed partial class Playback(SessionId id, MadeUpRun run, Dice random)
{
    /// <summary>
    /// The idempotency key in the creation event and row of every sample session. It identifies the session as a sample, including in its
    /// evidence.
    /// </summary>
    public const string Mark = "made-up-history";

    /// <summary>The trace ID of all sample data.</summary>
    public const string Trace = "de300000000000000000000000000001";

    // Stops a simulation that loops because of a bug, without failing the caller's request.
    private const int MostTurns = 1000;
    private static readonly SessionOptions Options = new();
    private readonly List<SessionEvent> _events = [];
    private readonly List<AuditEntry> _audit = [];
    private readonly Dictionary<AssignmentId, AssignmentRow> _assignments = [];
    private readonly Dictionary<(int Step, int Attempt, string Host), HostRow> _hosts = [];
    private readonly List<(Approval Task, IReadOnlyList<AuditEntry> Audit)> _approvals = [];
    private DateTimeOffset _now = run.At;
    private Session? _session;

    private Session Current => _session!;

    /// <summary>The approvals that the session requested, in their final state.</summary>
    public IReadOnlyList<(Approval Task, IReadOnlyList<AuditEntry> Audit)> Approvals => _approvals;

    /// <summary>
    /// Simulates the session until it ends or reaches its stop state. Returns the commit to store, or null if the session cannot be
    /// created.
    /// </summary>
    public SessionCommit? Play()
    {
        var create = new CreateSession
        {
            Actor = run.Requester,
            TicketId = run.Ticket,
            Plan = run.Start.Plan,
            Origin = run.Origin,
            Inputs = run.Start.Inputs,
            Facts = run.Start.Facts,
            Traceparent = $"00-{Trace}-{id.Value:x16}-01",
            Idempotency = new(Mark, "", ""),
        };
        if (!Ask(create)) return null;
        for (var turn = 0; turn < MostTurns && !Current.Ended && GoesOn(); turn++)
        {
            // The loop condition advances the session.
        }

        return new()
        {
            Session = id,
            Tenant = Current.Tenant,
            ExpectedSeq = 0,
            Events = SealedEvents.Of(null, Current, _events, default),
            Row = SessionRows.Row(null, Current, _events[^1].At),
            Steps = SessionRows.Steps(null, Current),
            Hosts = [.. _hosts.Values],
            Assignments = [.. _assignments.Values],
            Plan = Current.Plan,
            Audit = [.. _audit],
        };
    }

    private bool GoesOn() => Current switch
    {
        { Placement.Kind: PlacementKind.Seeking } => Wait(200, 3000)
            && Take(new SessionInput.Offered(run.Worker, TransportChannel.Websocket), "system"),
        { Placement: { Kind: PlacementKind.Offered, Assignment: { } assignment } } => Wait(100, 600)
            && Tell(new PreflightFrame { SessionId = id, AssignmentId = assignment, Ok = true }),
        { State: SessionState.WaitingForApproval, OpenApproval: { } open } =>
            run.StopsAt == Current.State && CoversMainStep(open) ? LeaveOpen(open) : Decide(open),
        { State: SessionState.Paused } => run.StopsAt == Current.State ? LetWorkerGo() : Direct(),
        { Run: { } command } => Carry(command),
        _ => Wait(10_000, 60_000) && Take(new SessionInput.TimePassed(null), "system"),
    };

    private bool Wait(int least, int most)
    {
        _now = _now.AddMilliseconds(random.Next(least, most));
        return true;
    }

    private bool Tell(SessionFrame frame) => Take(new SessionInput.Told(run.Worker, frame), "worker:" + run.Worker.Value);

    private bool Ask(SessionCommand command) =>
        Take(new SessionInput.Asked(command), command.Actor.Subject, SessionNotices.Action(command));

    private bool Take(SessionInput input, string by, string? action = null)
    {
        var context = new DecisionContext(id, _now, by, Options) { Targets = new TargetReply { Taken = true } };
        if (SessionMachine.Decide(_session, input, context) is not Decision.Accepted accepted) return false;
        var before = _session;
        _session = accepted.Session;
        if (accepted.Events.Count == 0) return true;
        _events.AddRange(accepted.Events);
        _audit.AddRange(SessionNotices.Moves(Current, by, _now, Trace, action, accepted.Events));
        foreach (var row in SessionRows.Assignments(before, Current, _now)) _assignments[row.AssignmentId] = row;
        foreach (var row in SessionRows.Hosts(before, Current, _now)) _hosts[(row.StepNumber, row.Attempt, row.Progress.Host)] = row;
        return true;
    }
}
