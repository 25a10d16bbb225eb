using Cavra.Actors.Databases;
using Cavra.Actors.Domain.Dispatch;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Tests.Dispatch;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Plays runs against the real roster. A target's first letter is its network, and a worker reaches only the network of its name.</summary>
public sealed class WorkerMoveTests
{
    private readonly WorkerRoster _roster = new();
    private readonly List<string> _calls = [];
    private StepReason? _refusal;

    [Fact]
    public void Read_OfHostsInSeveralNetworks_RunsOnceOnEachHost()
    {
        AddWorkers("a", "b", "c");

        var run = Play(OnHosts(isRead: true, "a1", "b1", "c1", "a2"));

        run.State.ShouldBe(SessionState.Completed);
        ListReached().ShouldBe(["a1", "a2", "b1", "c1"], ignoreOrder: true);
    }

    [Fact]
    public void Read_AfterAMove_StartsOnTheWorkerThatWorked()
    {
        AddWorkers("a", "b");
        Play(OnHosts(isRead: true, "b1"));
        _calls.Clear();

        for (var round = 0; round < 3; round++) Play(OnHosts(isRead: true, "b1"));

        _calls.ShouldBe(["b:b1", "b:b1", "b:b1"]);
    }

    [Fact]
    public void Read_OfSeveralNetworksAgain_TriesNoHostFromTheWrongOne()
    {
        AddWorkers("a", "b");
        Play(OnHosts(isRead: true, "a1", "b1"));
        Play(OnHosts(isRead: true, "a1", "b1"));
        _calls.Clear();

        Play(OnHosts(isRead: true, "a1", "b1")).State.ShouldBe(SessionState.Completed);

        _calls.ShouldBe(["a:a1", "b:b1"], ignoreOrder: true);
    }

    [Fact]
    public void Read_OfNamedSegments_NeverGoesToAnotherSegmentsWorker()
    {
        AddWorkers("a", "b", "c");

        var run = Play(WithSegments(OnHosts(isRead: true, "b1", "c1", "b2")));

        run.State.ShouldBe(SessionState.Completed);
        _calls.ShouldBe(["b:b1", "b:b2", "c:c1"]);
    }

    [Fact]
    public void Read_FailsInTheFirstSegment_FailsAfterTheOthersHaveRun()
    {
        AddWorkers("a", "b");

        var run = Play(WithSegments(OnHosts(isRead: true, "a-fails", "b1")));

        (run.State, run.Current.Steps[0].ExitCode).ShouldBe((SessionState.Failed, 1));
        _calls.ShouldBe(["a:a-fails", "b:b1"]);
    }

    [Fact]
    public void Read_OfNamedSegments_ThatWorkersRefuse_EndsAtTheFirst()
    {
        AddWorkers("a", "b");
        _refusal = StepReason.CredentialError;

        var run = Play(WithSegments(OnHosts(isRead: true, "a1", "b1")));

        (run.State, run.Current.Moves.Length).ShouldBe((SessionState.Failed, 0));
    }

    [Fact]
    public void Read_OfADeadHost_TriesThreeWorkersAndNamesThem()
    {
        AddWorkers("a", "b", "c", "d", "e");

        var run = Play(OnHosts(isRead: true, "x1"));

        run.State.ShouldBe(SessionState.Failed);
        _calls.Count.ShouldBe(3);
        run.Current.Steps[0].Hosts["x1"].Detail.ShouldBe($"down (from workers {string.Join(", ", _calls.Select(call => call[0]))})");
    }

    [Fact]
    public void Read_OfARunbookThatRequiresASegment_StaysThere()
    {
        AddWorkers("a", "b");

        var run = Play(OnHosts(isRead: true, "b1"), requiredSegment: "a");

        run.State.ShouldBe(SessionState.Failed);
        _calls.ShouldBe(["a:b1"]);
    }

    [Theory]
    [InlineData("postgresql://10.0.0.5/shop", SessionState.Failed)]
    [InlineData("postgresql://10.0.0.5/shop?sslmode=verify-ca", SessionState.Failed)]
    [InlineData("postgresql://db/shop?sslmode=verify-full", SessionState.Completed)]
    public void Read_OfADatabase_CrossesSegmentsOnlyIfItProvesItsName(string url, SessionState expected)
    {
        AddWorkers("a", "b");
        var database = new PlannedDatabase
        {
            Name = "b1",
            Url = url,
            Reader = new("reader", "password"),
            Groups = [],
            Labels = ImmutableSortedDictionary<string, string>.Empty,
            MaxResultRows = 1,
        };

        Play(Step(1) with { Database = database, IsProvenReadOnly = true }).State.ShouldBe(expected);
    }

    [Fact]
    public void Change_MovesBeforeItsOneApproval()
    {
        AddWorkers("a", "b");

        var run = Play(OnHosts(isRead: false, "b1"), isEstimated: true);

        run.State.ShouldBe(SessionState.Completed);
        run.Events.OfType<ApprovalRequested>().ShouldHaveSingleItem().AssignedWorker.ShouldBe("b");
    }

    [Fact]
    public void Change_AcrossNetworks_IsRefusedBeforeApproval()
    {
        AddWorkers("a", "b");

        var run = Play(OnHosts(isRead: false, "a1", "b1", "b2"), isEstimated: true);

        run.Events.OfType<ApprovalRequested>().ShouldBeEmpty();
        run.Current.Steps[0].Detail.ShouldNotBeNull().ShouldEndWith("--hosts a1 (worker a); --hosts b1,b2 (worker b).");
    }

    [Fact]
    public void Change_WhosePreviewStepSucceedsInEachNetwork_IsRefusedBeforeApproval()
    {
        AddWorkers("a", "b");
        var change = OnHosts(isRead: false, "a1", "b1");

        var run = Play(Plan(change with { IsDryRun = true }, change with { Number = 2 }).WithGatesAt(2), []);

        run.Events.OfType<ApprovalRequested>().ShouldBeEmpty();
        run.Current.Steps[0].Detail.ShouldNotBeNull().ShouldEndWith("--hosts a1 (worker a); --hosts b1 (worker b).");
    }

    [Fact]
    public void Change_WithADeadHost_ReturnsToTheWorkerThatReachesTheOthers()
    {
        AddWorkers("a", "b");

        var run = Play(OnHosts(isRead: false, "a1", "x1"), isEstimated: true);

        run.Events.OfType<ApprovalRequested>().ShouldHaveSingleItem().AssignedWorker.ShouldBe("a");
        run.Events.OfType<StepStarted>().ShouldHaveSingleItem();
    }

    [Fact]
    public void Change_HasRunOnOneHost_NeverMoves()
    {
        AddWorkers("a", "b");

        var run = Play(OnHosts(isRead: false, "a1", "b1"));

        run.State.ShouldBe(SessionState.Failed);
        _calls.ShouldBe(["a:a1", "a:b1"]);
    }

    [Theory]
    [InlineData(false, "b", 2, SessionState.Completed)]
    [InlineData(false, "a", 1, SessionState.Failed)]
    [InlineData(true, "b", 2, SessionState.Completed)]
    [InlineData(true, "a", 1, SessionState.Failed)]
    public void ApprovedRun_AsksAgainOnlyForAnotherSegment(bool isRead, string secondSegment, int requests, SessionState expected)
    {
        AddWorkers("a");
        _roster.UpdateWorker(DispatchTestData.CreateWorkerView("b") with { NetworkSegment = secondSegment });

        var run = Play(OnHosts(isRead, "b1"), needsApproval: true);

        (run.Events.OfType<ApprovalRequested>().Count(), run.State).ShouldBe((requests, expected));
    }

    [Fact]
    public void Validate_NamedSegments_RefusesOnlyAChangeAcrossThemOrAgainstTheRunbook()
    {
        var read = WithSegments(OnHosts(isRead: true, "a1", "b1"));

        SegmentRules.Validate([read], new()).ShouldBeNull();
        SegmentRules.Validate([read with { Command = new() { Argv = ["tail", "-f", "log"] } }], new())!.Detail.ShouldContain("followed log");
        SegmentRules.Validate([read], new() { NetworkSegment = "a" })!.Detail.ShouldStartWith("b1 is in the network segment b");
        SegmentRules.Validate([read with { IsProvenReadOnly = false }], new())!.Detail.ShouldEndWith("--hosts a1 (segment a); --hosts b1 (segment b).");
    }

    private static PlannedStep OnHosts(bool isRead, params string[] names) => Step(1) with
    {
        Connector = "ssh",
        IsProvenReadOnly = isRead,
        Hosts = [.. names.Select(name => new PlannedHost { Name = name, Address = "10.0.0.1", User = "deploy", KeyCredential = "key", HostKeys = [] })],
        Rollout = new(names.Length, names.Length, 0),
    };

    private static PlannedStep WithSegments(PlannedStep step) =>
        step with { Hosts = [.. step.Hosts.Select(host => host with { NetworkSegment = host.Name[..1] })] };

    private IEnumerable<string> ListReached() => _calls.Where(call => call[0] == call[2]).Select(call => call[2..]);

    private void AddWorkers(params string[] names) =>
        Array.ForEach(names, name => _roster.UpdateWorker(DispatchTestData.CreateWorkerView(name) with { NetworkSegment = name }));

    private SessionScenario Play(PlannedStep step, bool isEstimated = false, string requiredSegment = "any", bool needsApproval = false)
    {
        var plan = Plan(step) with { Requirements = new() { NetworkSegment = requiredSegment } };
        plan = step.IsProvenReadOnly && !needsApproval ? plan : plan.WithGatesAt(1);
        return Play(plan, isEstimated ? [new() { StepNumber = 1, Inspection = new() { Command = step.Command } }] : []);
    }

    private SessionScenario Play(SessionPlan plan, ImmutableArray<PreviewEstimate> estimates)
    {
        var run = new SessionScenario(plan, create: false) { CanEstimate = true };
        run.ExecuteCommand(new CreateSession { Actor = Operator, TicketId = "INC-1", Plan = plan, Estimates = estimates });
        for (var turn = 0; turn < 50 && !run.Current.Ended; turn++)
        {
            if (run.State == SessionState.Queued) Assign(run);
            else if (run.State == SessionState.WaitingForApproval) run.CastVote(true);
            else Execute(run);
        }

        return run;
    }

    private void Assign(SessionScenario run)
    {
        var request = SessionFrameFactory.CreateDispatchRequest(run.Current);
        var worker = _roster.SelectWorker(new(request), T0)!.Id;
        run.Choice = _roster.RecordChoice(request, worker, T0);
        run.AssignWorker(worker);
    }

    private void Execute(SessionScenario run)
    {
        var command = SessionFrameFactory.CreateCommandFrame(run.Current, run.Current.Run!);
        if (_refusal is not null)
        {
            run.ReportFrame(run.CreateResult(StepOutcome.NotRun, null, _refusal));
            return;
        }

        var network = run.Worker.Value[0];
        var names = command.Hosts.IsDefault ? [run.Current.Plan.Steps[0].Database!.Name] : command.Hosts;
        if (!run.Current.Run!.IsInspection) _calls.AddRange(names.Select(name => $"{network}:{name}"));
        var results = ImmutableArray.CreateRange(names, name => name switch
        {
            _ when name[0] != network && run.Current.Plan.Steps[command.StepNumber - 1].IsDryRun =>
                new HostProgress { Host = name, State = StepState.Succeeded, Outcome = StepOutcome.Succeeded, Reason = StepReason.Unreachable },
            _ when name[0] != network =>
                new HostProgress { Host = name, State = StepState.Failed, Outcome = StepOutcome.NotRun, Reason = StepReason.Unreachable, Detail = "down" },
            "a-fails" => new() { Host = name, State = StepState.Failed, Outcome = StepOutcome.Failed, Reason = StepReason.ExitCode, ExitCode = 1 },
            _ => new() { Host = name, State = StepState.Succeeded, Outcome = StepOutcome.Succeeded },
        });
        if (!command.Hosts.IsDefault) run.ReportFrame(run.CreateOutput(1, "", "hosts") with { Hosts = results });
        var failed = results.FirstOrDefault(host => host.State == StepState.Failed);
        run.ReportFrame(failed is null ? run.CreateResult() : run.CreateResult(StepOutcome.Failed, failed.ExitCode, failed.Reason));
    }
}
