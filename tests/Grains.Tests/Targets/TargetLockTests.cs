using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Grains.Targets;

/// <summary>Two sessions never change the same declared target concurrently (docs/guides/rolling-updates.md).</summary>
public class TargetLockTests
{
    private static SessionPlan CreatePlanWithTargets(params string[] targets) => Plan(Step(1, s => s with { Targets = [.. targets] }));

    [Fact]
    public void TargetLock_TargetFree_AddsNoEvents() => VirtualCluster.RunScenario(async c =>
    {
        await c.ConnectWorkerAsync();
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 1);
        await c.StartSessionAsync(Steps(1), 2);
        await c.WaitForStateAsync(1, SessionState.Completed);
        await c.WaitForStateAsync(2, SessionState.Completed);
        c.GetEventTypes(1).ShouldBe(c.GetEventTypes(2));
    });

    [Fact]
    public void TargetLock_SameTarget_WaitsAndNamesHolder() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = _ => new(10);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 1);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        await c.AdvanceTimeAsync(2);
        var explanation = await c.ExplainWaitAsync(2);
        explanation.Locks.ShouldHaveSingleItem().ShouldBe(new("host:db-1", new(1)));
        explanation.WaitingFor.ShouldBe("target host:db-1, locked by run 1");
        (await c.GetViewAsync(2)).State.ShouldBe(SessionState.Executing);
        await c.WaitForStateAsync(2, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Theory]
    [InlineData(2, SessionState.Executing)]
    [InlineData(20, SessionState.Queued)]
    public void TargetLock_PassesToAnotherRun_WaiterNamesTheNewHolder(int firstSeconds, SessionState state) => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = command => new(command.SessionId.Value == 1 ? firstSeconds : 50);
        for (var run = 1; run <= 3; run++) await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), run);
        await c.AdvanceTimeAsync(1);
        (await c.GetViewAsync(3)).Detail.ShouldEndWith("locked by run 1");

        await c.WaitForStateAsync(1, SessionState.Completed);
        await c.AdvanceTimeAsync(6);

        var view = await c.GetViewAsync(3);
        (view.State, view.WaitsForLock).ShouldBe((state, true));
        view.Detail.ShouldEndWith("locked by run 2");
        await c.WaitForStateAsync(3, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void TargetLock_AcquiredWithoutAWorker_NamesNoHolder() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = _ => new(40);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 1);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        await c.AdvanceTimeAsync(20);
        (await c.GetViewAsync(2)).Detail.ShouldEndWith("locked by run 1");

        (await c.Host.GetGrain<IAgentWorker>(WorkerA.Value).DrainAsync(Operator, "maintenance")).Refusal.ShouldBeNull();
        await c.WaitForStateAsync(1, SessionState.Completed);
        await c.AdvanceTimeAsync(1);

        var view = await c.GetViewAsync(2);
        (view.State, view.WaitsForLock, view.Detail).ShouldBe((SessionState.Queued, false, null));
        (await c.ExplainWaitAsync(2)).WaitingFor.ShouldBe("a matching worker");
    });

    [Fact]
    public void TargetLock_DifferentTargets_RunInParallel() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = _ => new(10);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 1);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-2"), 2);
        await c.AdvanceTimeAsync(2);
        worker.StepExecutions.Count(r => r.To is null).ShouldBe(2);
    });

    [Fact]
    public void TargetLock_PreviewAwaitingApproval_DoesNotBlockOthers() => VirtualCluster.RunScenario(async c =>
    {
        await c.ConnectWorkerAsync();
        var previewStep = Step(1, s => s with { StepId = "preview_1", Targets = ["host:db-1"] });
        var changeStep = Step(2, s => s with { Targets = ["host:db-1"], Preview = new(s.Command, [], "steps.preview_1.effect") });
        await c.StartSessionAsync(Plan(previewStep, changeStep).WithGatesAt(2), 1);
        await c.WaitForStateAsync(1, SessionState.WaitingForApproval);

        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        await c.WaitForStateAsync(2, SessionState.Completed);
        (await c.GetViewAsync(1)).State.ShouldBe(SessionState.WaitingForApproval);
        (await c.VoteOnStepAsync(2)).Refusal.ShouldBeNull();
        await c.WaitForStateAsync(1, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    /// <summary>Found by the simulator (seed 82603984): the request for approval released the lock while the first preview still ran.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void TargetLock_PreviewOnUnreachableWorker_IsHeldDuringApproval(bool hasChangedOtherTarget) => VirtualCluster.RunScenario(async c =>
    {
        var workerA = await c.ConnectWorkerAsync();
        workerA.Script = command => new(command.StepNumber == 2 ? 250 : 0.1);
        var firstStep = Step(1, s => s with { Targets = hasChangedOtherTarget ? ["host:db-2"] : [] });
        var previewStep = Step(2, s => s with { StepId = "preview_1", Targets = ["host:db-1"], TimeoutSeconds = 300 });
        var changeStep = Step(3, s => s with { Targets = ["host:db-1"], Preview = new(s.Command, [], "steps.preview_1.effect") });
        await c.StartSessionAsync(Plan(firstStep, previewStep, changeStep).WithGatesAt(3), 1);
        await c.AdvanceTimeAsync(2);
        workerA.IsSilent = true;
        await c.WaitForStateAsync(1, SessionState.Paused);
        var workerB = await c.ConnectWorkerAsync("worker-b");
        (await c.SendDirectiveAsync(DirectiveKind.Retry)).Refusal.ShouldBeNull();
        await c.WaitForStateAsync(1, SessionState.WaitingForApproval);

        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        await c.AdvanceTimeAsync(60);

        workerA.StepExecutions[^1].To.ShouldBeNull();
        workerB.StepExecutions.ShouldNotContain(execution => execution.Session.Value == 2);
        await c.WaitForStateAsync(2, SessionState.Completed);
        workerB.StepExecutions[^1].From.ShouldBeGreaterThan(workerA.StepExecutions[^1].From.AddSeconds(300));
        (await c.GetViewAsync(1)).State.ShouldBe(SessionState.WaitingForApproval);
    });

    [Fact]
    public void TargetLock_PreviewOnUnreachableWorker_IsHeldWhileWaitingForWindow() => VirtualCluster.RunScenario(async c =>
    {
        var workerA = await c.ConnectWorkerAsync();
        workerA.Script = _ => new(250);
        var previewStep = Step(1, s => s with { StepId = "preview_1", Targets = ["host:db-1"], TimeoutSeconds = 300, IsDryRun = true });
        var changeStep = Step(2, s => s with { Targets = ["host:db-1"], Preview = new(s.Command, [], "steps.preview_1.effect") });
        var startAt = c.Time.GetUtcNow().AddHours(1);
        await c.ExecuteCommandAsync(new CreateSession
        {
            Actor = Operator,
            TicketId = "INC-1",
            Plan = Plan(previewStep, changeStep).WithGatesAt(2),
            Origin = new(SessionSource.Person, Operator.Subject) { Window = new(startAt, startAt.AddHours(1)) },
        });
        await c.AdvanceTimeAsync(2);
        workerA.IsSilent = true;
        await c.WaitForStateAsync(1, SessionState.Paused);
        var workerB = await c.ConnectWorkerAsync("worker-b");
        (await c.SendDirectiveAsync(DirectiveKind.Retry)).Refusal.ShouldBeNull();
        await c.WaitForStateAsync(1, SessionState.WaitingForApproval);
        (await c.VoteOnStepAsync(2)).Refusal.ShouldBeNull();
        await c.WaitForStateAsync(1, SessionState.Queued);

        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        await c.WaitForStateAsync(2, SessionState.Completed);

        workerB.StepExecutions[^1].From.ShouldBeGreaterThan(workerA.StepExecutions[0].From.AddSeconds(300));
        (await c.GetViewAsync(1)).State.ShouldBe(SessionState.Queued);
    });

    [Fact]
    public void TargetLock_MoreWaitersThanSlots_ServesAllWithEarliestFirst() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync(maxConcurrency: 3);
        worker.Script = _ => new(20);
        for (var n = 1; n <= 6; n++)
        {
            await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), n);
            await c.AdvanceTimeAsync(0.5);
        }

        for (var n = 1; n <= 6; n++) await c.WaitForStateAsync(n, SessionState.Completed);
        worker.StepExecutions.Select(r => r.Session.Value).Take(3).ShouldBe([1, 2, 3]);
        worker.StepExecutions.Select(r => r.Session.Value).Order().ShouldBe([1, 2, 3, 4, 5, 6]);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void TargetLock_WaiterOccupiesOnlyWorker_HolderStillGetsWorker() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync(maxConcurrency: 1);
        var workerB = await c.ConnectWorkerAsync("worker-b", maxConcurrency: 1);
        worker.Script = workerB.Script = f => f.SessionId.Value == 1 && f is { StepNumber: 1, Attempt: 1 } ? new(100) : new();
        await c.StartSessionAsync(Plan(Step(1, s => s with { Targets = ["host:db-1"], TimeoutSeconds = 600 })), 1);
        await c.AdvanceTimeAsync(1);
        var holder = c.Workers.Single(w => w.StepExecutions.Count == 1);
        await holder.KillAsync();
        await c.WaitForStateAsync(1, SessionState.Paused);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        await c.AdvanceTimeAsync(1);
        (await c.GetViewAsync(2)).State.ShouldBe(SessionState.Executing);

        // Session 2 occupies the only remaining worker while it waits for session 1, which needs a worker.
        (await c.SendDirectiveAsync(DirectiveKind.Retry)).Refusal.ShouldBeNull();
        await c.WaitForStateAsync(1, SessionState.Completed);
        await c.WaitForStateAsync(2, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void TargetLock_TargetsInOppositeOrder_DoesNotDeadlock() => VirtualCluster.RunScenario(async c =>
    {
        await c.ConnectWorkerAsync();
        await c.StartSessionAsync(Plan(Step(1, s => s with { Targets = ["a"] }), Step(2, s => s with { Targets = ["b"] })), 1);
        await c.StartSessionAsync(Plan(Step(1, s => s with { Targets = ["b"] }), Step(2, s => s with { Targets = ["a"] })), 2);
        await c.WaitForStateAsync(1, SessionState.Completed);
        await c.WaitForStateAsync(2, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void TargetLock_LaterStepsAndRollback_IsHeldUntilSessionEnds() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = f => f is { StepNumber: 3, IsRollback: false, SessionId.Value: 1 } ? ScriptedStep.CreateFailure(2) : new(2);
        await c.StartSessionAsync(Plan(Step(1, s => WithRollback(s) with { Targets = ["host:db-1"] }), Step(2), Step(3, WithRollback)), 1);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        await c.WaitForStateAsync(1, SessionState.Failed);
        await c.WaitForStateAsync(2, SessionState.Completed);
        var rolledBack = worker.StepExecutions.Single(r => r is { IsRollback: true, Step: 1 });
        worker.StepExecutions.Single(r => r.Session.Value == 2).From.ShouldBeGreaterThanOrEqualTo(rolledBack.To!.Value);
    });

    [Fact]
    public void TargetLock_HolderPaused_IsHeldUntilCancelled() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = f => f.SessionId.Value == 1 ? ScriptedStep.CreateFailure() : new();
        await c.StartSessionAsync(Plan(Step(1, s => s with { Targets = ["host:db-1"], OnFailure = OnFailure.Pause })), 1);
        await c.WaitForStateAsync(1, SessionState.Paused);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        await c.AdvanceTimeAsync(60);
        (await c.ExplainWaitAsync(2)).Locks.ShouldHaveSingleItem().HeldBySession.Value.ShouldBe(1);
        await c.CancelSessionAsOperatorAsync(1);
        await c.AdvanceTimeAsync(20);
        (await c.GetViewAsync(2)).State.ShouldBe(SessionState.Completed);
    });

    [Fact]
    public void TargetLock_HolderCancelledMidStep_IsHeldUntilProcessesExit() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = f => f.SessionId.Value == 1 ? new(100) : new();
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 1);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        await c.AdvanceTimeAsync(2);
        await c.CancelSessionAsOperatorAsync(1);
        await c.WaitForStateAsync(2, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void TargetLock_CancelledWithWorkerUnreachable_IsHeldUntilStepTimeout() => VirtualCluster.RunScenario(async c =>
    {
        var workerA = await c.ConnectWorkerAsync();
        workerA.Script = _ => new(50);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 1);
        await c.AdvanceTimeAsync(2);
        workerA.IsSilent = true;
        await c.CancelSessionAsOperatorAsync(1);
        var workerB = await c.ConnectWorkerAsync("worker-b");
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        await c.WaitForStateAsync(2, SessionState.Completed);
        workerA.StepExecutions[0].To.ShouldNotBeNull();

        // The wait is the step's 60 s timeout plus a 30 s margin, counted from the step's start.
        workerB.StepExecutions[0].From.ShouldBeInRange(workerA.StepExecutions[0].From.AddSeconds(90), workerA.StepExecutions[0].From.AddSeconds(100));
    });

    [Fact]
    public void TargetLock_WorkerKilled_IsHeldThroughRollbackAndPause() => VirtualCluster.RunScenario(async c =>
    {
        var workerA = await c.ConnectWorkerAsync();
        workerA.Script = _ => new(100);
        await c.StartSessionAsync(Plan(Step(1, s => WithRollback(s) with { Targets = ["host:db-1"], TimeoutSeconds = 300 })), 1);
        await c.AdvanceTimeAsync(2);
        await c.ConnectWorkerAsync("worker-b");
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        await workerA.KillAsync();
        await c.WaitForStateAsync(1, SessionState.Paused);
        c.GetEventTypes(1).ShouldContain("execution.rollback.completed");
        await c.AdvanceTimeAsync(120);
        (await c.ExplainWaitAsync(2)).Locks.ShouldNotBeEmpty();
        await c.CancelSessionAsOperatorAsync(1);
        await c.WaitForStateAsync(2, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void TargetLock_SiloCrash_RestoresLocksAndQueue(int seed) => VirtualCluster.RunScenario(
        async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = _ => new(10);
            for (var n = 1; n <= 3; n++) await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), n);
            await c.AdvanceTimeAsync(seed * 5);
            await c.CrashAndRestartAsync();
            for (var n = 1; n <= 3; n++) await c.WaitForStateAsync(n, SessionState.Completed);
            ShouldNotOverlap(c);
        },
        seed);

    [Fact]
    public void TargetLock_WaitExceeds30Minutes_PausesSession() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = f => f.SessionId.Value == 1 ? ScriptedStep.CreateFailure() : new();
        await c.StartSessionAsync(Plan(Step(1, s => s with { Targets = ["host:db-1"], OnFailure = OnFailure.Pause })), 1);
        await c.WaitForStateAsync(1, SessionState.Paused);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        var view = await c.WaitForStateAsync(2, SessionState.Paused);
        view.Reason.ShouldBe(SessionReason.TimedOut);
        view.Detail.ShouldBe("timed out waiting for host:db-1");
        await c.CancelSessionAsOperatorAsync(1);
        await c.SendDirectiveAsync(DirectiveKind.Resume, 2);
        await c.WaitForStateAsync(2, SessionState.Completed);
    });

    [Fact]
    public void TargetLock_WaiterPaused_LetsNextSessionProceed() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = _ => new(5);
        for (var n = 1; n <= 3; n++) await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), n);
        await c.AdvanceTimeAsync(1);
        await c.ExecuteCommandAsync(new PauseSession("wait") { Actor = Operator }, 2);
        await c.WaitForStateAsync(3, SessionState.Completed);
        (await c.GetViewAsync(2)).State.ShouldBe(SessionState.Paused);
        await c.SendDirectiveAsync(DirectiveKind.Resume, 2);
        await c.WaitForStateAsync(2, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    /// <summary>For example, the host is powered off or presents a different host key, so no command ran on it.</summary>
    [Fact]
    public void TargetLock_PausedOnUnreachableTarget_IsReleased() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = f => f is { SessionId.Value: 1, Attempt: 1 } ? UnreachableStep : new();
        await c.StartSessionAsync(Plan(Step(1, s => s with { Targets = ["host:db-1"], OnFailure = OnFailure.Pause })), 1);
        await c.WaitForStateAsync(1, SessionState.Paused);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        await c.WaitForStateAsync(2, SessionState.Completed);
        await c.SendDirectiveAsync(DirectiveKind.Retry);
        await c.WaitForStateAsync(1, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void TargetLock_PausedMidway_KeepsChangedTargetsAndReacquiresRestFirst() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = f => f is { SessionId.Value: 1, StepNumber: 2, Attempt: 1 } ? UnreachableStep : new(2);
        await c.StartSessionAsync(
            Plan(Step(1, s => s with { Targets = ["host:a"] }), Step(2, s => s with { Targets = ["host:b"], OnFailure = OnFailure.Pause })), 1);
        await c.WaitForStateAsync(1, SessionState.Paused);

        await c.StartSessionAsync(CreatePlanWithTargets("host:b"), 2);
        await c.WaitForStateAsync(2, SessionState.Completed);
        await c.StartSessionAsync(CreatePlanWithTargets("host:a", "host:b"), 3);
        await c.AdvanceTimeAsync(60);
        (await c.ExplainWaitAsync(3)).Locks.ShouldHaveSingleItem().ShouldBe(new("host:a", new(1)));

        await c.SendDirectiveAsync(DirectiveKind.Retry);
        await c.WaitForStateAsync(1, SessionState.Completed);
        await c.WaitForStateAsync(3, SessionState.Completed);
        worker.StepExecutions.Last().Session.Value.ShouldBe(3);
        ShouldNotOverlap(c);
    });

    /// <summary>The next step requests its targets again to read their action counts.</summary>
    [Fact]
    public void TargetLock_HolderChecksBudget_DoesNotQueueBehindWaiters() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = _ => new(5);
        PlannedStep WithBudget(PlannedStep step) => step with { Targets = ["host:db-1"], ActionBudget = new(3600, 9) };
        await c.StartSessionAsync(Plan(Step(1, WithBudget), Step(2, WithBudget)), 1);
        await c.AdvanceTimeAsync(1);
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 2);
        await c.AdvanceTimeAsync(60);
        (await c.GetViewAsync(1)).State.ShouldBe(SessionState.Completed);
        (await c.GetViewAsync(2)).State.ShouldBe(SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void TargetLock_StoreDown_RunsNothingUntilRecovery() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        c.Targets.IsDown = true;
        await c.StartSessionAsync(CreatePlanWithTargets("host:db-1"), 1);
        await c.AdvanceTimeAsync(30);
        worker.StepExecutions.ShouldBeEmpty();
        c.Targets.IsDown = false;
        await c.WaitForStateAsync(1, SessionState.Completed);
    });

    private static ScriptedStep UnreachableStep => new(0.1, StepOutcome.NotRun, StepReason.Unreachable);

    private static void ShouldNotOverlap(VirtualCluster cluster)
    {
        var executions = cluster.Workers.SelectMany(w => w.StepExecutions).OrderBy(r => r.From).ToList();
        foreach (var (first, second) in executions.SelectMany((a, n) => executions.Skip(n + 1).Select(b => (a, b)))
            .Where(p => p.a.Session != p.b.Session))
            (first.To <= second.From).ShouldBeTrue($"{first} and {second}");
    }
}
