using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Grains.Workers;

/// <summary>A session that waits for a person does not occupy a worker slot and does not prevent the worker from shutting down.</summary>
public class WaitingSessionTests
{
    private const int WaitingCount = 12;

    [Fact]
    public void Dispatch_ManySessionsAwaitApproval_UngatedSessionGetsWorker() => VirtualCluster.RunScenario(async c =>
    {
        await c.ConnectWorkerAsync(maxConcurrency: 2);
        for (var n = 1; n <= WaitingCount; n++) await c.StartSessionAsync(Steps(2).WithGatesAt(n % 2 + 1), n);
        for (var n = 1; n <= WaitingCount; n++) await c.WaitForStateAsync(n, SessionState.WaitingForApproval);
        await c.StartSessionAsync(Steps(1), 99);
        await c.WaitForStateAsync(99, SessionState.Completed);

        for (var n = 1; n <= WaitingCount; n++) await c.VoteOnStepAsync(n % 2 + 1, number: n);
        for (var n = 1; n <= WaitingCount; n++) await c.WaitForStateAsync(n, SessionState.Completed);
        for (var n = 1; n <= WaitingCount; n++) c.GetEventTypes(n).Count(e => e == EventTypes.ApprovalRequested).ShouldBe(1, "it is the worker that was approved");
        c.Journal.Commits.SelectMany(m => m.Outbox).ShouldNotContain(o => o.EventType == EventTypes.WorkerLost, "nobody is called for that");
    });

    [Fact]
    public void Dispatch_PausedSessions_DoNotOccupySlots() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync(maxConcurrency: 1);
        worker.Script = _ => ScriptedStep.CreateFailure();
        for (var n = 1; n <= 3; n++)
        {
            await c.StartSessionAsync(Steps(2, s => s with { OnFailure = OnFailure.Pause }), n);
            await c.WaitForStateAsync(n, SessionState.Paused);
        }

        worker.Script = _ => new();
        await c.SendDirectiveAsync(DirectiveKind.Retry, 1);
        await c.WaitForStateAsync(1, SessionState.Completed);
    });

    [Fact]
    public void WaitingSession_SlotNotNeeded_KeepsWorker() => VirtualCluster.RunScenario(async c =>
    {
        await c.ConnectWorkerAsync(maxConcurrency: 1);
        await c.StartSessionAsync(Steps(2).WithGatesAt(2));
        await c.WaitForStateAsync(SessionState.WaitingForApproval);
        await c.AdvanceTimeAsync(TimeSpan.FromMinutes(20));
        await c.VoteOnStepAsync(2);
        await c.WaitForStateAsync(SessionState.Completed);
        c.GetEventTypes().Count(e => e == EventTypes.SessionAssigned).ShouldBe(1);
    });

    [Fact]
    public void WaitingSession_WorkerRestarts_KeepsAssignment() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        await c.StartSessionAsync(Steps(2).WithGatesAt(2));
        await c.WaitForStateAsync(SessionState.WaitingForApproval);
        (await worker.TryStopGracefullyAsync()).ShouldBeTrue();
        await c.AdvanceTimeAsync(TimeSpan.FromMinutes(5));
        (await c.GetViewAsync()).State.ShouldBe(SessionState.WaitingForApproval);

        await worker.StartAndConnectAsync();
        await c.WaitUntilAsync(() => c.GetEventTypes().Contains(EventTypes.WorkerRecovered), "it is back");
        await c.VoteOnStepAsync(2);
        await c.WaitForStateAsync(SessionState.Completed);
        c.GetEventTypes().Count(e => e == EventTypes.SessionAssigned).ShouldBe(1, "its folder is there");
    });

    [Fact]
    public void ApprovedWhileWorkerStopped_SameWorkerReturns_NeedsNoNewApproval() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        await c.StartSessionAsync(Steps(2).WithGatesAt(2));
        await c.WaitForStateAsync(SessionState.WaitingForApproval);
        (await worker.TryStopGracefullyAsync()).ShouldBeTrue();
        await c.VoteOnStepAsync(2);
        await c.AdvanceTimeAsync(TimeSpan.FromMinutes(5));
        (await c.GetViewAsync()).State.ShouldBe(SessionState.Queued);

        await worker.StartAndConnectAsync();
        await c.WaitForStateAsync(SessionState.Completed);
        c.GetEventTypes().Count(e => e == EventTypes.ApprovalRequested).ShouldBe(1);
    });

    [Fact]
    public void ApprovedWhileWorkerStopped_OtherWorkerAssigned_NeedsNewApproval() => VirtualCluster.RunScenario(async c =>
    {
        var first = await c.ConnectWorkerAsync("worker-a");
        await c.StartSessionAsync(Steps(2).WithGatesAt(2));
        await c.WaitForStateAsync(SessionState.WaitingForApproval);
        (await first.TryStopGracefullyAsync()).ShouldBeTrue();
        await c.ConnectWorkerAsync("worker-b");
        await c.VoteOnStepAsync(2);
        await c.WaitUntilAsync(() => c.GetEventTypes().Count(e => e == EventTypes.ApprovalRequested) == 2, "the worker is part of what was approved");
        await c.VoteOnStepAsync(2);
        await c.WaitForStateAsync(SessionState.Completed);
    });

    [Fact]
    public void WorkerShutdown_StepRunning_IsRefused() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        worker.Script = _ => new(10);
        await c.StartSessionAsync(Steps(2).WithGatesAt(2), 1);
        await c.WaitForStateAsync(1, SessionState.WaitingForApproval);
        await c.StartSessionAsync(Steps(1), 2);
        await c.AdvanceTimeAsync(2);
        (await worker.TryStopGracefullyAsync()).ShouldBeFalse();
        c.GetEventTypes(1).ShouldNotContain(EventTypes.WorkerLost);
        await c.WaitForStateAsync(2, SessionState.Completed);
        await c.AdvanceTimeAsync(1);
        (await worker.TryStopGracefullyAsync()).ShouldBeTrue();
    });

    /// <summary>The worker lost its data folder. A command for the old assignment would have an unknown outcome and need an operator.</summary>
    [Fact]
    public void WaitingSession_WorkerReturnsWithoutJournal_IsReassigned() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        await c.StartSessionAsync(Steps(2).WithGatesAt(2));
        await c.WaitForStateAsync(SessionState.WaitingForApproval);
        await worker.KillAsync();
        await c.AdvanceTimeAsync(TimeSpan.FromMinutes(2));
        await worker.StartAndConnectAsync();
        await c.AdvanceTimeAsync(TimeSpan.FromMinutes(1));
        await c.VoteOnStepAsync(2);
        await c.WaitForStateAsync(SessionState.Completed);
        c.GetEventTypes().Count(e => e == EventTypes.SessionAssigned).ShouldBe(2);
        c.GetEventTypes().Count(e => e == EventTypes.ApprovalRequested).ShouldBe(1);
    });

    [Fact]
    public void WaitingSession_AllWorkersSilent_KeepsWaiting() => VirtualCluster.RunScenario(async c =>
    {
        var worker = await c.ConnectWorkerAsync();
        for (var n = 1; n <= 3; n++)
        {
            await c.StartSessionAsync(Steps(2).WithGatesAt(2), n);
            await c.WaitForStateAsync(n, SessionState.WaitingForApproval);
        }

        worker.IsSilent = true;
        await c.AdvanceTimeAsync(TimeSpan.FromHours(3));
        for (var n = 1; n <= 3; n++) (await c.GetViewAsync(n)).State.ShouldBe(SessionState.WaitingForApproval);
    });
}
