using Cavra.Actors.Grains.Cluster;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Grains.Workers;

/// <summary>A session that waits for a person does not occupy a worker slot and does not prevent the worker from shutting down.</summary>
public class WaitingSessionTests
{
    private const int Many = 12;

    [Fact]
    public void ManyWaitForPeople_SessionThatAsksNobody_FindsAWorker() => VirtualCluster.Play(async c =>
    {
        await c.Worker(room: 2);
        for (var n = 1; n <= Many; n++) await c.Start(Steps(2).GatedAt(n % 2 + 1), n);
        for (var n = 1; n <= Many; n++) await c.Until(n, SessionState.WaitingForApproval);
        await c.Start(Steps(1), 99);
        await c.Until(99, SessionState.Completed);

        for (var n = 1; n <= Many; n++) await c.Vote(n % 2 + 1, number: n);
        for (var n = 1; n <= Many; n++) await c.Until(n, SessionState.Completed);
        for (var n = 1; n <= Many; n++) c.Names(n).Count(e => e == EventTypes.ApprovalRequested).ShouldBe(1, "it is the worker that was approved");
        c.Journal.Commits.SelectMany(m => m.Outbox).ShouldNotContain(o => o.EventType == EventTypes.WorkerLost, "nobody is called for that");
    });

    [Fact]
    public void PausedSessions_TakeNoPlace() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker(room: 1);
        worker.Script = _ => Scripted.Fails();
        for (var n = 1; n <= 3; n++)
        {
            await c.Start(Steps(2, s => s with { OnFailure = OnFailure.Pause }), n);
            await c.Until(n, SessionState.Paused);
        }

        worker.Script = _ => new();
        await c.Directive(DirectiveKind.Retry, 1);
        await c.Until(1, SessionState.Completed);
    });

    [Fact]
    public void NobodyNeedsThePlace_SessionKeepsItsWorker() => VirtualCluster.Play(async c =>
    {
        await c.Worker(room: 1);
        await c.Start(Steps(2).GatedAt(2));
        await c.Until(SessionState.WaitingForApproval);
        await c.Pass(TimeSpan.FromMinutes(20));
        await c.Vote(2);
        await c.Until(SessionState.Completed);
        c.Names().Count(e => e == EventTypes.SessionAssigned).ShouldBe(1);
    });

    [Fact]
    public void WorkerStopsWhileItsSessionWaits_IsItsWorkerAgainWhenItIsBack() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        await c.Start(Steps(2).GatedAt(2));
        await c.Until(SessionState.WaitingForApproval);
        (await worker.Stop()).ShouldBeTrue();
        await c.Pass(TimeSpan.FromMinutes(5));
        (await c.View()).State.ShouldBe(SessionState.WaitingForApproval);

        await worker.Connect();
        await c.Until(() => c.Names().Contains(EventTypes.WorkerRecovered), "it is back");
        await c.Vote(2);
        await c.Until(SessionState.Completed);
        c.Names().Count(e => e == EventTypes.SessionAssigned).ShouldBe(1, "its folder is there");
    });

    [Fact]
    public void ApprovedWhileItsWorkerIsStopped_RunsThereAfterwards_AndNobodyIsAskedAgain() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        await c.Start(Steps(2).GatedAt(2));
        await c.Until(SessionState.WaitingForApproval);
        (await worker.Stop()).ShouldBeTrue();
        await c.Vote(2);
        await c.Pass(TimeSpan.FromMinutes(5));
        (await c.View()).State.ShouldBe(SessionState.Queued);

        await worker.Connect();
        await c.Until(SessionState.Completed);
        c.Names().Count(e => e == EventTypes.ApprovalRequested).ShouldBe(1);
    });

    [Fact]
    public void ApprovedWhileItsWorkerIsStopped_AnotherTakesItAndPeopleAreAskedAgain() => VirtualCluster.Play(async c =>
    {
        var first = await c.Worker("worker-a");
        await c.Start(Steps(2).GatedAt(2));
        await c.Until(SessionState.WaitingForApproval);
        (await first.Stop()).ShouldBeTrue();
        await c.Worker("worker-b");
        await c.Vote(2);
        await c.Until(() => c.Names().Count(e => e == EventTypes.ApprovalRequested) == 2, "the worker is part of what was approved");
        await c.Vote(2);
        await c.Until(SessionState.Completed);
    });

    [Fact]
    public void AStepRuns_WorkerMayNotLeave() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        worker.Script = _ => new(10);
        await c.Start(Steps(2).GatedAt(2), 1);
        await c.Until(1, SessionState.WaitingForApproval);
        await c.Start(Steps(1), 2);
        await c.Pass(2);
        (await worker.Stop()).ShouldBeFalse();
        c.Names(1).ShouldNotContain(EventTypes.WorkerLost);
        await c.Until(2, SessionState.Completed);
        await c.Pass(1);
        (await worker.Stop()).ShouldBeTrue();
    });

    /// <summary>The worker lost its data folder. A command for the old assignment would have an unknown outcome and need an operator.</summary>
    [Fact]
    public void WorkerIsBackWithoutItsJournal_WaitingSessionIsGivenToItAnew() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        await c.Start(Steps(2).GatedAt(2));
        await c.Until(SessionState.WaitingForApproval);
        await worker.Kill();
        await c.Pass(TimeSpan.FromMinutes(2));
        await worker.Connect();
        await c.Pass(TimeSpan.FromMinutes(1));
        await c.Vote(2);
        await c.Until(SessionState.Completed);
        c.Names().Count(e => e == EventTypes.SessionAssigned).ShouldBe(2);
        c.Names().Count(e => e == EventTypes.ApprovalRequested).ShouldBe(1);
    });

    [Fact]
    public void AllWorkersAreSilent_WaitingSessionsGoOnWaiting() => VirtualCluster.Play(async c =>
    {
        var worker = await c.Worker();
        for (var n = 1; n <= 3; n++)
        {
            await c.Start(Steps(2).GatedAt(2), n);
            await c.Until(n, SessionState.WaitingForApproval);
        }

        worker.IsSilent = true;
        await c.Pass(TimeSpan.FromHours(3));
        for (var n = 1; n <= 3; n++) (await c.View(n)).State.ShouldBe(SessionState.WaitingForApproval);
    });
}
