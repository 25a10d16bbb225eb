using Cavra.Actors.Approvals;
using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.SpecTables;

/// <summary>Tests section 2 of the specification: entities, session flow and worker lifecycle.</summary>
public class Section2Tests
{
    private static readonly SpecTable Table = new()
    {
        ["2.1 ExecutionSession states"] = _ =>
            States<SessionState>(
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
            States<StepState>("pending", "awaiting_approval", "approved", "running", "succeeded", "failed", "rolled_back", "skipped"),
        ["2.1 AgentWorker states"] = _ => States<WorkerState>("idle", "assigned", "executing", "errored", "offline", "draining"),
        ["2.1 ApprovalTask states"] = _ => States<ApprovalState>("pending", "notified", "approved", "rejected", "expired"),
        ["2.2.1 create spawns a session with its runbook, profile and mode"] = async c =>
        {
            var view = (await c.Start(Steps(2))).View!;
            (view.RunbookId, view.EnvironmentProfile, view.ValidationMode, view.Steps.Length).ShouldBe(
                ("rb-test", EnvironmentProfile.DevFlex, ValidationMode.CriticalOnly, 2)
            );
        },
        ["2.2.2 the session enters the queue"] = async c =>
        {
            (await c.Start(Steps(1))).View!.State.ShouldBe(SessionState.Queued);
            (await c.Why()).QueuePosition.ShouldBe(1);
        },
        ["2.2.3 a match publishes session.assigned; capabilities are looked at"] = async c =>
        {
            await c.Worker("worker-other", capabilities: "postgres");
            await c.Worker("worker-shell");
            await c.Start(Steps(1));
            (await c.Until(SessionState.Completed)).WorkerId!.Value.Value.ShouldBe("worker-shell");
            c.Names().ShouldContain("session.assigned");
        },
        ["2.2.4 a failed pre-flight is an assignment_error and another worker is tried"] = async c =>
        {
            var bad = await c.Worker("worker-bad");
            bad.PreflightOk = false;
            await c.Start(Steps(1));
            await c.Until(() => c.Names().Contains("session.assignment_failed"), "the pre-flight fails");
            c.Events().First(e => e.EventType == "session.assignment_failed").Payload.ShouldContain("assignment_error");
            await c.Worker("worker-good");
            (await c.Until(SessionState.Completed)).WorkerId!.Value.Value.ShouldBe("worker-good");
        },
        ["2.2.5 a gate emits approval.requested and waits; approval goes on"] = async c =>
        {
            await c.Worker();
            await c.Start(Steps(1).GatedAt(1));
            await c.Until(SessionState.WaitingForApproval);
            c.Names().ShouldContain("approval.requested");
            (await c.Vote(1)).Refusal.ShouldBeNull();
            await c.Until(SessionState.Completed);
            c.Names().ShouldContain("approval.resolved");
        },
        ["2.2.5 auto-approval triggers by the runbook's metadata, and says that it was automatic"] = async c =>
        {
            await c.Worker();
            await c.Start(Steps(1).AutomaticAt(1));
            await c.Until(SessionState.Completed);
            c.Events().Single(e => e.EventType == "approval.resolved").Payload.ShouldContain("\"automatic\":true");
        },
        ["2.2.6 steps start, stream output, and the pointer moves on"] = async c =>
        {
            var worker = await c.Worker();
            worker.Script = _ => new(0.2, Output: 2);
            await c.Start(Steps(2));
            await c.Until(SessionState.Completed);
            c.Names().Count(n => n == "execution.step.started").ShouldBe(2);
            c.Names().Count(n => n == "execution.step.output").ShouldBe(4);
            (await c.View()).CurrentStep.ShouldBe(2);
        },
        ["2.2.6 a failed step awaits the operator's decision"] = async c =>
        {
            (await c.Worker()).Script = _ => Scripted.Fails();
            await c.Start(Steps(1, s => s with { OnFailure = OnFailure.Pause }));
            (await c.Until(SessionState.Paused)).Reason.ShouldBe(SessionReason.StepFailed);
        },
        ["2.2.7 requires_rollback: on failure the rollback runs at once, in reverse order, each with its outcome"] = async c =>
        {
            var worker = await c.Worker();
            worker.Script = f => f is { StepNumber: 3, IsRollback: false } ? Scripted.Fails() : new();
            await c.Start(Steps(3, WithRollback));
            (await c.Until(SessionState.Failed)).Reason.ShouldBe(SessionReason.RolledBack);
            worker.Ran.Where(r => r.IsRollback).Select(r => r.Step).ShouldBe([3, 2, 1]);
            (await c.View()).Steps.ShouldAllBe(s => s.Rollback!.Outcome == StepOutcome.Succeeded);
        },
        ["2.2.7 manual trigger: one step alone, then paused"] = async c =>
        {
            var worker = await c.Worker();
            await c.Start(Steps(2, WithRollback).GatedAt(2));
            await c.Until(SessionState.WaitingForApproval);
            (await c.Ask(new RollBackSession(1, "undo") { Actor = Operator })).Refusal.ShouldBeNull();
            await c.Until(SessionState.Paused);
            worker.Ran.Single(r => r.IsRollback).Step.ShouldBe(1);
        },
        ["2.2.7 manual trigger: everything that ran, the running step is stopped first"] = async c =>
        {
            var worker = await c.Worker();
            worker.Script = f => f is { StepNumber: 2, IsRollback: false } ? new(30) : new();
            await c.Start(Steps(2, WithRollback));
            await c.Until(() => worker.Ran.Any(r => r.Step == 2), "step 2 runs");
            await c.Ask(new RollBackSession(null, "undo") { Actor = Operator });
            (await c.Until(SessionState.Failed)).Reason.ShouldBe(SessionReason.RolledBack);
            worker.Ran.Where(r => r.IsRollback).Select(r => r.Step).ShouldBe([2, 1]);
            worker.Ran.Single(r => r is { Step: 2, IsRollback: false }).To.ShouldNotBeNull();
        },
        ["2.2.7 a step without rollback (irreversible) is passed over"] = async c =>
        {
            var worker = await c.Worker();
            worker.Script = f => f is { StepNumber: 3, IsRollback: false } ? Scripted.Fails() : new();
            await c.Start(Plan(Step(1, WithRollback), Step(2, s => s with { Irreversible = true }), Step(3, WithRollback)));
            await c.Until(SessionState.Failed);
            worker.Ran.Where(r => r.IsRollback).Select(r => r.Step).ShouldBe([3, 1]);
            (await c.View()).Steps[1].State.ShouldBe(StepState.Succeeded);
        },
        ["2.2.7 a rollback that policy denies does not run and pauses"] = async c =>
        {
            var worker = await c.Worker();
            worker.Script = _ => Scripted.Fails();
            await c.Start(Steps(1, s => WithRollback(s) with { RollbackDecision = Denied }));
            (await c.Until(SessionState.Paused)).Reason.ShouldBe(SessionReason.RollbackFailed);
            worker.Ran.ShouldAllBe(r => !r.IsRollback);
        },
        ["2.2.7 a rollback that fails pauses for a human"] = async c =>
        {
            (await c.Worker()).Script = _ => Scripted.Fails();
            await c.Start(Steps(1, WithRollback));
            (await c.Until(SessionState.Paused)).Reason.ShouldBe(SessionReason.RollbackFailed);
        },
        ["2.2.8 the end is session.completed, and nothing follows"] = async c =>
        {
            await c.Worker();
            await c.Start(Steps(1));
            await c.Until(SessionState.Completed);
            await c.Pass(120);
            c.Names().Last().ShouldBe("session.completed");
        },
        ["2.3 offline at 45 s without heartbeat, not before"] = async c =>
        {
            var worker = await c.Worker();
            worker.IsSilent = true;
            await c.Pass(44.9);
            (await Of(c, worker)).State.ShouldNotBe(WorkerState.Offline);
            await c.Pass(0.2);
            (await Of(c, worker)).State.ShouldBe(WorkerState.Offline);
        },
        ["2.3 no ACK within 5 s: queued again"] = async c =>
        {
            (await c.Worker()).IgnoresAssignments = true;
            await c.Start(Steps(1));
            await c.Until(() => c.Names().Contains("session.assignment_failed"), "no ACK");
            (c.When("session.assignment_failed") - c.When("session.assigned")).ShouldBe(TimeSpan.FromSeconds(5));
            (await c.View()).State.ShouldBe(SessionState.Queued);
        },
        ["2.3 draining finishes what it has and takes nothing new"] = async c =>
        {
            var worker = await c.Worker();
            worker.Script = _ => new(20);
            await c.Start(Steps(1));
            await c.Pass(1);
            await c.Host.GetGrain<IAgentWorker>(worker.Id.Value).DrainAsync(Operator, "test");
            await c.Start(Steps(1), 2);
            await c.Until(1, SessionState.Completed);
            await c.Pass(60);
            (await c.View(2)).State.ShouldBe(SessionState.Queued);
            (await c.Why(2)).Workers.ShouldHaveSingleItem().Rule.ShouldBe("draining");
        },
    };

    public static TheoryData<string> Rows => Table.Rows;

    [Theory]
    [MemberData(nameof(Rows))]
    public void Row(string row) => Table.Play(row);

    private static Task States<T>(params string[] names)
        where T : struct, Enum
    {
        Enum.GetValues<T>().Select(v => JsonSerializer.Serialize(v, WireJson.Options).Trim('"')).ShouldBe(names, ignoreOrder: true);
        return Task.CompletedTask;
    }

    private static async Task<WorkerView> Of(VirtualCluster c, VirtualWorker worker) =>
        (await c.Host.GetGrain<IAgentWorker>(worker.Id.Value).GetWorkerViewAsync())!;
}
