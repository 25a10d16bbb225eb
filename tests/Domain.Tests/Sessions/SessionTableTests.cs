using Cavra.Actors.Approvals;
using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class SessionTableTests
{
    internal static IEnumerable<(string Name, Func<SessionScenario> Make)> Situations =>
        [
            ("queued", () => new(Steps(3, WithRollback))),
            ("queued, after a failed assignment", () =>
                ApplyAction(new SessionScenario(Steps(3, WithRollback)).OfferWorker(), p => p.AdvanceTime(TimeSpan.FromSeconds(5)))
            ),
            ("assigning a worker", () => new SessionScenario(Steps(3, WithRollback)).OfferWorker()),
            ("a step runs", () => new SessionScenario(Steps(3, WithRollback)).AssignWorker().SucceedStep()),
            ("a step is to be stopped for a rollback", () =>
                ApplyAction(new SessionScenario(Steps(3, WithRollback)).AssignWorker(),
                    p => p.ExecuteCommand(new RollBackSession(null, "undo") { Actor = Operator }))
            ),
            ("between a failure and its retry", () => new SessionScenario(Steps(3, s => s with { MaxRetries = 1 })).AssignWorker().FailStep()),
            ("the next step waits for its targets", () =>
                new SessionScenario(Steps(3, s => WithRollback(s) with { Targets = s.Number == 2 ? ["host:db-1"] : [] })).AssignWorker().SucceedStep()
            ),
            ("a gate is open", () => new SessionScenario(Steps(3, WithRollback).WithGatesAt(2)).AssignWorker().SucceedStep()),
            ("the final gate is open", () => new SessionScenario(Steps(1).WithSharedGate(2, 1)).AssignWorker().SucceedStep()),
            ("paused by an operator", () =>
                ApplyAction(new SessionScenario(Steps(3, WithRollback).WithGatesAt(2)).AssignWorker().SucceedStep(),
                    p => p.ExecuteCommand(new PauseSession("x") { Actor = Operator }))
            ),
            ("a manual step asks", () => new SessionScenario(Steps(3, s => s.Number == 2 ? AsManualStep(s) : WithRollback(s))).AssignWorker().SucceedStep()),
            ("a person is to take step 2 back", () =>
                ApplyAction(
                    new SessionScenario(Steps(3, s => s.Number == 2 ? AsManualWithManualRollback(s) : WithRollback(s))).AssignWorker().SucceedStep(),
                    p => p.ExecuteCommand(new AnswerStep { Actor = Operator, StepNumber = 2, Answer = "yes" })
                ).FailStep().SucceedStep()
            ),
            ("paused after a rejection", () => new SessionScenario(Steps(3, WithRollback).WithGatesAt(2)).AssignWorker().SucceedStep().CastVote(false)),
            ("paused after a lost worker", () =>
                ApplyAction(
                    new SessionScenario(Steps(3)).AssignWorker(), p => p.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, p.Assignment)))
            ),
            ("a rollback runs", () => new SessionScenario(Steps(3, WithRollback)).AssignWorker().SucceedStep().FailStep()),
            ("a rollback waits for a worker", () =>
                ApplyAction(new SessionScenario(Steps(3, WithRollback)).AssignWorker(),
                    p => p.ApplyInput(new SessionInput.WorkerDisconnected(WorkerA, p.Assignment)))
            ),
            ("completed", () => new SessionScenario(Steps(1)).AssignWorker().SucceedStep()),
            ("failed", () => new SessionScenario(Steps(1)).AssignWorker().FailStep()),
            ("cancelled", () => ApplyAction(new SessionScenario(Steps(1)).AssignWorker(), p => p.ExecuteCommand(new CancelSession("x") { Actor = Operator }))),
        ];

    internal static IEnumerable<(string Name, Func<SessionScenario, SessionInput> Make)> Inputs =>
    [
        ("create", p => new SessionInput.CommandReceived(new CreateSession { Actor = Operator, TicketId = "INC-1", Plan = p.Current.Plan })),
        ("vote on step 2", _ => new SessionInput.CommandReceived(new DecideStep { Actor = Operator, StepNumber = 2, Approved = true })),
        ("vote on step 9", _ => new SessionInput.CommandReceived(new DecideStep { Actor = Operator, StepNumber = 9, Approved = true })),
        ("pause", _ => new SessionInput.CommandReceived(new PauseSession("x") { Actor = Operator })),
        ("cancel", _ => new SessionInput.CommandReceived(new CancelSession("x") { Actor = Operator })),
        ("roll back", _ => new SessionInput.CommandReceived(new RollBackSession(null, "x") { Actor = Operator })),
        ("roll back step 1", _ => new SessionInput.CommandReceived(new RollBackSession(1, "x") { Actor = Operator })),
        ("answer step 2", _ => new SessionInput.CommandReceived(new AnswerStep { Actor = Operator, StepNumber = 2, Answer = "yes" })),
        ("step 2 is done", _ => new SessionInput.CommandReceived(new AnswerStep { Actor = Operator, StepNumber = 2 })),
        ("step 2 could not be done", _ => new SessionInput.CommandReceived(new AnswerStep { Actor = Operator, StepNumber = 2, CouldNot = "no access" })),
        ("directive retry", _ => new SessionInput.CommandReceived(new GiveDirective(DirectiveKind.Retry, "x") { Actor = Operator })),
        ("directive resume", _ => new SessionInput.CommandReceived(new GiveDirective(DirectiveKind.Resume, "x") { Actor = Operator })),
        ("directive rollback", _ => new SessionInput.CommandReceived(new GiveDirective(DirectiveKind.Rollback, "x") { Actor = Operator })),
        ("directive cancel", _ => new SessionInput.CommandReceived(new GiveDirective(DirectiveKind.Cancel, "x") { Actor = Operator })),
        ("a worker is offered", _ => new SessionInput.WorkerOffered(WorkerB, TransportChannel.Websocket)),
        ("ACK", p => CreateFrameInput(p, p.CreateAck())),
        ("worker says no", p => CreateFrameInput(p, p.CreateAck(false))),
        ("pre-flight good", p => CreateFrameInput(p, p.CreatePreflight())),
        ("pre-flight bad", p => CreateFrameInput(p, p.CreatePreflight(false))),
        ("step started", p => CreateFrameInput(p, p.CreateStepStarted())),
        ("next output", p => CreateFrameInput(p, p.CreateOutput((p.Current.Run?.LastStreamSeq ?? 0) + 1))),
        ("output with a gap", p => CreateFrameInput(p, p.CreateOutput((p.Current.Run?.LastStreamSeq ?? 0) + 2))),
        ("result good", p => CreateFrameInput(p, p.CreateResult())),
        ("result bad", p => CreateFrameInput(p, p.CreateResult(StepOutcome.Failed, 1))),
        ("result unknown", p => CreateFrameInput(p, p.CreateResult(StepOutcome.Unknown, null))),
        ("result under another fence", p => CreateFrameInput(p, p.CreateResult() with { AssignmentId = AssignmentId.ForSession(TestSessionId, 9) })),
        ("a lease began", p => CreateFrameInput(p, CreateLeaseFrame(p, revoked: false))),
        ("a lease ended", p => CreateFrameInput(p, CreateLeaseFrame(p, revoked: true))),
        ("task approved", p => CreateApprovalInput(p, ApprovalState.Approved, null, true)),
        ("task rejected", p => CreateApprovalInput(p, ApprovalState.Rejected, null, false)),
        ("task's SLA breached", p => CreateApprovalInput(p, ApprovalState.Expired, "sla", null)),
        ("worker gone", p => new SessionInput.WorkerDisconnected(p.Current.Placement.Worker ?? WorkerA, p.Assignment)),
        ("worker back", p => new SessionInput.WorkerReconnected(p.Current.Placement.Worker ?? WorkerA, p.Assignment)),
        ("worker stops", p => new SessionInput.WorkerReleaseRequested(p.Current.Placement.Worker ?? WorkerA, p.Assignment, IsStopping: true)),
        ("its place is needed", p => new SessionInput.WorkerReleaseRequested(p.Current.Placement.Worker ?? WorkerA, p.Assignment, IsStopping: false)),
        ("its targets are free", p => FreeTargets(p)),
        ("an hour passes", p => new SessionInput.TimePassed(null)),
    ];

    private static SessionInput.TargetLocksChecked FreeTargets(SessionScenario scenario)
    {
        scenario.Targets = new() { Taken = true };
        return new();
    }

    [Fact]
    public void A01_HandleInput_EveryStateAndInput_MatchesSnapshot() =>
        GeneratedDocument.CompareOrWrite("tests/Domain.Tests/Snapshots/session-states.md", RenderTransitionTable()).ShouldBeNull();

    [Fact]
    public void A01_Situations_ComparedToEnum_CoverEveryState() =>
        Situations.Select(s => s.Make().State).Distinct().Order().ShouldBe(Enum.GetValues<SessionState>().Order());

    [Fact]
    public void A01_HandleInput_EveryStateAndInput_PreservesInvariants()
    {
        foreach (var (situation, createScenario) in Situations)
        {
            foreach (var (name, createInput) in Inputs)
            {
                var scenario = createScenario();
                var eventCount = scenario.Events.Count;
                scenario.ApplyInput(AdvanceClockIfNeeded(scenario, name, createInput(scenario)));
                SessionInvariants.AssertAllInvariants(scenario, $"{name} in {situation}");
                scenario.ApplyInput(AdvanceClockIfNeeded(scenario, name, createInput(scenario)));
                SessionInvariants.AssertAllInvariants(scenario, $"{name} twice in {situation}");
                scenario.Events.Count.ShouldBeGreaterThanOrEqualTo(eventCount);
            }
        }
    }

    private static string RenderTransitionTable()
    {
        var page = new StringBuilder();
        page.Append("# ExecutionSession: transitions by state and input\n\n");
        page.Append("Generated by `SessionTableTests` from `src/Core/Domain/Sessions/Machine`. To update, run it with `CAVRA_WRITE_DOCS=1`.\n");
        page.Append(
            "Plans have three steps with rollbacks in dev unless noted. Each row shows the events, the resulting state and its reason.\n"
        );
        page.Append("`-` means no change; a code is an error.\n");
        foreach (var (situation, createScenario) in Situations)
        {
            page.Append($"\n## {situation} (`{ToWireName(createScenario().State)}`)\n\n| input | events | state after |\n|---|---|---|\n");
            foreach (var (name, createInput) in Inputs)
            {
                var scenario = createScenario();
                var startIndex = scenario.Events.Count;
                var decision = scenario.ApplyInput(AdvanceClockIfNeeded(scenario, name, createInput(scenario)));
                page.Append($"| {name} | {FormatEventsCell(scenario, startIndex, decision)} | {FormatStateCell(scenario)} |\n");
            }
        }

        return page.ToString();
    }

    private static string FormatEventsCell(SessionScenario scenario, int startIndex, SessionDecision decision) => decision switch
    {
        SessionDecision.Refused refused => $"refused `{refused.Refusal.Code}`",
        SessionDecision.ForwardVote ballot => $"the task `{ballot.Approval}` judges",
        SessionDecision.NoOp noOp => $"- ({noOp.Code})",
        SessionDecision.LateResultRecorded => string.Join(", ", scenario.GetEventTypes(startIndex)) + "; refused `stale_assignment`",
        _ when scenario.Events.Count == startIndex => "-",
        _ => string.Join(", ", scenario.GetEventTypes(startIndex)),
    };

    private static string FormatStateCell(SessionScenario scenario) => scenario.Current.Reason is { } reason ? $"{ToWireName(scenario.State)} ({ToWireName(reason)})" : ToWireName(scenario.State);

    private static string ToWireName<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());

    internal static SessionInput AdvanceClockIfNeeded(SessionScenario scenario, string name, SessionInput input)
    {
        if (name.StartsWith("an hour", StringComparison.Ordinal)) scenario.Now += TimeSpan.FromHours(1);
        return input;
    }

    private static LeaseFrame CreateLeaseFrame(SessionScenario scenario, bool revoked) => new()
    {
        SessionId = TestSessionId,
        AssignmentId = scenario.Assignment,
        StepNumber = scenario.Current.Run?.Key.Step ?? 1,
        Attempt = scenario.Current.Run?.Key.Attempt ?? 1,
        IsRollback = scenario.Current.Run?.Key.IsRollback ?? false,
        LeaseId = "lease-1",
        CredentialId = "cred-db",
        TtlS = 300,
        Revoked = revoked,
    };

    private static SessionInput.FrameReceived CreateFrameInput(SessionScenario scenario, SessionFrame frame) =>
        new(scenario.Current.Placement.Worker ?? scenario.Current.Former?.Placement.Worker ?? WorkerA, frame);

    private static SessionInput.ApprovalUpdated CreateApprovalInput(SessionScenario scenario, ApprovalState state, string? reason, bool? approved)
    {
        if (scenario.Current.Approvals.IsEmpty) return new SessionInput.ApprovalUpdated(CreateUnrelatedApproval(state, reason));
        var votes = (scenario.Current.OpenApproval ?? scenario.Current.Approvals[^1]).Votes;
        return new SessionInput.ApprovalUpdated(
            scenario.CreateApproval(state, reason, approved is { } isApproved ? [.. votes, new("anna", "approver", isApproved, null, scenario.Now)] : votes)
        );
    }

    private static Approval CreateUnrelatedApproval(ApprovalState state, string? reason) => new()
    {
        Request = new()
        {
            ApprovalId = new("appr-7-9"),
            Session = TestSessionId,
            Tenant = Demo,
            TicketId = "INC-1",
            RunbookId = "rb-test",
            Title = "A test",
            RequestedBy = "olga",
            Environment = TargetEnvironment.Dev,
            StepNumbers = [1],
            Commands = [],
            BlastRadius = BlastRadius.Low,
            Quorum = "1 of approver",
            Digest = "d",
            RequestedAt = T0,
            ExpiresAt = T0,
        },
        State = state,
        Reason = reason,
    };

    private static SessionScenario ApplyAction(SessionScenario scenario, Action<SessionScenario> action)
    {
        action(scenario);
        return scenario;
    }
}
