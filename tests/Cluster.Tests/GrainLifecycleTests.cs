using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Cluster;

/// <summary>Takes each of the three state machine grains from creation to its end, with a deactivation between transitions.</summary>
public sealed class GrainLifecycleTests(SharedClusterFixture fixture) : IClassFixture<SharedClusterFixture>
{
    private static readonly Actor Approver = new() { Subject = "anna", Tenant = Demo, Roles = ["approver"] };
    private readonly ClusterTestHarness _cluster = fixture.Cluster;

    [Fact]
    public async Task SessionGrain_DeactivatedAtEachGate_RunsEveryStepOnce()
    {
        var worker = await _cluster.AddWorkerAsync("worker-session");
        var session = _cluster.GetSessionGrain(1);
        (await session.GetViewAsync()).ShouldBeNull();
        await _cluster.StartSessionAsync(1, Steps(2).WithGatesAt(1, 2));

        foreach (var step in (int[])[1, 2])
        {
            await _cluster.WaitForApprovalAsync(1, step);
            await _cluster.DeactivateGrainAsync(session);
            (await session.GetViewAsync())!.State.ShouldBe(SessionState.WaitingForApproval);
            (await session.ExecuteCommandAsync(new DecideStep { Actor = Approver, StepNumber = step, Approved = true })).Refusal.ShouldBeNull();
        }

        await _cluster.WaitForStateAsync(1, SessionState.Completed);
        await _cluster.DeactivateGrainAsync(session);
        (await session.GetViewAsync())!.State.ShouldBe(SessionState.Completed);
        (await session.ExecuteCommandAsync(new DecideStep { Actor = Approver, StepNumber = 2, Approved = false })).Refusal.ShouldNotBeNull();
        worker.ExecutedCommands.Count.ShouldBe(2);
        await DrainWorkerAsync(worker);
    }

    [Fact]
    public async Task ApprovalGrain_DeactivatedBetweenVotes_CountsBothVotes()
    {
        var worker = await _cluster.AddWorkerAsync("worker-approval");
        await _cluster.StartSessionAsync(2, Steps(1) with { Gates = [CreateGate(1, [1]) with { Quorum = "2 of approver" }] });
        var task = _cluster.GetApprovalGrain((await _cluster.WaitForApprovalAsync(2, 1)).Request.ApprovalId.Value);

        (await CastVoteAsync("anna")).Refusal.ShouldBeNull();
        await _cluster.DeactivateGrainAsync(task);
        var open = (await task.GetApprovalAsync())!;
        (open.State, open.Votes.Length).ShouldBe((ApprovalState.Notified, 1));

        (await CastVoteAsync("bert")).Refusal.ShouldBeNull();
        await _cluster.WaitForStateAsync(2, SessionState.Completed);
        await _cluster.DeactivateGrainAsync(task);
        var decided = (await task.VoidApprovalAsync("too late"))!;
        (decided.State, decided.Votes.Length).ShouldBe((ApprovalState.Approved, 2));
        await DrainWorkerAsync(worker);

        Task<SessionReply> CastVoteAsync(string subject) =>
            _cluster.GetSessionGrain(2)
                .ExecuteCommandAsync(new DecideStep { Actor = Approver with { Subject = subject }, StepNumber = 1, Approved = true });
    }

    [Fact]
    public async Task WorkerGrain_DeactivatedAfterEachTransition_KeepsState()
    {
        var worker = _cluster.GetWorkerGrain("worker-lifecycle");
        (await worker.GetWorkerViewAsync()).ShouldBeNull();

        await _cluster.AddWorkerAsync("worker-lifecycle");
        (await ReactivateAndGetStateAsync()).ShouldBe(WorkerState.Idle);
        (await worker.DrainAsync(Operator, "patching")).Refusal.ShouldBeNull();
        (await ReactivateAndGetStateAsync()).ShouldBe(WorkerState.Draining);
        (await worker.StopDrainingAsync(Operator, "patched")).Refusal.ShouldBeNull();
        (await ReactivateAndGetStateAsync()).ShouldBe(WorkerState.Idle);
        (await worker.UnregisterAsync()).Refusal.ShouldBeNull();
        (await ReactivateAndGetStateAsync()).ShouldBe(WorkerState.Offline);
        (await worker.RecordHeartbeatAsync(new() { CurrentLoad = 0 })).State.ShouldBeNull();

        async Task<WorkerState> ReactivateAndGetStateAsync()
        {
            await _cluster.DeactivateGrainAsync(worker);
            return (await worker.GetWorkerViewAsync())!.State;
        }
    }

    // Drain the worker so that the next test's sessions are assigned to that test's own worker.
    private Task<WorkerReply> DrainWorkerAsync(FakeClusterWorker worker) => _cluster.GetWorkerGrain(worker.Id.Value).DrainAsync(Operator, "test ended");
}
