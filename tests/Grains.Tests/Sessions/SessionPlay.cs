using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Drives a session through the state machine alone, without grains. Records the resulting events and asserts after each input that
/// replaying them gives the same state.
/// </summary>
internal sealed class SessionPlay
{
    private readonly SessionPlan _plan;
    private readonly List<StoredEvent> _stored = [];

    public SessionPlay(SessionPlan plan, bool create = true, SessionOptions? options = null)
    {
        _plan = plan;
        Options = options ?? SessionGiven.Options;
        if (create) Ask(new CreateSession { Actor = Operator, TicketId = "INC-1", Plan = plan });
    }

    public SessionOptions Options { get; }
    public PolicyData? Policy { get; set; }
    public DateTimeOffset Now { get; set; } = T0;

    /// <summary>The wall clock time, or null if it equals <see cref="Now"/>.</summary>
    public DateTimeOffset? Wall { get; set; }

    /// <summary>Whether the offered workers can pause a step between hosts.</summary>
    public bool StopsBetweenHosts { get; init; }

    /// <summary>The result of the target lock request, or null if none was made.</summary>
    public TargetReply? Targets { get; set; }
    public Session? Session { get; private set; }
    public List<SessionEvent> Events { get; } = [];
    public IReadOnlyList<StoredEvent> Stored => _stored;
    public Session It => Session!;
    public SessionState State => It.State;
    public AssignmentId Assignment => AssignmentId.ForSession(Number, It.Fence);
    public WorkerId Worker => It.Placement.Worker ?? It.Former!.Placement.Worker!.Value;

    public SessionDecision Do(SessionInput input, string by = "system")
    {
        var decision = SessionMachine.HandleInput(Session, input, Context(by));
        if (decision is SessionDecision.Accepted accepted) Keep(accepted.Session, accepted.Events);
        else if (decision is SessionDecision.LateResultRecorded settled) Keep(settled.Session, settled.Events);
        return decision;
    }

    /// <summary>Returns the decision for a command without applying it.</summary>
    public SessionDecision Try(SessionCommand command) =>
        SessionMachine.HandleInput(Session, new SessionInput.CommandReceived(command), Context(command.Actor.Subject));

    private DecisionContext Context(string by) =>
        new(Number, Now, by, Options, Policy) { Targets = Targets, WallClockTime = Wall, CanReleaseTargetLocks = true };

    public SessionDecision Ask(SessionCommand command) => Do(new SessionInput.CommandReceived(command), command.Actor.Subject);

    public SessionDecision Tell(SessionFrame frame, WorkerId? worker = null) =>
        Do(new SessionInput.FrameReceived(worker ?? Worker, frame), "worker:" + (worker ?? Worker).Value);

    public SessionDecision TimePasses(TimeSpan by, DateTimeOffset? ackedAt = null)
    {
        Now += by;
        return Do(new SessionInput.TimePassed(ackedAt));
    }

    public SessionPlay Offer(WorkerId? worker = null)
    {
        Do(new SessionInput.WorkerOffered(worker ?? WorkerA, TransportChannel.Websocket, StopsBetweenHosts))
            .ShouldBeOfType<SessionDecision.Accepted>();
        return this;
    }

    /// <summary>Offers a worker, which acknowledges the assignment and passes its preflight check.</summary>
    public SessionPlay Ready(WorkerId? worker = null)
    {
        Offer(worker);
        Tell(Ack()).ShouldBeOfType<SessionDecision.Accepted>();
        Tell(Preflight()).ShouldBeOfType<SessionDecision.Accepted>();
        return this;
    }

    public SessionPlay Succeed() => End(StepOutcome.Succeeded, 0);

    public SessionPlay Fail() => End(StepOutcome.Failed, 1);

    public SessionPlay End(StepOutcome outcome, int? exitCode)
    {
        Tell(Started()).ShouldBeOfType<SessionDecision.Accepted>();
        Tell(Result(outcome, exitCode)).ShouldBeOfType<SessionDecision.Accepted>();
        return this;
    }

    public SessionPlay Vote(bool approved, string by = "anna")
    {
        var open = It.OpenApproval!;
        var vote = new ApprovalVote(by, "approver", approved, null, Now) { Held = ["approver"] };
        See(approved ? ApprovalState.Approved : ApprovalState.Rejected, null, [.. open.Votes, vote]);
        return this;
    }

    public SessionPlay WaitForRetry()
    {
        TimePasses(TimeSpan.FromSeconds(5)).ShouldBeOfType<SessionDecision.Accepted>();
        return this;
    }

    public SessionDecision See(ApprovalState state, string? reason, ImmutableArray<ApprovalVote> votes) =>
        Do(new SessionInput.ApprovalUpdated(Task(state, reason, votes)));

    public Approval Task(ApprovalState state, string? reason, ImmutableArray<ApprovalVote> votes) => new()
    {
        Request = (It.OpenApproval ?? It.Approvals[^1]).Request,
        State = state,
        Reason = reason,
        Votes = votes,
        ResolvedAt = Now,
    };

    public AssignmentAckFrame Ack(bool accepted = true) =>
        new()
        {
            SessionId = Number,
            AssignmentId = Assignment,
            Accepted = accepted,
            Reason = accepted ? null : "busy",
        };

    public PreflightFrame Preflight(bool ok = true) =>
        new() { SessionId = Number, AssignmentId = Assignment, Ok = ok, Checks = [new("sandbox.mac", ok, ok ? null : "missing")] };

    public StepStartedFrame Started() =>
        new()
        {
            SessionId = Number,
            AssignmentId = Assignment,
            StepNumber = Key.Step,
            Attempt = Key.Attempt,
            IsRollback = Key.IsRollback,
        };

    public StepOutputFrame Output(long seq, string data = "x\n", string type = "stdout") =>
        new()
        {
            SessionId = Number,
            AssignmentId = Assignment,
            StepNumber = Key.Step,
            Attempt = Key.Attempt,
            IsRollback = Key.IsRollback,
            StreamSeq = seq,
            ChunkType = type,
            Data = data,
        };

    public StepResultFrame Result(StepOutcome outcome = StepOutcome.Succeeded, int? exitCode = 0, StepReason? reason = null) => new()
    {
        SessionId = Number,
        AssignmentId = Assignment,
        StepNumber = Key.Step,
        Attempt = Key.Attempt,
        IsRollback = Key.IsRollback,
        Status = outcome,
        ExitCode = exitCode,
        ExecutionMs = 5,
        Reason = reason,
        LastStreamSeq = It.Run?.LastStreamSeq ?? 0,
    };

    public IEnumerable<string> Names(int from = 0) => Events.Skip(from).Select(e => e.Type);

    public T Last<T>()
        where T : SessionEvent => Events.OfType<T>().Last();

    private RunKey Key => It.Run?.Key ?? new(Assignment, Math.Min(It.Cursor, It.Steps.Length), 1, false);

    private void Keep(Session after, IReadOnlyList<SessionEvent> events)
    {
        var seq = Session?.LastSeq ?? 0;
        var hash = seq == 0 ? EventChain.ComputeGenesisHash(Demo, Number) : _stored[^1].Hash;
        foreach (var happened in events)
        {
            var stored = EventChain.WithChainHash(hash, new()
            {
                SessionId = Number,
                EventId = ++seq,
                EventType = happened.Type,
                StepNumber = happened.Step,
                Payload = SessionEventSerializer.Serialize(happened),
                Actor = happened.CausedBy,
                WorkerId = happened.AssignedWorker,
                CreatedAt = happened.OccurredAt,
                Hash = [],
            });
            hash = stored.Hash;
            _stored.Add(stored);
            Events.Add(happened);
        }

        Session = after;
        after.LastSeq.ShouldBe(seq);
        if (events.Count > 0) Text(Replay()).ShouldBe(Text(after));
    }

    public Session Replay(long? at = null) => SessionHistoryFold.ReplayEvents(History(), at)!;

    public SessionHistory History() => new(Demo, _plan, null!, [.. _stored]);

    public static string Text(Session session) => JsonSerializer.Serialize(session);
}
