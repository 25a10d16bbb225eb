using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Grains.Targets;

/// <summary>Run 1 is paused and holds hosts a and b. Run 2 is its repair on host a.</summary>
public class LockTakeoverTests
{
    private static readonly SessionPlan Repair = Plan(Step(1) with { Targets = ["host:a"] });

    [Fact]
    public void Takeover_BeforeApproval_NeedsOneApprovalAndSurvivesARestart() => VirtualCluster.RunScenario(async c =>
    {
        await PauseHolderAsync(c);
        await c.StartSessionAsync(Repair.WithGatesAt(1), 2);
        var first = (await c.WaitForStateAsync(2, SessionState.WaitingForApproval)).Approvals[0];

        var reply = await TakeOverAsync(c);

        reply.View!.Approvals[^1].Digest.ShouldNotBe(first.Digest);
        await c.CrashAndRestartAsync();
        await c.AdvanceTimeAsync(20);
        (await c.GetViewAsync(1)).TakeoverWarning.ShouldBeNull();
        await c.VoteOnStepAsync(1, number: 2);
        await c.WaitForStateAsync(2, SessionState.Completed);
        (await c.GetViewAsync(1)).TakeoverWarning!.ShouldContain("written rollback of step 1");
    });

    [Theory]
    [InlineData(1, true)]
    [InlineData(60, true)]
    [InlineData(60, false)]
    public void Takeover_AfterApproval_AsksAgain(int waitSeconds, bool isApproved) => VirtualCluster.RunScenario(async c =>
    {
        await PauseHolderAsync(c);
        await c.StartSessionAsync(Repair.WithGatesAt(1), 2);
        await c.WaitForStateAsync(2, SessionState.WaitingForApproval);
        await c.VoteOnStepAsync(1, number: 2);
        await c.AdvanceTimeAsync(waitSeconds);

        (await TakeOverAsync(c)).View!.State.ShouldBe(SessionState.WaitingForApproval);
        await c.VoteOnStepAsync(1, isApproved, 2);

        await c.WaitForStateAsync(2, isApproved ? SessionState.Completed : SessionState.Paused);
        ((await c.GetViewAsync(1)).TakeoverWarning is not null).ShouldBe(isApproved);
    });

    [Fact]
    public void Takeover_OthersWaiting_GoesFirstAndMovesOnlyItsTargets() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await PauseHolderAsync(c);
        await StartWaitingAsync(c, Repair, 3);
        await StartWaitingAsync(c, Plan(Step(1) with { Targets = ["host:b"] }), 4);
        await StartWaitingAsync(c, Repair, 2);

        await TakeOverAsync(c);

        await c.AdvanceTimeAsync(120);
        worker.StepExecutions.Select(execution => execution.Session.Value).ShouldBe([1, 2, 3]);
    });

    [Theory]
    [InlineData(DirectiveKind.Rollback, SessionState.Failed)]
    [InlineData(DirectiveKind.Retry, SessionState.Completed)]
    public void PausedRun_AfterTakeover_ActsOnlyWithItsLockBack(DirectiveKind directive, SessionState end) => VirtualCluster.RunScenario(async c =>
    {
        await PauseHolderAsync(c);
        await StartWaitingAsync(c, Repair, 2);
        await TakeOverAsync(c);

        (await c.SendDirectiveAsync(directive)).Refusal!.Code.ShouldBe("target_locked");
        await c.WaitForStateAsync(2, SessionState.Completed);
        await c.StartSessionAsync(Repair, 3);
        await c.WaitForStateAsync(3, SessionState.Completed);
        (await c.SendDirectiveAsync(directive)).Refusal.ShouldBeNull();

        await StartWaitingAsync(c, Repair, 4);
        (await c.ExplainWaitAsync(4)).Locks.ShouldHaveSingleItem().HeldBySession.Value.ShouldBe(1);
        await c.WaitForStateAsync(1, end);
    });

    [Fact]
    public void Takeover_UnknownOutcome_NeedsConfirmation() => VirtualCluster.RunScenario(async c =>
    {
        await PauseHolderAsync(c, StepOutcome.Unknown);
        await StartWaitingAsync(c, Repair, 2);

        (await TakeOverAsync(c)).Refusal!.Code.ShouldBe("end_not_confirmed");
        await TakeOverAsync(c, isEndConfirmed: true);

        await c.WaitForStateAsync(2, SessionState.Completed);
    });

    [Fact]
    public void Takeover_LostCommandConfirmedAsEnded_CancelFreesTheOtherLocks() => VirtualCluster.RunScenario(async c =>
    {
        var lost = await c.ConnectWorkerAsync();
        lost.Script = _ => new(3000);
        await c.StartSessionAsync(Plan(Step(1) with { Targets = ["host:a", "host:b"], TimeoutSeconds = 3600 }));
        await c.AdvanceTimeAsync(10);
        await lost.KillAsync();
        await c.AdvanceTimeAsync(120);
        await c.ConnectWorkerAsync("worker-b");
        await StartWaitingAsync(c, Repair, 2);
        await TakeOverAsync(c, isEndConfirmed: true);

        await c.SendDirectiveAsync(DirectiveKind.Cancel);

        await c.StartSessionAsync(Plan(Step(1) with { Targets = ["host:b"] }), 3);
        await c.AdvanceTimeAsync(60);
        (await c.GetViewAsync(3)).State.ShouldBe(SessionState.Completed);
    });

    [Fact]
    public void Takeover_HolderPausedAgain_IsOfferedAgain() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await PauseHolderAsync(c);
        await c.StartSessionAsync(Repair.WithGatesAt(1), 2);
        await c.WaitForStateAsync(2, SessionState.WaitingForApproval);
        await TakeOverAsync(c);
        worker.Script = _ => new(1, StepOutcome.Unknown, StepReason.Timeout);
        await c.SendDirectiveAsync(DirectiveKind.Retry);
        await c.WaitForStateAsync(1, SessionState.Paused);

        await c.VoteOnStepAsync(1, number: 2);

        await c.AdvanceTimeAsync(60);
        (await c.ExplainWaitAsync(2)).TakeoverOffers.ShouldHaveSingleItem().HasUnknownOutcome.ShouldBeTrue();
    });

    [Fact]
    public void Question_TimesOutAfterTakeover_DoesNotRollBack() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        var question = AsManualStep(Step(2)) with { OnFailure = OnFailure.Rollback, Ask = new() { Text = "Is it up?", TimeoutSeconds = 60 } };
        await c.StartSessionAsync(Plan(WithRollback(Repair.Steps[0]), question));
        await c.WaitForStateAsync(1, SessionState.Paused);
        await StartWaitingAsync(c, Repair, 2);
        await TakeOverAsync(c);

        await c.AdvanceTimeAsync(120);

        var holder = await c.GetViewAsync(1);
        (holder.State, holder.Steps[1].State).ShouldBe((SessionState.Paused, StepState.Failed));
        worker.StepExecutions.Select(execution => execution.Session.Value).ShouldBe([1, 2]);
    });

    private static async Task<VirtualWorker> PauseHolderAsync(VirtualCluster cluster, StepOutcome outcome = StepOutcome.Failed)
    {
        var worker = await cluster.ConnectWorkerAsync();
        worker.Script = frame => frame is { SessionId.Value: 1, Attempt: 1, IsRollback: false } ? new(1, outcome, StepReason.Timeout) : new(10);
        await cluster.StartSessionAsync(Plan(WithRollback(Step(1)) with { Targets = ["host:a", "host:b"], OnFailure = OnFailure.Pause }));
        await cluster.WaitForStateAsync(1, SessionState.Paused);
        return worker;
    }

    private static async Task StartWaitingAsync(VirtualCluster cluster, SessionPlan plan, long number)
    {
        await cluster.StartSessionAsync(plan, number);
        await cluster.WaitForStateAsync(number, SessionState.Executing);
    }

    private static async Task<SessionReply> TakeOverAsync(VirtualCluster cluster, bool isEndConfirmed = false)
    {
        var offers = (await cluster.ExplainWaitAsync(2)).TakeoverOffers;
        return await cluster.ExecuteCommandAsync(new TakeOverLocks("repair", isEndConfirmed) { Actor = Operator, Takeovers = offers }, 2);
    }
}
