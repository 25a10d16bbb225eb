using Cavra.Actors.Approvals;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>
/// Drives a session through the state machine alone, without grains. Records the resulting events and asserts after each input that
/// replaying them gives the same state.
/// </summary>
internal sealed class SessionScenario
{
    private readonly SessionPlan _plan;
    private readonly List<StoredEvent> _stored = [];

    public SessionScenario(SessionPlan plan, bool create = true, SessionOptions? options = null)
    {
        _plan = plan;
        Options = options ?? SessionTestData.Options;
        if (create) ExecuteCommand(new CreateSession { Actor = Operator, TicketId = "INC-1", Plan = plan });
    }

    public SessionOptions Options { get; }
    public PolicyData? Policy { get; set; }
    public TargetInventory? Inventory { get; set; }
    public ChangeLookup? ChangeLookup { get; set; }
    public IReadOnlyList<Grant>? Grants { get; set; }
    public DateTimeOffset Now { get; set; } = T0;

    /// <summary>The wall clock time, or null if it equals <see cref="Now"/>.</summary>
    public DateTimeOffset? WallClockTime { get; set; }

    /// <summary>Whether the offered workers can pause a step between hosts.</summary>
    public bool StopsBetweenHosts { get; init; }

    public bool CanEstimate { get; set; }

    public WorkerChoice? Choice { get; set; }

    public string? WorkerRelease { get; set; }

    /// <summary>The result of the target lock request, or null if none was made.</summary>
    public TargetReply? Targets { get; set; }
    public Session? Session { get; private set; }
    public List<SessionEvent> Events { get; } = [];
    public IReadOnlyList<StoredEvent> StoredEvents => _stored;
    public Session Current => Session!;
    public SessionState State => Current.State;
    public AssignmentId Assignment => Current.Placement.Assignment ?? AssignmentId.ForSession(TestSessionId, Current.Fence);
    public WorkerId Worker => Current.Placement.Worker ?? Current.Former!.Placement.Worker!.Value;

    public SessionDecision ApplyInput(SessionInput input, string actor = "system")
    {
        var decision = SessionMachine.HandleInput(Session, input, CreateContext(actor));
        if (decision is SessionDecision.Accepted accepted) StoreEvents(accepted.Session, accepted.Events);
        else if (decision is SessionDecision.LateResultRecorded lateResult) StoreEvents(lateResult.Session, lateResult.Events);
        return decision;
    }

    /// <summary>Returns the decision for a command without applying it.</summary>
    public SessionDecision EvaluateCommand(SessionCommand command) =>
        SessionMachine.HandleInput(Session, new SessionInput.CommandReceived(command), CreateContext(command.Actor.Subject));

    private DecisionContext CreateContext(string actor) => new(TestSessionId, Now, actor, Options, Policy)
    {
        Targets = Targets,
        WallClockTime = WallClockTime,
        Inventory = Inventory,
        ChangeLookup = ChangeLookup,
        Grants = Grants,
    };

    public SessionDecision ExecuteCommand(SessionCommand command) => ApplyInput(new SessionInput.CommandReceived(command), command.Actor.Subject);

    public SessionDecision ReportFrame(SessionFrame frame, WorkerId? worker = null) =>
        ApplyInput(new SessionInput.FrameReceived(worker ?? Worker, frame), "worker:" + (worker ?? Worker).Value);

    public SessionDecision AdvanceTime(TimeSpan duration, DateTimeOffset? ackedAt = null)
    {
        Now += duration;
        return ApplyInput(new SessionInput.TimePassed(ackedAt));
    }

    public SessionScenario OfferWorker(WorkerId? worker = null)
    {
        var offer = new SessionInput.WorkerOffered(
            worker ?? WorkerA, TransportChannel.Websocket, StopsBetweenHosts, WorkerRelease, CanEstimate, Choice);
        ApplyInput(offer).ShouldBeOfType<SessionDecision.Accepted>();
        return this;
    }

    /// <summary>Offers a worker, which acknowledges the assignment and passes its preflight check.</summary>
    public SessionScenario AssignWorker(WorkerId? worker = null)
    {
        OfferWorker(worker);
        ReportFrame(CreateAck()).ShouldBeOfType<SessionDecision.Accepted>();
        ReportFrame(CreatePreflight()).ShouldBeOfType<SessionDecision.Accepted>();
        return this;
    }

    /// <summary>Tells the session that the database may have lost whatever followed its current state.</summary>
    public SessionScenario LoseLaterCommits()
    {
        var decision = (SessionDecision.Accepted)SessionMachine.ReconcileLostCommits(Current, "restore-1", CreateContext("system"));
        StoreEvents(decision.Session, decision.Events);
        return this;
    }

    public SessionScenario SucceedStep() => FinishStep(StepOutcome.Succeeded, 0);

    public SessionScenario FailStep() => FinishStep(StepOutcome.Failed, 1);

    public SessionScenario FinishStep(StepOutcome outcome, int? exitCode)
    {
        ReportFrame(CreateStepStarted()).ShouldBeOfType<SessionDecision.Accepted>();
        ReportFrame(CreateResult(outcome, exitCode)).ShouldBeOfType<SessionDecision.Accepted>();
        return this;
    }

    public SessionScenario CastVote(bool approved, string voter = "anna")
    {
        var openApproval = Current.OpenApproval!;
        var vote = new ApprovalVote(voter, "approver", approved, null, Now) { Held = ["approver"] };
        ApplyApprovalUpdate(approved ? ApprovalState.Approved : ApprovalState.Rejected, null, [.. openApproval.Votes, vote]);
        return this;
    }

    public SessionScenario WaitForRetry()
    {
        AdvanceTime(TimeSpan.FromSeconds(5)).ShouldBeOfType<SessionDecision.Accepted>();
        return this;
    }

    public SessionDecision ApplyApprovalUpdate(ApprovalState state, string? reason, ImmutableArray<ApprovalVote> votes) =>
        ApplyInput(new SessionInput.ApprovalUpdated(CreateApproval(state, reason, votes)));

    public Approval CreateApproval(ApprovalState state, string? reason, ImmutableArray<ApprovalVote> votes) => new()
    {
        Request = (Current.OpenApproval ?? Current.Approvals[^1]).Request,
        State = state,
        Reason = reason,
        Votes = votes,
        ResolvedAt = Now,
    };

    public AssignmentAckFrame CreateAck(bool accepted = true) =>
        new()
        {
            SessionId = TestSessionId,
            AssignmentId = Assignment,
            Accepted = accepted,
            Reason = accepted ? null : "busy",
        };

    public PreflightFrame CreatePreflight(bool ok = true) =>
        new() { SessionId = TestSessionId, AssignmentId = Assignment, Ok = ok, Checks = [new("sandbox.mac", ok, ok ? null : "missing")] };

    public StepStartedFrame CreateStepStarted() =>
        new()
        {
            SessionId = TestSessionId,
            AssignmentId = Assignment,
            StepNumber = CurrentKey.Step,
            Attempt = CurrentKey.Attempt,
            IsRollback = CurrentKey.IsRollback,
        };

    public StepOutputFrame CreateOutput(long seq, string data = "x\n", string type = "stdout") =>
        new()
        {
            SessionId = TestSessionId,
            AssignmentId = Assignment,
            StepNumber = CurrentKey.Step,
            Attempt = CurrentKey.Attempt,
            IsRollback = CurrentKey.IsRollback,
            StreamSeq = seq,
            ChunkType = type,
            Data = data,
        };

    public StepResultFrame CreateResult(StepOutcome outcome = StepOutcome.Succeeded, int? exitCode = 0, StepReason? reason = null) => new()
    {
        SessionId = TestSessionId,
        AssignmentId = Assignment,
        StepNumber = CurrentKey.Step,
        Attempt = CurrentKey.Attempt,
        IsRollback = CurrentKey.IsRollback,
        Status = outcome,
        ExitCode = exitCode,
        ExecutionMs = 5,
        Reason = reason,
        LastStreamSeq = Current.Run?.LastStreamSeq ?? 0,
    };

    public IEnumerable<string> GetEventTypes(int startIndex = 0) => Events.Skip(startIndex).Select(e => e.Type);

    public T GetLastEvent<T>()
        where T : SessionEvent => Events.OfType<T>().Last();

    private RunKey CurrentKey => Current.Run?.Key ?? new(Assignment, Math.Min(Current.Cursor, Current.Steps.Length), 1, false);

    private void StoreEvents(Session updatedSession, IReadOnlyList<SessionEvent> events)
    {
        var seq = Session?.LastSeq ?? 0;
        var hash = seq == 0 ? EventChain.ComputeGenesisHash(Demo, TestSessionId) : _stored[^1].Hash;
        foreach (var sessionEvent in events)
        {
            var stored = EventChain.WithChainHash(hash, new()
            {
                SessionId = TestSessionId,
                EventId = ++seq,
                EventType = sessionEvent.Type,
                StepNumber = sessionEvent.Step,
                Payload = SessionEventSerializer.Serialize(sessionEvent),
                Actor = sessionEvent.CausedBy,
                WorkerId = sessionEvent.AssignedWorker,
                CreatedAt = sessionEvent.OccurredAt,
                Hash = [],
            });
            hash = stored.Hash;
            _stored.Add(stored);
            Events.Add(sessionEvent);
        }

        Session = updatedSession;
        updatedSession.LastSeq.ShouldBe(seq);
        if (events.Count > 0) SerializeState(ReplayHistory()).ShouldBe(SerializeState(updatedSession));
    }

    public Session ReplayHistory(long? upToEventId = null) => SessionHistoryFold.ReplayEvents(GetHistory(), upToEventId)!;

    public SessionHistory GetHistory() => new(Demo, _plan, null!, [.. _stored]);

    public static string SerializeState(Session session) => JsonSerializer.Serialize(session);
}
