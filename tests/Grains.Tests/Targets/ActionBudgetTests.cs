using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Targets;

/// <summary>Tests action budgets, such as three restarts per hour. Actions over the budget require approval.</summary>
public class ActionBudgetTests
{
    private static readonly SessionPlan Restart = Plan(Step(1, s => s with { Targets = ["host:db-1"], ActionBudget = new(3600, 3) }));

    [Fact]
    public void FourthWithinTheHour_AsksAHuman_AndSaysWhy() => VirtualCluster.Play(async c =>
    {
        await c.Worker();
        await Run(c, 1, 2, 3);
        c.Targets.Actions.Count.ShouldBe(3);
        await c.Start(Restart, 4);
        await c.Until(4, SessionState.WaitingForApproval);
        var asked = c.Events(4).Last(e => e.EventType == "approval.requested");
        asked.Payload.ShouldContain("budget.exhausted");
        asked.Payload.ShouldContain("3 actions on host:db-1 within 01:00:00");
        (await c.Vote(1, number: 4)).Refusal.ShouldBeNull();
        await c.Until(4, SessionState.Completed);
        c.Targets.Actions.Count.ShouldBe(4);
    });

    [Fact]
    public void Rejected_DoesNotAct() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        await Run(c, 1, 2, 3);
        await c.Start(Restart, 4);
        await c.Until(4, SessionState.WaitingForApproval);
        await c.Vote(1, approved: false, number: 4);
        await c.Until(4, SessionState.Paused);
        worker.Ran.Count.ShouldBe(3);
    });

    [Fact]
    public void AfterTheHour_NobodyIsAsked() => VirtualCluster.Play(async c =>
    {
        await c.Worker();
        await Run(c, 1, 2, 3);
        await c.Pass(TimeSpan.FromHours(1));
        await c.Start(Restart, 4);
        await c.Until(4, SessionState.Completed);
        c.Names(4).ShouldNotContain("approval.requested");
    });

    [Fact]
    public void Retries_Count_RollbacksDoNot_NorAreTheyEverHeldUp() =>
        VirtualCluster.Play(async c =>
        {
            var worker = await c.Worker();
            worker.Script = f => f.IsRollback ? new() : Scripted.Fails();
            await c.Start(
                Plan(
                    Step(1, s =>
                        WithRollback(s) with
                        {
                            Targets = ["host:db-1"],
                            ActionBudget = new(3600, 2),
                            MaxRetries = 1,
                            RetryBackoffSeconds = 1,
                        }
                    )
                ),
                1
            );
            (await c.Until(1, SessionState.Failed)).Reason.ShouldBe(SessionReason.RolledBack);
            c.Targets.Actions.Count.ShouldBe(2);
            worker.Ran.Count.ShouldBe(3);
            c.Names(1).ShouldNotContain("approval.requested");
        });

    [Fact]
    public void OtherTarget_HasItsOwnBudget() => VirtualCluster.Play(async c =>
    {
        await c.Worker();
        await Run(c, 1, 2, 3);
        await c.Start(Plan(Step(1, s => s with { Targets = ["host:db-2"], ActionBudget = new(3600, 3) })), 4);
        await c.Until(4, SessionState.Completed);
        c.Names(4).ShouldNotContain("approval.requested");
    });

    [Fact]
    public void Crash_ForgetsNoAction() => VirtualCluster.Play(async c =>
    {
        await c.Worker();
        await Run(c, 1, 2, 3);
        await c.Crash();
        await c.Start(Restart, 4);
        await c.Until(4, SessionState.WaitingForApproval);
    });

    [Fact]
    public void CountCannotBeWritten_NothingActs() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        worker.Script = _ => new();
        c.Targets.RecordsDown = true;
        await c.Start(Restart, 1);
        await c.Pass(20);
        worker.Ran.ShouldBeEmpty();
        c.Targets.RecordsDown = false;
        await c.Until(1, SessionState.Completed);
    });

    [Fact]
    public void TwoSteps_OneSession_CountTogether() =>
        VirtualCluster.Play(async c =>
        {
            await c.Worker();
            var twice = Plan(
                Step(1, s => s with { Targets = ["host:db-1"], ActionBudget = new(3600, 1) }),
                Step(2, s => s with { Targets = ["host:db-1"], ActionBudget = new(3600, 1) })
            );
            await c.Start(twice, 1);
            (await c.Until(1, SessionState.WaitingForApproval)).CurrentStep.ShouldBe(2);
        });

    private static async Task Run(VirtualCluster cluster, params long[] sessions)
    {
        foreach (var session in sessions)
        {
            await cluster.Start(Restart, session);
            await cluster.Until(session, SessionState.Completed);
        }
    }
}
