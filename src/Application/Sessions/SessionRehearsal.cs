using Cavra.Actors.Application.Workers;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Sessions;

/// <summary>Takes a sample read through the state machine in memory, with an imaginary worker, to load the code that real runs need.</summary>
public sealed class SessionRehearsal(SessionOptions options, TimeProvider time)
{
    private const string Name = SampleReadPlanner.Name;
    private static readonly WorkerId Worker = new(Name);

    // No real run gets this ID.
    private static readonly SessionId Id = new(long.MaxValue);
    private Session? _session;
    private SessionCommit? _commit;

    public static Actor Actor { get; } = new() { Subject = Name, Tenant = new(Name) };

    /// <summary>Returns the finished run and its last commit. The journal rejects that commit, because the run was never created.</summary>
    public (SessionView View, SessionCommit Commit) Run()
    {
        Apply(new SessionInput.CommandReceived(new CreateSession { Actor = Actor, TicketId = Name, Plan = SampleReadPlanner.CreatePlan() }));
        Apply(new SessionInput.WorkerOffered(Worker, TransportChannel.Websocket, true, null));
        var assignment = _session!.Placement.Assignment!.Value;
        Serialize(SessionFrameFactory.CreateAssignFrame(_session, options));
        Receive(new AssignmentAckFrame { SessionId = Id, AssignmentId = assignment, Accepted = true });
        Receive(new PreflightFrame { SessionId = Id, AssignmentId = assignment, Ok = true, Checks = [new("commands", true, null)] });
        Serialize(SessionFrameFactory.CreateCommandFrame(_session, _session.Run!));
        Receive(new StepStartedFrame { SessionId = Id, AssignmentId = assignment, StepNumber = 1, Attempt = 1 });
        var output = new StepOutputFrame
        {
            SessionId = Id,
            AssignmentId = assignment,
            StepNumber = 1,
            Attempt = 1,
            StreamSeq = 1,
            ChunkType = "hosts",
            Data = "",
        };
        Receive(output with { Hosts = [new() { Host = Name, State = StepState.Running }] });
        Receive(output with { StreamSeq = 2, ChunkType = "stdout", Data = Name, Host = Name });
        Receive(new StepResultFrame
        {
            SessionId = Id,
            AssignmentId = assignment,
            StepNumber = 1,
            Attempt = 1,
            Status = StepOutcome.Succeeded,
            ExitCode = 0,
            Hosts = [new() { Host = Name, State = StepState.Succeeded, Outcome = StepOutcome.Succeeded, ExitCode = 0, ExecutionMs = 1 }],
        });
        return (SessionViewBuilder.BuildSessionView(_session), _commit!);
    }

    private static byte[] Serialize(AgentFrame frame) => JsonSerializer.SerializeToUtf8Bytes(frame, WireJson.Options);

    private void Receive(SessionFrame frame)
    {
        _ = WorkerFrameParser.ParseFrame(Serialize(frame with { MessageId = Name }));
        Apply(new SessionInput.FrameReceived(Worker, frame));
    }

    private void Apply(SessionInput input)
    {
        var now = DateTimeOffset.FromUnixTimeMilliseconds(time.GetUtcNow().ToUnixTimeMilliseconds());
        var before = _session;
        var accepted = (SessionDecision.Accepted)SessionMachine.HandleInput(before, input, new(Id, now, Name, options, PolicyData.Default));
        _session = accepted.Session;
        if (accepted.Events.Count == 0) return;
        _commit = new()
        {
            IsRehearsal = true,
            Session = Id,
            Tenant = Actor.Tenant,
            ExpectedSeq = before?.LastSeq ?? 0,
            Events = StoredEventBuilder.BuildStoredEvents(before, _session, accepted.Events, _commit?.Events[^1].Hash ?? default),
            Row = SessionRowBuilder.BuildSessionRow(before, _session, now),
            Steps = SessionRowBuilder.BuildChangedStepRows(before, _session),
            Hosts = SessionRowBuilder.BuildChangedHostRows(before, _session, now),
            Assignments = SessionRowBuilder.BuildChangedAssignmentRows(before, _session, now),
            Audit = SessionAuditBuilder.BuildAuditEntries(_session, Name, now, null, null, accepted.Events),
        };
    }
}
