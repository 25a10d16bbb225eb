using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Grains.Targets;

/// <summary>Tests action budgets, such as three restarts per hour. Actions over the budget require approval.</summary>
public class ActionBudgetTests
{
    private static readonly SessionPlan RestartPlan = Plan(Step(1, s => s with { Targets = ["host:db-1"], ActionBudget = new(3600, 3) }));

    [Fact]
    public void Budget_Exhausted_RequestsApprovalWithReason() => VirtualCluster.RunScenario(async c =>
    {
        await c.ConnectWorkerAsync();
        await CompleteRestartSessionsAsync(c, 1, 2, 3);
        c.Targets.Actions.Count.ShouldBe(3);
        await c.StartSessionAsync(RestartPlan, 4);
        await c.WaitForStateAsync(4, SessionState.WaitingForApproval);
        var request = c.GetEvents(4).Last(e => e.EventType == "approval.requested");
        request.Payload.ShouldContain("budget.exhausted");
        request.Payload.ShouldContain("3 actions on host:db-1 within 01:00:00");
        (await c.VoteOnStepAsync(1, number: 4)).Refusal.ShouldBeNull();
        await c.WaitForStateAsync(4, SessionState.Completed);
        c.Targets.Actions.Count.ShouldBe(4);
    });

    [Fact]
    public void Budget_ApprovalRejected_DoesNotRunStep() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        await CompleteRestartSessionsAsync(c, 1, 2, 3);
        await c.StartSessionAsync(RestartPlan, 4);
        await c.WaitForStateAsync(4, SessionState.WaitingForApproval);
        await c.VoteOnStepAsync(1, approved: false, number: 4);
        await c.WaitForStateAsync(4, SessionState.Paused);
        worker.StepExecutions.Count.ShouldBe(3);
    });

    [Fact]
    public void Budget_WindowElapsed_NeedsNoApproval() => VirtualCluster.RunScenario(async c =>
    {
        await c.ConnectWorkerAsync();
        await CompleteRestartSessionsAsync(c, 1, 2, 3);
        await c.AdvanceTimeAsync(TimeSpan.FromHours(1));
        await c.StartSessionAsync(RestartPlan, 4);
        await c.WaitForStateAsync(4, SessionState.Completed);
        c.GetEventTypes(4).ShouldNotContain("approval.requested");
    });

    [Fact]
    public void Budget_RetryAndRollback_CountsRetryButNotRollback() =>
        VirtualCluster.RunScenario(async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = f => f.IsRollback ? new() : ScriptedStep.CreateFailure();
            await c.StartSessionAsync(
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
            (await c.WaitForStateAsync(1, SessionState.Failed)).Reason.ShouldBe(SessionReason.RolledBack);
            c.Targets.Actions.Count.ShouldBe(2);
            worker.StepExecutions.Count.ShouldBe(3);
            c.GetEventTypes(1).ShouldNotContain("approval.requested");
        });

    [Fact]
    public void Budget_OtherTarget_IsCountedSeparately() => VirtualCluster.RunScenario(async c =>
    {
        await c.ConnectWorkerAsync();
        await CompleteRestartSessionsAsync(c, 1, 2, 3);
        await c.StartSessionAsync(Plan(Step(1, s => s with { Targets = ["host:db-2"], ActionBudget = new(3600, 3) })), 4);
        await c.WaitForStateAsync(4, SessionState.Completed);
        c.GetEventTypes(4).ShouldNotContain("approval.requested");
    });

    [Fact]
    public void Budget_AfterCrash_KeepsRecordedActions() => VirtualCluster.RunScenario(async c =>
    {
        await c.ConnectWorkerAsync();
        await CompleteRestartSessionsAsync(c, 1, 2, 3);
        await c.CrashAndRestartAsync();
        await c.StartSessionAsync(RestartPlan, 4);
        await c.WaitForStateAsync(4, SessionState.WaitingForApproval);
    });

    [Fact]
    public void Budget_ActionCannotBeRecorded_DoesNotRunStep() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = _ => new();
        c.Targets.IsRecordingDown = true;
        await c.StartSessionAsync(RestartPlan, 1);
        await c.AdvanceTimeAsync(20);
        worker.StepExecutions.ShouldBeEmpty();
        c.Targets.IsRecordingDown = false;
        await c.WaitForStateAsync(1, SessionState.Completed);
    });

    [Fact]
    public void Budget_TwoStepsInOneSession_CountsBoth() =>
        VirtualCluster.RunScenario(async c =>
        {
            await c.ConnectWorkerAsync();
            var twoStepPlan = Plan(
                Step(1, s => s with { Targets = ["host:db-1"], ActionBudget = new(3600, 1) }),
                Step(2, s => s with { Targets = ["host:db-1"], ActionBudget = new(3600, 1) })
            );
            await c.StartSessionAsync(twoStepPlan, 1);
            (await c.WaitForStateAsync(1, SessionState.WaitingForApproval)).CurrentStep.ShouldBe(2);
        });

    private static async Task CompleteRestartSessionsAsync(VirtualCluster cluster, params long[] sessions)
    {
        foreach (var session in sessions)
        {
            await cluster.StartSessionAsync(RestartPlan, session);
            await cluster.WaitForStateAsync(session, SessionState.Completed);
        }
    }
}
