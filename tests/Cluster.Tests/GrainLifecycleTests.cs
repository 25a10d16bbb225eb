using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Cluster;

/// <summary>Takes each of the three state machine grains from creation to its end, with a deactivation between transitions.</summary>
public sealed class GrainLifecycleTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private static readonly Actor Approver = new() { Subject = "anna", Tenant = Demo, Roles = ["approver"] };
    private readonly WholeCluster _cluster = shared.Cluster;

    [Fact]
    public async Task ExecutionSession_DeactivatedAtEachGate_RunsEveryStepOnceAndKeepsItsResult()
    {
        var worker = await _cluster.AddWorkerAsync("worker-session");
        var session = _cluster.Session(1);
        (await session.GetViewAsync()).ShouldBeNull();
        await _cluster.StartRunAsync(1, Steps(2).GatedAt(1, 2));

        foreach (var step in (int[])[1, 2])
        {
            await _cluster.WaitForApprovalAsync(1, step);
            await _cluster.DeactivateAsync(session);
            (await session.GetViewAsync())!.State.ShouldBe(SessionState.WaitingForApproval);
            (await session.ExecuteCommandAsync(new DecideStep { Actor = Approver, StepNumber = step, Approved = true })).Refusal.ShouldBeNull();
        }

        await _cluster.UntilAsync(1, SessionState.Completed);
        await _cluster.DeactivateAsync(session);
        (await session.GetViewAsync())!.State.ShouldBe(SessionState.Completed);
        (await session.ExecuteCommandAsync(new DecideStep { Actor = Approver, StepNumber = 2, Approved = false })).Refusal.ShouldNotBeNull();
        worker.Ran.Count.ShouldBe(2);
        await RetireAsync(worker);
    }

    [Fact]
    public async Task ApprovalTask_DeactivatedBetweenVotes_CountsBothAndIsDecidedOnce()
    {
        var worker = await _cluster.AddWorkerAsync("worker-approval");
        await _cluster.StartRunAsync(2, Steps(1) with { Gates = [Gate(1, [1]) with { Quorum = "2 of approver" }] });
        var task = _cluster.Approval((await _cluster.WaitForApprovalAsync(2, 1)).Request.ApprovalId.Value);

        (await VoteAsync("anna")).Refusal.ShouldBeNull();
        await _cluster.DeactivateAsync(task);
        var open = (await task.GetApprovalAsync())!;
        (open.State, open.Votes.Length).ShouldBe((ApprovalState.Notified, 1));

        (await VoteAsync("bert")).Refusal.ShouldBeNull();
        await _cluster.UntilAsync(2, SessionState.Completed);
        await _cluster.DeactivateAsync(task);
        var decided = (await task.VoidApprovalAsync("too late"))!;
        (decided.State, decided.Votes.Length).ShouldBe((ApprovalState.Approved, 2));
        await RetireAsync(worker);

        Task<SessionReply> VoteAsync(string subject) =>
            _cluster.Session(2).ExecuteCommandAsync(new DecideStep { Actor = Approver with { Subject = subject }, StepNumber = 1, Approved = true });
    }

    [Fact]
    public async Task AgentWorker_DeactivatedAfterEachTransition_KeepsItsState()
    {
        var worker = _cluster.Worker("worker-lifecycle");
        (await worker.GetWorkerViewAsync()).ShouldBeNull();

        await _cluster.AddWorkerAsync("worker-lifecycle");
        (await ReactivateAsync()).ShouldBe(WorkerState.Idle);
        (await worker.DrainAsync(Operator, "patching")).Refusal.ShouldBeNull();
        (await ReactivateAsync()).ShouldBe(WorkerState.Draining);
        (await worker.StopDrainingAsync(Operator, "patched")).Refusal.ShouldBeNull();
        (await ReactivateAsync()).ShouldBe(WorkerState.Idle);
        (await worker.UnregisterAsync()).Refusal.ShouldBeNull();
        (await ReactivateAsync()).ShouldBe(WorkerState.Offline);
        (await worker.RecordHeartbeatAsync(new() { CurrentLoad = 0 })).State.ShouldBeNull();

        async Task<WorkerState> ReactivateAsync()
        {
            await _cluster.DeactivateAsync(worker);
            return (await worker.GetWorkerViewAsync())!.State;
        }
    }

    // Drain the worker so that the next test's sessions are assigned to that test's own worker.
    private Task<WorkerReply> RetireAsync(RobotWorker worker) => _cluster.Worker(worker.Id.Value).DrainAsync(Operator, "test ended");
}
