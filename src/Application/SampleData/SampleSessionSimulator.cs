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
internal sealed partial class SampleSessionSimulator(SessionId id, SampleSessionSpec spec, DeterministicRandom random)
{
    private const string TraceId = SampleMarks.TraceId;

    // Stops a simulation that loops because of a bug, without failing the caller's request.
    private const int MaxTurns = 1000;
    private static readonly SessionOptions Options = new();
    private readonly List<SessionEvent> _events = [];
    private readonly List<AuditEntry> _audit = [];
    private readonly Dictionary<AssignmentId, AssignmentRow> _assignments = [];
    private readonly Dictionary<(int Step, int Attempt, string Host), HostRow> _hosts = [];
    private readonly List<(Approval Task, IReadOnlyList<AuditEntry> Audit)> _approvals = [];
    private DateTimeOffset _now = spec.StartedAt;
    private Session? _session;

    private Session Current => _session!;

    /// <summary>The approvals that the session requested, in their final state.</summary>
    public IReadOnlyList<(Approval Task, IReadOnlyList<AuditEntry> Audit)> Approvals => _approvals;

    /// <summary>
    /// Simulates the session until it ends or reaches its stop state. Returns the commit to store, or null if the session cannot be
    /// created.
    /// </summary>
    public SessionCommit? Simulate()
    {
        var create = new CreateSession
        {
            Actor = spec.Requester,
            TicketId = spec.Ticket,
            Plan = spec.Start.Plan,
            Origin = spec.Origin,
            Inputs = spec.Start.Inputs,
            Facts = spec.Start.Facts,
            Traceparent = $"00-{TraceId}-{id.Value:x16}-01",
            Idempotency = new(SampleMarks.IdempotencyKey, "", ""),
        };
        if (!ApplyCommand(create)) return null;
        for (var turn = 0; turn < MaxTurns && !Current.Ended && TryAdvanceSession(); turn++)
        {
            // The loop condition advances the session.
        }

        return new()
        {
            Session = id,
            Tenant = Current.Tenant,
            ExpectedSeq = 0,
            Events = StoredEventBuilder.BuildStoredEvents(null, Current, _events, default),
            Row = SessionRowBuilder.BuildSessionRow(null, Current, _events[^1].OccurredAt),
            Steps = SessionRowBuilder.BuildChangedStepRows(null, Current),
            Hosts = [.. _hosts.Values],
            Assignments = [.. _assignments.Values],
            Plan = Current.Plan,
            Audit = [.. _audit],
        };
    }

    private bool TryAdvanceSession() => Current switch
    {
        { Placement.Kind: PlacementKind.Seeking } => AdvanceClock(200, 3000)
            && ApplyInput(new SessionInput.WorkerOffered(spec.Worker, TransportChannel.Websocket, IsSimulated: true), "system"),
        { Placement: { Kind: PlacementKind.Offered, Assignment: { } assignment } } => AdvanceClock(100, 600)
            && ApplyFrame(new PreflightFrame { SessionId = id, AssignmentId = assignment, Ok = true }),
        { State: SessionState.WaitingForApproval, OpenApproval: { } open } =>
            spec.StopState == Current.State && CoversMainStep(open) ? LeaveApprovalOpen(open) : SimulateVotes(open),
        { State: SessionState.Paused } => spec.StopState == Current.State ? ReleaseWorkerAndStop() : SimulateOperatorAction(),
        { Run: { } command } => SimulateStep(command),
        _ => AdvanceClock(10_000, 60_000) && ApplyInput(new SessionInput.TimePassed(null), "system"),
    };

    private bool AdvanceClock(int minMs, int maxMs)
    {
        _now = _now.AddMilliseconds(random.Next(minMs, maxMs));
        return true;
    }

    private bool ApplyFrame(SessionFrame frame) => ApplyInput(new SessionInput.FrameReceived(spec.Worker, frame), "worker:" + spec.Worker.Value);

    private bool ApplyCommand(SessionCommand command) =>
        ApplyInput(new SessionInput.CommandReceived(command), command.Actor.Subject, SessionAuditBuilder.GetAuditAction(command));

    private bool ApplyInput(SessionInput input, string subject, string? action = null)
    {
        var context = new DecisionContext(id, _now, subject, Options) { Targets = new TargetReply { Taken = true } };
        if (SessionMachine.HandleInput(_session, input, context) is not SessionDecision.Accepted accepted)
            return false;
        var before = _session;
        _session = accepted.Session;
        if (accepted.Events.Count == 0) return true;
        _events.AddRange(accepted.Events);
        _audit.AddRange(SessionAuditBuilder.BuildAuditEntries(Current, subject, _now, TraceId, action, accepted.Events));
        foreach (var row in SessionRowBuilder.BuildChangedAssignmentRows(before, Current, _now)) _assignments[row.AssignmentId] = row;
        foreach (var row in SessionRowBuilder.BuildChangedHostRows(before, Current, _now))
            _hosts[(row.StepNumber, row.Attempt, row.Progress.Host)] = row;
        return true;
    }
}
