using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Targets;

/// <summary>Two sessions never change the same declared target concurrently (docs/guides/targets.md).</summary>
public class TargetLockTests
{
    private static SessionPlan On(params string[] targets) => Plan(Step(1, s => s with { Targets = [.. targets] }));

    [Fact]
    public void FreeTarget_CostsNoEventMore() => VirtualCluster.Play(async c =>
    {
        await c.Worker();
        await c.Start(On("host:db-1"), 1);
        await c.Start(Steps(1), 2);
        await c.Until(1, SessionState.Completed);
        await c.Until(2, SessionState.Completed);
        c.Names(1).ShouldBe(c.Names(2));
    });

    [Fact]
    public void SameTarget_WaitsForItsTurn_AndWhySaysForWhom() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        worker.Script = _ => new(10);
        await c.Start(On("host:db-1"), 1);
        await c.Start(On("host:db-1"), 2);
        await c.Pass(2);
        var why = await c.Why(2);
        why.Locks.ShouldHaveSingleItem().ShouldBe(new("host:db-1", new(1)));
        why.WaitingFor.ShouldBe("target host:db-1, locked by run 1");
        (await c.View(2)).State.ShouldBe(SessionState.Executing);
        await c.Until(2, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void OtherTargets_RunAtOnce() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        worker.Script = _ => new(10);
        await c.Start(On("host:db-1"), 1);
        await c.Start(On("host:db-2"), 2);
        await c.Pass(2);
        worker.Ran.Count(r => r.To is null).ShouldBe(2);
    });

    [Fact]
    public void PeopleDecideOnAPreview_OthersActMeanwhile() => VirtualCluster.Play(async c =>
    {
        await c.Worker();
        var looks = Step(1, s => s with { StepId = "preview_1", Targets = ["host:db-1"] });
        var changes = Step(2, s => s with { Targets = ["host:db-1"], Preview = new(s.Command, [], "steps.preview_1.effect") });
        await c.Start(Plan(looks, changes).GatedAt(2), 1);
        await c.Until(1, SessionState.WaitingForApproval);

        await c.Start(On("host:db-1"), 2);
        await c.Until(2, SessionState.Completed);
        (await c.View(1)).State.ShouldBe(SessionState.WaitingForApproval);
        (await c.Vote(2)).Refusal.ShouldBeNull();
        await c.Until(1, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void ManyWait_FirstComeFirstServed_LongWaitersWithoutAWorker() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker(room: 3);
        worker.Script = _ => new(20);
        for (var n = 1; n <= 6; n++)
        {
            await c.Start(On("host:db-1"), n);
            await c.Pass(0.5);
        }

        for (var n = 1; n <= 6; n++) await c.Until(n, SessionState.Completed);
        worker.Ran.Select(r => r.Session.Value).Take(3).ShouldBe([1, 2, 3]);
        worker.Ran.Select(r => r.Session.Value).Order().ShouldBe([1, 2, 3, 4, 5, 6]);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void WaitersFillTheWorker_TheHolderThatNeedsOne_GetsOne() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker(room: 1);
        var b = await c.Worker("worker-b", room: 1);
        worker.Script = b.Script = f => f.SessionId.Value == 1 && f is { StepNumber: 1, Attempt: 1 } ? new(100) : new();
        await c.Start(Plan(Step(1, s => s with { Targets = ["host:db-1"], TimeoutSeconds = 600 })), 1);
        await c.Pass(1);
        var holder = c.Workers.Single(w => w.Ran.Count == 1);
        await holder.Kill();
        await c.Until(1, SessionState.Paused);
        await c.Start(On("host:db-1"), 2);
        await c.Pass(1);
        (await c.View(2)).State.ShouldBe(SessionState.Executing);

        // Session 2 occupies the only remaining worker while it waits for session 1, which needs a worker.
        (await c.Directive(DirectiveKind.Retry)).Refusal.ShouldBeNull();
        await c.Until(1, SessionState.Completed);
        await c.Until(2, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void SeveralTargets_InOppositeOrder_NoDeadlock() => VirtualCluster.Play(async c =>
    {
        await c.Worker();
        await c.Start(Plan(Step(1, s => s with { Targets = ["a"] }), Step(2, s => s with { Targets = ["b"] })), 1);
        await c.Start(Plan(Step(1, s => s with { Targets = ["b"] }), Step(2, s => s with { Targets = ["a"] })), 2);
        await c.Until(1, SessionState.Completed);
        await c.Until(2, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void HeldUntilTheSessionsEnd_AlsoOverStepsWithoutTargetsAndRollback() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        worker.Script = f => f is { StepNumber: 3, IsRollback: false, SessionId.Value: 1 } ? Scripted.Fails(2) : new(2);
        await c.Start(Plan(Step(1, s => WithRollback(s) with { Targets = ["host:db-1"] }), Step(2), Step(3, WithRollback)), 1);
        await c.Start(On("host:db-1"), 2);
        await c.Until(1, SessionState.Failed);
        await c.Until(2, SessionState.Completed);
        var rolledBack = worker.Ran.Single(r => r is { IsRollback: true, Step: 1 });
        worker.Ran.Single(r => r.Session.Value == 2).From.ShouldBeGreaterThanOrEqualTo(rolledBack.To!.Value);
    });

    [Fact]
    public void Paused_InTheMiddle_KeepsItsTargets_Cancelled_GivesThemBack() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        worker.Script = f => f.SessionId.Value == 1 ? Scripted.Fails() : new();
        await c.Start(Plan(Step(1, s => s with { Targets = ["host:db-1"], OnFailure = OnFailure.Pause })), 1);
        await c.Until(1, SessionState.Paused);
        await c.Start(On("host:db-1"), 2);
        await c.Pass(60);
        (await c.Why(2)).Locks.ShouldHaveSingleItem().HeldBySession.Value.ShouldBe(1);
        await c.Cancel(1);
        await c.Pass(20);
        (await c.View(2)).State.ShouldBe(SessionState.Completed);
    });

    [Fact]
    public void CancelledWhileItRuns_TheNextStartsOnlyWhenTheProcessTreeIsGone() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        worker.Script = f => f.SessionId.Value == 1 ? new(100) : new();
        await c.Start(On("host:db-1"), 1);
        await c.Start(On("host:db-1"), 2);
        await c.Pass(2);
        await c.Cancel(1);
        await c.Until(2, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void CancelledWhileItsWorkerIsOutOfReach_TheNextWaitsUntilTheStepMustHaveEnded() => VirtualCluster.Play(async c =>
    {
        var a = await c.Worker();
        a.Script = _ => new(50);
        await c.Start(On("host:db-1"), 1);
        await c.Pass(2);
        a.IsSilent = true;
        await c.Cancel(1);
        var b = await c.Worker("worker-b");
        await c.Start(On("host:db-1"), 2);
        await c.Until(2, SessionState.Completed);
        a.Ran[0].To.ShouldNotBeNull();

        // The wait is the step's 60 s timeout plus a 30 s margin, counted from the step's start.
        b.Ran[0].From.ShouldBeInRange(a.Ran[0].From.AddSeconds(90), a.Ran[0].From.AddSeconds(100));
    });

    [Fact]
    public void KilledWorker_RollbackHoldsTheTarget_ThePauseToo() => VirtualCluster.Play(async c =>
    {
        var a = await c.Worker();
        a.Script = _ => new(100);
        await c.Start(Plan(Step(1, s => WithRollback(s) with { Targets = ["host:db-1"], TimeoutSeconds = 300 })), 1);
        await c.Pass(2);
        await c.Worker("worker-b");
        await c.Start(On("host:db-1"), 2);
        await a.Kill();
        await c.Until(1, SessionState.Paused);
        c.Names(1).ShouldContain("execution.rollback.completed");
        await c.Pass(120);
        (await c.Why(2)).Locks.ShouldNotBeEmpty();
        await c.Cancel(1);
        await c.Until(2, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void HostKilled_LocksAndQueueAreThereAgain(int seed) => VirtualCluster.Play(
        async c =>
        {
            var worker = await c.Worker();
            worker.Script = _ => new(10);
            for (var n = 1; n <= 3; n++) await c.Start(On("host:db-1"), n);
            await c.Pass(seed * 5);
            await c.Crash();
            for (var n = 1; n <= 3; n++) await c.Until(n, SessionState.Completed);
            ShouldNotOverlap(c);
        },
        seed);

    [Fact]
    public void WaitedForHalfAnHour_PausesForAHuman() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        worker.Script = f => f.SessionId.Value == 1 ? Scripted.Fails() : new();
        await c.Start(Plan(Step(1, s => s with { Targets = ["host:db-1"], OnFailure = OnFailure.Pause })), 1);
        await c.Until(1, SessionState.Paused);
        await c.Start(On("host:db-1"), 2);
        var view = await c.Until(2, SessionState.Paused);
        view.Reason.ShouldBe(SessionReason.TimedOut);
        view.Detail.ShouldBe("timed out waiting for host:db-1");
        await c.Cancel(1);
        await c.Directive(DirectiveKind.Resume, 2);
        await c.Until(2, SessionState.Completed);
    });

    [Fact]
    public void PausedBeforeItActed_LetsTheNextPass() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        worker.Script = _ => new(5);
        for (var n = 1; n <= 3; n++) await c.Start(On("host:db-1"), n);
        await c.Pass(1);
        await c.Ask(new PauseSession("wait") { Actor = Operator }, 2);
        await c.Until(3, SessionState.Completed);
        (await c.View(2)).State.ShouldBe(SessionState.Paused);
        await c.Directive(DirectiveKind.Resume, 2);
        await c.Until(2, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    /// <summary>For example, the host is powered off or presents a different host key, so no command ran on it.</summary>
    [Fact]
    public void PausedBecauseNothingCouldRun_LetsTheNextPass() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        worker.Script = f => f is { SessionId.Value: 1, Attempt: 1 } ? Unreachable : new();
        await c.Start(Plan(Step(1, s => s with { Targets = ["host:db-1"], OnFailure = OnFailure.Pause })), 1);
        await c.Until(1, SessionState.Paused);
        await c.Start(On("host:db-1"), 2);
        await c.Until(2, SessionState.Completed);
        await c.Directive(DirectiveKind.Retry);
        await c.Until(1, SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void PausedAfterItActedOnSome_KeepsThese_AndTakesTheOthersAgainBeforeThoseWhoWaitForIt() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        worker.Script = f => f is { SessionId.Value: 1, StepNumber: 2, Attempt: 1 } ? Unreachable : new(2);
        await c.Start(
            Plan(Step(1, s => s with { Targets = ["host:a"] }), Step(2, s => s with { Targets = ["host:b"], OnFailure = OnFailure.Pause })), 1);
        await c.Until(1, SessionState.Paused);

        await c.Start(On("host:b"), 2);
        await c.Until(2, SessionState.Completed);
        await c.Start(On("host:a", "host:b"), 3);
        await c.Pass(60);
        (await c.Why(3)).Locks.ShouldHaveSingleItem().ShouldBe(new("host:a", new(1)));

        await c.Directive(DirectiveKind.Retry);
        await c.Until(1, SessionState.Completed);
        await c.Until(3, SessionState.Completed);
        worker.Ran.Last().Session.Value.ShouldBe(3);
        ShouldNotOverlap(c);
    });

    /// <summary>The next step requests its targets again to read their action counts.</summary>
    [Fact]
    public void HolderWithABudget_DoesNotWaitForThoseWhoWaitForIt() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        worker.Script = _ => new(5);
        PlannedStep Budgeted(PlannedStep step) => step with { Targets = ["host:db-1"], ActionBudget = new(3600, 9) };
        await c.Start(Plan(Step(1, Budgeted), Step(2, Budgeted)), 1);
        await c.Pass(1);
        await c.Start(On("host:db-1"), 2);
        await c.Pass(60);
        (await c.View(1)).State.ShouldBe(SessionState.Completed);
        (await c.View(2)).State.ShouldBe(SessionState.Completed);
        ShouldNotOverlap(c);
    });

    [Fact]
    public void TableAway_NobodyActs_ThenItGoesOn() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        c.Targets.Down = true;
        await c.Start(On("host:db-1"), 1);
        await c.Pass(30);
        worker.Ran.ShouldBeEmpty();
        c.Targets.Down = false;
        await c.Until(1, SessionState.Completed);
    });

    private static Scripted Unreachable => new(0.1, StepOutcome.NotRun, StepReason.Unreachable);

    private static void ShouldNotOverlap(VirtualCluster cluster)
    {
        var runs = cluster.Workers.SelectMany(w => w.Ran).OrderBy(r => r.From).ToList();
        foreach (var (first, second) in runs.SelectMany((a, n) => runs.Skip(n + 1).Select(b => (a, b))).Where(p => p.a.Session != p.b.Session))
            (first.To <= second.From).ShouldBeTrue($"{first} and {second}");
    }
}
