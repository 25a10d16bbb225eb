using Cavra.Actors.Approvals;
using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Grains.SpecTables;

/// <summary>Tests section 2 of the specification: entities, session flow and worker lifecycle.</summary>
public class SessionLifecycleSpecTests
{
    private static readonly SpecTable Table = new()
    {
        ["2.1 ExecutionSession states"] = _ =>
            AssertEnumWireNamesAsync<SessionState>(
                "queued",
                "assigning_worker",
                "waiting_for_approval",
                "executing",
                "paused",
                "rollback",
                "completed",
                "failed",
                "cancelled"
            ),
        ["2.1 ExecutionStep states"] = _ =>
            AssertEnumWireNamesAsync<StepState>("pending", "awaiting_approval", "approved", "running", "succeeded", "failed", "rolled_back", "skipped"),
        ["2.1 AgentWorker states"] = _ => AssertEnumWireNamesAsync<WorkerState>("idle", "assigned", "executing", "errored", "offline", "draining"),
        ["2.1 ApprovalTask states"] = _ => AssertEnumWireNamesAsync<ApprovalState>("pending", "notified", "approved", "rejected", "expired"),
        ["2.2.1 create spawns a session with its runbook, profile and mode"] = async c =>
        {
            var view = (await c.StartSessionAsync(Steps(2))).View!;
            (view.RunbookId, view.EnvironmentProfile, view.ValidationMode, view.Steps.Length).ShouldBe(
                ("rb-test", EnvironmentProfile.DevFlex, ValidationMode.CriticalOnly, 2)
            );
        },
        ["2.2.2 the session enters the queue"] = async c =>
        {
            (await c.StartSessionAsync(Steps(1))).View!.State.ShouldBe(SessionState.Queued);
            (await c.ExplainWaitAsync()).QueuePosition.ShouldBe(1);
        },
        ["2.2.3 a match publishes session.assigned; capabilities are looked at"] = async c =>
        {
            await c.ConnectWorkerAsync("worker-other", capabilities: "postgres");
            await c.ConnectWorkerAsync("worker-shell");
            await c.StartSessionAsync(Steps(1));
            (await c.WaitForStateAsync(SessionState.Completed)).WorkerId!.Value.Value.ShouldBe("worker-shell");
            c.GetEventTypes().ShouldContain("session.assigned");
        },
        ["2.2.4 a failed pre-flight is an assignment_error and another worker is tried"] = async c =>
        {
            var failingWorker = await c.ConnectWorkerAsync("worker-bad");
            failingWorker.PassesPreflight = false;
            await c.StartSessionAsync(Steps(1));
            await c.WaitUntilAsync(() => c.GetEventTypes().Contains("session.assignment_failed"), "the pre-flight fails");
            c.GetEvents().First(e => e.EventType == "session.assignment_failed").Payload.ShouldContain("assignment_error");
            await c.ConnectWorkerAsync("worker-good");
            (await c.WaitForStateAsync(SessionState.Completed)).WorkerId!.Value.Value.ShouldBe("worker-good");
        },
        ["2.2.5 a gate emits approval.requested and waits; approval goes on"] = async c =>
        {
            await c.ConnectWorkerAsync();
            await c.StartSessionAsync(Steps(1).WithGatesAt(1));
            await c.WaitForStateAsync(SessionState.WaitingForApproval);
            c.GetEventTypes().ShouldContain("approval.requested");
            (await c.VoteOnStepAsync(1)).Refusal.ShouldBeNull();
            await c.WaitForStateAsync(SessionState.Completed);
            c.GetEventTypes().ShouldContain("approval.resolved");
        },
        ["2.2.5 auto-approval triggers by the runbook's metadata, and says that it was automatic"] = async c =>
        {
            await c.ConnectWorkerAsync();
            await c.StartSessionAsync(Steps(1).WithAutomaticGatesAt(1));
            await c.WaitForStateAsync(SessionState.Completed);
            c.GetEvents().Single(e => e.EventType == "approval.resolved").Payload.ShouldContain("\"automatic\":true");
        },
        ["2.2.6 steps start, stream output, and the pointer moves on"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = _ => new(0.2, Output: 2);
            await c.StartSessionAsync(Steps(2));
            await c.WaitForStateAsync(SessionState.Completed);
            c.GetEventTypes().Count(n => n == "execution.step.started").ShouldBe(2);
            c.GetEventTypes().Count(n => n == "execution.step.output").ShouldBe(4);
            (await c.GetViewAsync()).CurrentStep.ShouldBe(2);
        },
        ["2.2.6 a failed step awaits the operator's decision"] = async c =>
        {
            (await c.ConnectWorkerAsync()).Script = _ => ScriptedStep.CreateFailure();
            await c.StartSessionAsync(Steps(1, s => s with { OnFailure = OnFailure.Pause }));
            (await c.WaitForStateAsync(SessionState.Paused)).Reason.ShouldBe(SessionReason.StepFailed);
        },
        ["2.2.7 requires_rollback: on failure the rollback runs at once, in reverse order, each with its outcome"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = f => f is { StepNumber: 3, IsRollback: false } ? ScriptedStep.CreateFailure() : new();
            await c.StartSessionAsync(Steps(3, WithRollback));
            (await c.WaitForStateAsync(SessionState.Failed)).Reason.ShouldBe(SessionReason.RolledBack);
            worker.StepExecutions.Where(r => r.IsRollback).Select(r => r.Step).ShouldBe([3, 2, 1]);
            (await c.GetViewAsync()).Steps.ShouldAllBe(s => s.Rollback!.Outcome == StepOutcome.Succeeded);
        },
        ["2.2.7 manual trigger: one step alone, then paused"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            await c.StartSessionAsync(Steps(2, WithRollback).WithGatesAt(2));
            await c.WaitForStateAsync(SessionState.WaitingForApproval);
            (await c.ExecuteCommandAsync(new RollBackSession(1, "undo") { Actor = Operator })).Refusal.ShouldBeNull();
            await c.WaitForStateAsync(SessionState.Paused);
            worker.StepExecutions.Single(r => r.IsRollback).Step.ShouldBe(1);
        },
        ["2.2.7 manual trigger: everything that ran, the running step is stopped first"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = f => f is { StepNumber: 2, IsRollback: false } ? new(30) : new();
            await c.StartSessionAsync(Steps(2, WithRollback));
            await c.WaitUntilAsync(() => worker.StepExecutions.Any(r => r.Step == 2), "step 2 runs");
            await c.ExecuteCommandAsync(new RollBackSession(null, "undo") { Actor = Operator });
            (await c.WaitForStateAsync(SessionState.Failed)).Reason.ShouldBe(SessionReason.RolledBack);
            worker.StepExecutions.Where(r => r.IsRollback).Select(r => r.Step).ShouldBe([2, 1]);
            worker.StepExecutions.Single(r => r is { Step: 2, IsRollback: false }).To.ShouldNotBeNull();
        },
        ["2.2.7 a step without rollback (irreversible) pauses the rollback"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = f => f is { StepNumber: 3, IsRollback: false } ? ScriptedStep.CreateFailure() : new();
            await c.StartSessionAsync(Plan(Step(1, WithRollback), Step(2, s => s with { Irreversible = true }), Step(3, WithRollback)));
            await c.WaitForStateAsync(SessionState.Paused);
            worker.StepExecutions.Where(r => r.IsRollback).Select(r => r.Step).ShouldBe([3]);
            (await c.GetViewAsync()).Steps[1].State.ShouldBe(StepState.Succeeded);
        },
        ["2.2.7 a rollback that policy denies does not run and pauses"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = _ => ScriptedStep.CreateFailure();
            await c.StartSessionAsync(Steps(1, s => WithRollback(s) with { RollbackDecision = Denied }));
            (await c.WaitForStateAsync(SessionState.Paused)).Reason.ShouldBe(SessionReason.RollbackFailed);
            worker.StepExecutions.ShouldAllBe(r => !r.IsRollback);
        },
        ["2.2.7 a rollback that fails pauses for a human"] = async c =>
        {
            (await c.ConnectWorkerAsync()).Script = _ => ScriptedStep.CreateFailure();
            await c.StartSessionAsync(Steps(1, WithRollback));
            (await c.WaitForStateAsync(SessionState.Paused)).Reason.ShouldBe(SessionReason.RollbackFailed);
        },
        ["2.2.8 the end is session.completed, and nothing follows"] = async c =>
        {
            await c.ConnectWorkerAsync();
            await c.StartSessionAsync(Steps(1));
            await c.WaitForStateAsync(SessionState.Completed);
            await c.AdvanceTimeAsync(120);
            c.GetEventTypes().Last().ShouldBe("session.completed");
        },
        ["2.3 offline at 45 s without heartbeat, not before"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.IsSilent = true;
            await c.AdvanceTimeAsync(44.9);
            (await GetWorkerViewAsync(c, worker)).State.ShouldNotBe(WorkerState.Offline);
            await c.AdvanceTimeAsync(0.2);
            (await GetWorkerViewAsync(c, worker)).State.ShouldBe(WorkerState.Offline);
        },
        ["2.3 no ACK within 5 s: queued again"] = async c =>
        {
            (await c.ConnectWorkerAsync()).IgnoresAssignments = true;
            await c.StartSessionAsync(Steps(1));
            await c.WaitUntilAsync(() => c.GetEventTypes().Contains("session.assignment_failed"), "no ACK");
            (c.GetEventTime("session.assignment_failed") - c.GetEventTime("session.assigned")).ShouldBe(TimeSpan.FromSeconds(5));
            (await c.GetViewAsync()).State.ShouldBe(SessionState.Queued);
        },
        ["2.3 draining finishes what it has and takes nothing new"] = async c =>
        {
            var worker = await c.ConnectWorkerAsync();
            worker.Script = _ => new(20);
            await c.StartSessionAsync(Steps(1));
            await c.AdvanceTimeAsync(1);
            await c.Host.GetGrain<IAgentWorker>(worker.Id.Value).DrainAsync(Operator, "test");
            await c.StartSessionAsync(Steps(1), 2);
            await c.WaitForStateAsync(1, SessionState.Completed);
            await c.AdvanceTimeAsync(60);
            (await c.GetViewAsync(2)).State.ShouldBe(SessionState.Queued);
            (await c.ExplainWaitAsync(2)).Workers.ShouldHaveSingleItem().Rule.ShouldBe("draining");
        },
    };

    public static TheoryData<string> Rows => Table.Rows;

    [Theory]
    [MemberData(nameof(Rows))]
    public void SpecSection2_EachRow_BehavesAsSpecified(string row) => Table.RunRow(row);

    private static Task AssertEnumWireNamesAsync<T>(params string[] names)
        where T : struct, Enum
    {
        Enum.GetValues<T>().Select(v => JsonSerializer.Serialize(v, WireJson.Options).Trim('"')).ShouldBe(names, ignoreOrder: true);
        return Task.CompletedTask;
    }

    private static async Task<WorkerView> GetWorkerViewAsync(VirtualCluster cluster, VirtualWorker worker) =>
        (await cluster.Host.GetGrain<IAgentWorker>(worker.Id.Value).GetWorkerViewAsync())!;
}
